// A Site on a real cluster. A backup's entry is the register "dynamodb-backup/VOLUME/CLONE".
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/cluster_settings.h"
#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/server/idle_branches.h"
#include "compute/dynamodb/server/table_volumes.h"
#include "compute/dynamodb/server/traffic.h"
#include "compute/io/register_client.h"

namespace hexad::dynamodb {

absl::StatusOr<ClusterSettings> ReadClusterSettings(compute::RegisterClient& registers);

// Not thread-safe.
class VolumeSite final : public Site {
 public:
  struct Parts {
    TableVolumes& volumes;
    Environment& environment;
    Traffic& traffic;
    compute::Cluster& cluster;
    compute::RegisterClient& registers;
    IdleBranches& idle_branches;
  };

  // REQUIRES: `tables` is the present state of `volume`.
  VolumeSite(const Parts& parts, std::string volume, std::shared_ptr<TableVolume> tables)
      : parts_(parts), volume_(std::move(volume)), tables_(std::move(tables)) {}

  uint64_t NowMs() override { return parts_.environment.WallClockMs(); }
  uint32_t Random() override { return parts_.environment.NewTag(); }
  absl::StatusOr<std::string> Read(const Plan& plan) override;
  absl::StatusOr<std::string> Write(const Plan& plan) override {
    return Commit(plan, /*frees_space=*/false);
  }
  absl::StatusOr<std::string> WriteToFree(const Plan& plan) override {
    return Commit(plan, /*frees_space=*/true);
  }
  absl::StatusOr<uint64_t> LsnAt(std::optional<uint64_t> time_us) override;
  absl::StatusOr<uint64_t> OldestRetainedMs() override;
  uint64_t RetentionMs() override;
  absl::Status SetRetentionMs(uint64_t age_ms) override;
  uint64_t PastCopyMs() override { return static_cast<uint64_t>(volume().Status().past_copy_ms); }
  absl::StatusOr<bool> HasEncryptedDisks() override;
  absl::StatusOr<std::string> ReadAt(uint64_t lsn, const Plan& plan) override;
  absl::StatusOr<std::vector<Backup>> ListBackups() override;
  absl::StatusOr<std::set<std::string>> ListClones() override;
  absl::Status AddBackup(const Backup& backup, uint64_t lsn) override;
  absl::Status RemoveBackup(const std::string& clone) override;
  absl::StatusOr<std::string> ReadClone(const std::string& clone, const Plan& plan) override;
  std::string DescribeHotKeys(const std::string& table, size_t limit) override {
    return parts_.traffic.DescribeHotKeys(volume_, table, limit);
  }

  absl::StatusOr<std::string> Commit(const Plan& plan, bool frees_space);

 private:
  std::string RegisterOf(const std::string& clone) const {
    return BackupRegisterPrefix(volume_) + clone;
  }
  absl::Status SetRegister(const std::string& clone, const std::string& value);
  compute::Volume& volume() const { return tables_->database().volume(); }

  const Parts parts_;
  const std::string volume_;
  const std::shared_ptr<TableVolume> tables_;
  std::map<std::string, std::shared_ptr<TableVolume>> clones_;  // that it has read
};

}  // namespace hexad::dynamodb
