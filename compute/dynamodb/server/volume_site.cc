#include "compute/dynamodb/server/volume_site.h"

#include <future>

#include "absl/functional/function_ref.h"
#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/values/error.h"
#include "compute/server/volume_checks.h"
#include "process/baton.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kRegisterTimeout = Duration::Seconds(5);

absl::StatusOr<std::string> AwaitResult(absl::FunctionRef<void(TableVolume::Done)> start) {
  process::PassBaton();
  const auto promise = std::make_shared<std::promise<absl::StatusOr<std::string>>>();
  auto result = promise->get_future();
  start([promise](absl::StatusOr<std::string> outcome) { promise->set_value(std::move(outcome)); });
  return result.get();
}

absl::StatusOr<std::string> ReadFrom(TableVolume& tables, const Plan& plan) {
  return AwaitResult([&](TableVolume::Done done) { tables.Read(plan, std::move(done)); });
}

// So that nobody repeats it, or says that nothing was changed.
absl::Status AsUncertain(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)
             ? absl::UnknownError(status.message())
             : status;
}

}  // namespace

absl::StatusOr<ClusterSettings> ReadClusterSettings(compute::RegisterClient& registers) {
  process::PassBaton();
  ASSIGN_OR_RETURN(const std::string value,
                   registers.Peek(kClusterSettingsRegister, Duration::Millis(500)));
  return ClusterSettings::Decode(value);
}

absl::StatusOr<std::string> VolumeSite::Read(const Plan& plan) { return ReadFrom(*tables_, plan); }

absl::StatusOr<std::string> VolumeSite::Commit(const Plan& plan, bool frees_space) {
  return AwaitResult([&](TableVolume::Done done) {
    tables_->Write({std::make_shared<Plan>(plan), std::move(done), frees_space});
  });
}

absl::StatusOr<uint64_t> VolumeSite::LsnAt(std::optional<uint64_t> time_us) {
  // A writer that was replaced would miss acknowledged writes.
  RETURN_IF_ERROR(compute::AwaitLease(volume()));
  if (!time_us.has_value()) return volume().vdl().value();
  ASSIGN_OR_RETURN(const auto around, volume().Locate(CommitTime(static_cast<int64_t>(*time_us))));
  if (!around.before.has_value()) return absl::OutOfRangeError("the volume is younger");
  const Lsn commit = around.before->lsn;
  const compute::VolumeStatus status = volume().Status();
  if (commit < status.manifest.retained_from) return absl::OutOfRangeError("it has expired");
  if (status.history.has_value() && !status.history->path.CanForkAt(commit)) {
    return absl::FailedPreconditionError(
        Concat("A backtrack has hidden the state of that time. To read it: hexad clone ", volume_,
               " NEW --at ", commit.value()));
  }
  return commit.value();
}

absl::StatusOr<uint64_t> VolumeSite::OldestRetainedMs() {
  ASSIGN_OR_RETURN(const auto around, volume().Locate(volume().Status().manifest.retained_from));
  return static_cast<uint64_t>(
      around.before.value_or(around.after.value_or(quorum::CommitPoint())).time.value() / 1000);
}

uint64_t VolumeSite::RetentionMs() {
  return static_cast<uint64_t>(volume().Status().manifest.retention.window_ms);
}

absl::Status VolumeSite::SetRetentionMs(uint64_t age_ms) {
  quorum::Retention retention = volume().Status().manifest.retention;
  retention.window_ms = static_cast<int64_t>(age_ms);
  return volume().SetRetention(retention);
}

absl::StatusOr<bool> VolumeSite::HasEncryptedDisks() {
  ASSIGN_OR_RETURN(const ClusterSettings settings, ReadClusterSettings(parts_.registers));
  return settings.has_encrypted_disks;
}

absl::StatusOr<std::string> VolumeSite::ReadAt(uint64_t lsn, const Plan& plan) {
  ASSIGN_OR_RETURN(const auto past, parts_.volumes.Find(Concat(volume_, "@", lsn)));
  return ReadFrom(*past, plan);
}

absl::StatusOr<std::vector<Backup>> VolumeSite::ListBackups() {
  ASSIGN_OR_RETURN(const auto registers,
                   parts_.registers.ReadAll(RegisterOf(""), kRegisterTimeout));
  std::vector<Backup> backups;
  for (const auto& [key, value] : registers) {
    auto backup = DecodeRecord<Backup>(value);
    // Its name decides which volume is dropped.
    if (!backup.ok() || !backup->clone.starts_with(kBackupPrefix) ||
        key != RegisterOf(backup->clone))
      return absl::DataLossError("the register of a backup is damaged");
    backups.push_back(*std::move(backup));
  }
  if (backups.empty()) return backups;
  // Those of an earlier volume of this name remain if a program dropped it through the library.
  ASSIGN_OR_RETURN(const compute::VolumeEntry own, parts_.cluster.Find(volume_));
  ASSIGN_OR_RETURN(const auto entries, parts_.cluster.List());
  std::set<std::string> foreign;
  for (const compute::VolumeEntry& entry : entries) {
    if (!entry.policy.IsCloneOf(own.name, own.policy)) foreign.insert(entry.name);
  }
  std::erase_if(backups, [&](const Backup& backup) { return foreign.contains(backup.clone); });
  return backups;
}

absl::StatusOr<std::set<std::string>> VolumeSite::ListClones() {
  ASSIGN_OR_RETURN(const auto entries, parts_.cluster.List());
  std::set<std::string> names;
  for (const compute::VolumeEntry& entry : entries) names.insert(entry.name);
  return names;
}

absl::Status VolumeSite::SetRegister(const std::string& clone, const std::string& value) {
  if (value.size() > quorum::kMaxRegisterValueBytes)
    return ApiError(kLimitError, "A backup takes a table whose definition has at most 64 KB");
  return parts_.registers
      .Change(RegisterOf(clone), kRegisterTimeout,
              [&value](const std::string& /*before*/) { return value; })
      .status();
}

absl::Status VolumeSite::AddBackup(const Backup& backup, uint64_t lsn) {
  RETURN_IF_ERROR(SetRegister(backup.clone, EncodeRecord(backup)));
  return AsUncertain(parts_.cluster.Clone({volume_, backup.clone, Lsn(lsn), Lsn(lsn)}).status());
}

absl::Status VolumeSite::RemoveBackup(const std::string& clone) {
  INVARIANT(clone.starts_with(kBackupPrefix));
  clones_.erase(clone);
  const absl::Status dropped = parts_.cluster.Drop(clone, /*force=*/true);
  if (absl::IsPermissionDenied(dropped))
    return ApiError("BackupInUseException", std::string(dropped.message()));
  return AsUncertain(dropped.ok() || absl::IsNotFound(dropped) ? SetRegister(clone, "") : dropped);
}

absl::StatusOr<std::string> VolumeSite::ReadClone(const std::string& clone, const Plan& plan) {
  if (!clones_.contains(clone)) {
    RETURN_IF_ERROR(parts_.cluster.Find(clone).status());
    const auto opened = parts_.volumes.Find(clone);
    if (!opened.ok()) return absl::UnavailableError(opened.status().message());
    clones_[clone] = *opened;
  }
  const auto result = ReadFrom(*clones_[clone], plan);
  return absl::IsNotFound(result.status()) ? absl::UnavailableError(result.status().message())
                                           : result;
}

}  // namespace hexad::dynamodb
