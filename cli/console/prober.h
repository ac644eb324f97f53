// Answers the probe: one query, as of any LSN. There SQL is read-only, whatever the query is.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/sql_reader.h"

namespace hexad::console {

// Thread-safe.
class Prober {
 public:
  static constexpr std::chrono::milliseconds kLongest{1'000};
  static constexpr size_t kMostRows = 100;

  // `query` empty: the number of rows in all tables of the volume.
  Prober(std::string address, std::string volume, std::string query)
      : address_(std::move(address)), volume_(std::move(volume)), query_(std::move(query)) {}

  // The SQL endpoint has another address from now on.
  void MoveTo(std::string address);

  // The SQL endpoint cannot read a volume that holds a file system.
  void set_applies(bool applies) { applies_ = applies; }
  bool applies() const { return applies_; }

  // The query for people.
  static std::string TextOf(const std::string& query);
  // {rows}: the number that the query found, if that is all, else how many rows it has; and those
  // in {found}, as text.
  absl::StatusOr<nlohmann::ordered_json> AsOf(uint64_t lsn) const;

 private:
  absl::StatusOr<std::string> CountAllTables(SqlReader& reader, SqlReader::Deadline deadline) const;

  std::string address() const;

  mutable absl::Mutex mutex_;
  std::string address_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> applies_ = true;
  const std::string volume_;
  const std::string query_;
};

}  // namespace hexad::console
