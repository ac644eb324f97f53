// A snapshot of a volume, as the pages of its tables.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tree/pager.h"
#include "compute/pages/database.h"

namespace hexad::dynamodb {

class SnapshotPages final : public PageSource {
 public:
  // If `misses` is not null, it counts the calls that needed a storage node.
  SnapshotPages(compute::Database& database, const compute::Snapshot& snapshot,
                size_t* misses = nullptr)
      : database_(database), snapshot_(snapshot), misses_(misses) {}

  absl::StatusOr<std::vector<std::string>> Read(std::span<const PageId> pages) override;
  VolumeHistory history() override;

 private:
  compute::Database& database_;
  const compute::Snapshot& snapshot_;
  size_t* const misses_;
  size_t pages_read_ = 0;
};

// Fills the window, and returns its log.
compute::Mtr LogChanges(std::vector<Pager::Change> changes, compute::WriteWindow& window);

}  // namespace hexad::dynamodb
