// Background work, in short steps between the clients' writes. Each step reads what it needs anew and
// stores its progress in its own commit, so a failover or backtrack needs no recovery.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"

namespace hexad::dynamodb {

struct Job {
  enum class Kind : uint8_t {
    kFillIndex,
    kExpireItems,
    kTrimStream,
    kTrimTokens,
    kFreePages,
    kTrimChanges,
    kRestore,  // its steps need another volume: api/backups/restore.h
  };

  Kind kind = Kind::kFreePages;
  std::string subject = {};  // a table's name or a stream's key

  bool frees_space() const { return kind != Kind::kFillIndex && kind != Kind::kExpireItems; }
};

// Those that may have work. A step on a snapshot, whose changes are discarded, tells which have.
absl::StatusOr<std::vector<Job>> ListJobs(Store& store);
// Handles up to `limit` items. False if there was nothing to do; it has then changed nothing.
absl::StatusOr<bool> RunJobStep(Store& store, const Job& job, size_t limit);

}  // namespace hexad::dynamodb
