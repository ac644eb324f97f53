// A volume and its surroundings, for the operations that one plan cannot do. Every call blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

inline constexpr std::string_view kBackupPrefix = "dynamodb-backup-";

// Of the registers of a volume's backups. Each key ends with Backup::clone.
inline std::string BackupRegisterPrefix(const std::string& volume) {
  return "dynamodb-backup/" + volume + "/";
}

// A clone of the whole volume, and what it was made for. A register stores this.
struct Backup {
  std::string clone = {};  // kBackupPrefix, the time and a random number; so they sort by age
  std::string name = {};
  bool is_temporary = false;  // for one restore to a point in time
  uint64_t created_ms = 0;
  Table table = {};
  uint64_t items = 0;
  uint64_t bytes = 0;

  static auto Fields(auto& self) {
    return std::tie(self.clone, self.name, self.is_temporary, self.created_ms, self.table,
                    self.items, self.bytes);
  }
};

class Site {
 public:
  virtual ~Site() = default;

  virtual uint64_t NowMs() = 0;
  virtual uint32_t Random() = 0;
  virtual absl::StatusOr<std::string> Read(const Plan& plan) = 0;
  virtual absl::StatusOr<std::string> Write(const Plan& plan) = 0;
  // Also while the disks are full.
  virtual absl::StatusOr<std::string> WriteToFree(const Plan& plan) { return Write(plan); }

  // Of the commit that was visible at that time, or of the newest. OUT_OF_RANGE if it is not retained;
  // FAILED_PRECONDITION, with a message for the user, if a backtrack keeps it from being read.
  virtual absl::StatusOr<uint64_t> LsnAt(std::optional<uint64_t> time_us) = 0;
  virtual absl::StatusOr<uint64_t> OldestRetainedMs() = 0;
  // The age up to which the volume keeps its history.
  virtual uint64_t RetentionMs() = 0;
  virtual absl::Status SetRetentionMs(uint64_t age_ms) = 0;
  // As VolumePolicy::past_copy_ms.
  virtual uint64_t PastCopyMs() = 0;
  // By the operator's word.
  virtual absl::StatusOr<bool> HasEncryptedDisks() = 0;
  virtual absl::StatusOr<std::string> ReadAt(uint64_t lsn, const Plan& plan) = 0;

  // Of this volume, by `clone`. After a crash, one may lack its clone, but no clone lacks its entry.
  virtual absl::StatusOr<std::vector<Backup>> ListBackups() = 0;
  virtual absl::StatusOr<std::set<std::string>> ListClones() = 0;
  virtual absl::Status AddBackup(const Backup& backup, uint64_t lsn) = 0;
  virtual absl::Status RemoveBackup(const std::string& clone) = 0;
  // NOT_FOUND only if there certainly is no such clone.
  virtual absl::StatusOr<std::string> ReadClone(const std::string& clone, const Plan& plan) = 0;

  // A JSON object with the array "hot_keys". Without a table, of all.
  virtual std::string DescribeHotKeys(const std::string& table, size_t limit) = 0;
};

}  // namespace hexad::dynamodb
