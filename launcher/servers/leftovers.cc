#include "launcher/servers/leftovers.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/dynamodb/api/site.h"
#include "compute/io/register_client.h"
#include "compute/repair/catalog.h"
#include "launcher/jobs/job_cluster.h"
#include "launcher/plan_cluster.h"
#include "launcher/server_files.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/servers/site_control.h"
#include "launcher/servers/volume_files.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/core/leftover_settings.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {
namespace {

using compute::VolumeEntry;
using compute::VolumeId;
using control::ServerSpec;

constexpr Duration kLeftoversTimeout = Duration::Seconds(5);

// Lists a DynamoDB backup under another name, or with none, no more. A repetition finishes it.
absl::Status MoveTableBackup(compute::RegisterClient& registers, const std::string& key,
                             const std::string& value, const std::string& to) {
  const auto set = [&registers](const std::string& which, const std::string& content) {
    const auto change = [&content](const std::string& /*old*/) { return content; };
    return registers.Change(which, kLeftoversTimeout, change).status();
  };
  const std::string clone = key.substr(key.rfind('/') + 1);
  if (!to.empty()) RETURN_IF_ERROR(set(dynamodb::BackupRegisterPrefix(to) + clone, value));
  return set(key, "");
}

// Each step reads the records first and the name second, and then removes them only if they are unchanged.
// So it is also safe against the commands of other machines, which do not share its lock.
class NameCleaner {
 public:
  static absl::StatusOr<NameCleaner> Lock(Launcher& launcher, const std::string& name) {
    NameCleaner cleaner(launcher, name);
    ASSIGN_OR_RETURN(cleaner.lock_, LockLeftovers(launcher, name, std::chrono::minutes(5)));
    ASSIGN_OR_RETURN(cleaner.engine_, launcher.cluster().ConnectEngine());
    ASSIGN_OR_RETURN(cleaner.nodes_, launcher.cluster().ConnectNodes());
    return cleaner;
  }

  absl::StatusOr<VolumeId> RemoveServer(const AwaitsVolume& awaits) {
    constexpr int kAttempts = 5;
    absl::StatusOr<VolumeId> id = TryRemoveServer(awaits);
    for (int attempt = 1; attempt < kAttempts && absl::IsAborted(id.status()); ++attempt)
      id = TryRemoveServer(awaits);
    return id;
  }

  // Those of all other timelines than the name's.
  absl::Status RemoveJobs(const BeforeJobStops& before_stop) {
    ASSIGN_OR_RETURN(auto jobs, control::JobRegisters(nodes_).List());
    std::erase_if(jobs, [this](const control::JobStatus& job) {
      return job.id.volume != name_ || absl::IsNotFound(job.spec.status());
    });
    if (jobs.empty()) return absl::OkStatus();
    RETURN_IF_ERROR(ReadName());
    ASSIGN_OR_RETURN(const JobCluster cluster,
                     JobCluster::Open(launcher_.dir().shown(), "", launcher_.options()));
    for (const control::JobStatus& job : jobs) {
      const TimelineId timeline = job.spec.ok() ? job.spec->timeline : TimelineId();
      if (volume_ && (!job.spec.ok() || timeline == volume_->timeline)) continue;
      if (job.spec.ok()) before_stop(*job.spec);
      const absl::Status stopped = cluster.Stop(job.id, timeline);
      if (absl::IsNotFound(stopped)) continue;  // another machine was faster
      RETURN_IF_ERROR(stopped);
      removed_.jobs.push_back(job.id.kind);
    }
    return absl::OkStatus();
  }

  // No two backups have one key. A new volume ignores any that remain. For an undrop, each record moves
  // under the name of the backup's own volume, and so goes when that is dropped.
  absl::Status RemoveTableBackups() {
    const std::string prefix = dynamodb::BackupRegisterPrefix(name_);
    compute::RegisterClient registers(nodes_);
    ASSIGN_OR_RETURN(const auto backups, registers.ReadAll(prefix, kLeftoversTimeout));
    if (backups.empty()) return absl::OkStatus();
    RETURN_IF_ERROR(ReadName());
    if (volume_) return absl::OkStatus();
    for (const auto& [key, value] : backups) {
      const std::string clone = key.substr(prefix.size());
      absl::Status found = engine_->Find(clone).status();
      if (!found.ok() && !absl::IsNotFound(found)) return found;
      RETURN_IF_ERROR(MoveTableBackup(registers, key, value, found.ok() ? clone : ""));
      if (found.ok()) removed_.table_backups.push_back(clone);
    }
    return absl::OkStatus();
  }

  absl::Status ReadName() {
    auto found = engine_->Find(name_);
    volume_.reset();
    if (found.ok()) volume_ = *found;
    if (found.ok() || absl::IsNotFound(found.status())) return absl::OkStatus();
    return CannotFindVolume(name_, found.status());
  }

  bool is_free() const { return !volume_; }  // when it was last read
  const RemovedLeftovers& removed() const { return removed_; }

 private:
  NameCleaner(Launcher& launcher, std::string name) : launcher_(launcher), name_(std::move(name)) {}

  // The default spec stands for one that is damaged, or partly removed.
  absl::StatusOr<std::optional<ServerSpec>> ReadServer() const {
    auto spec = FindServerSpec(launcher_, name_);
    if (absl::IsNotFound(spec.status()) && !launcher_.record().on_hosts())
      spec = control::ServerRegister(launcher_.cluster(), name_).Read();
    if (spec.ok()) return std::optional(*std::move(spec));
    if (absl::IsNotFound(spec.status()) && !HasServer(launcher_.dir(), name_)) return std::nullopt;
    if (absl::IsNotFound(spec.status()) || absl::IsDataLoss(spec.status()))
      return std::optional(ServerSpec());
    return CannotFindVolume(name_, spec.status());
  }

  absl::StatusOr<servers::LeftoverSettings> Judge(servers::NameContents contents) {
    RETURN_IF_ERROR(ReadName());
    if (volume_) contents.volume = volume_->policy;
    return FindLeftoverSettings(contents);
  }

  absl::StatusOr<VolumeId> TryRemoveServer(const AwaitsVolume& awaits) {
    ASSIGN_OR_RETURN(const std::optional<ServerSpec> spec, ReadServer());
    const auto scripts = servers::ReadInitScriptsOwner(launcher_.cluster(), name_);
    if (!scripts.ok()) return CannotFindVolume(name_, scripts.status());
    servers::NameContents contents;
    if (spec) contents.server = {spec->volume_id, awaits(*spec)};
    if (*scripts)
      contents.scripts = {**scripts, awaits({.has_init_sql = true, .volume_id = **scripts})};
    ASSIGN_OR_RETURN(servers::LeftoverSettings found, Judge(contents));
    if ((found.server || found.scripts) && !volume_) {
      // A clone that timed out may still get the name, and would then lack its mask. A ballot decides that.
      RETURN_IF_ERROR(compute::RegisterClient(nodes_)
                          .Decide(compute::NameKey(name_), kLeftoversTimeout)
                          .status());
      ASSIGN_OR_RETURN(found, Judge(contents));
    }
    if (found.server && volume_)
      launcher_.options().say("removing the server of an earlier volume " + name_);
    if (found.scripts)
      RETURN_IF_ERROR(servers::RemoveInitScripts(launcher_.cluster(), name_, **scripts));
    if (found.server) RETURN_IF_ERROR(ControlOf(launcher_, name_)->Remove({name_, *spec}));
    return found.owner == VolumeId() && volume_ ? volume_->id() : found.owner;
  }

  Launcher& launcher_;
  std::string name_;
  process::UniqueFd lock_;
  std::unique_ptr<compute::Cluster> engine_;
  std::shared_ptr<compute::NodeCalls> nodes_;
  std::optional<VolumeEntry> volume_;
  RemovedLeftovers removed_;
};

}  // namespace

absl::StatusOr<VolumeId> ForgetEarlierServer(Launcher& launcher, const std::string& name,
                                             const AwaitsVolume& awaits) {
  ASSIGN_OR_RETURN(NameCleaner cleaner, NameCleaner::Lock(launcher, name));
  return cleaner.RemoveServer(awaits);
}

// A job that `recover` has ended stays while its volume exists, so that status reports it.
absl::StatusOr<VolumeId> PrepareName(Launcher& launcher, const std::string& name,
                                     const AwaitsVolume& awaits) {
  RETURN_IF_ERROR(CheckVolumeName(name));
  ASSIGN_OR_RETURN(NameCleaner cleaner, NameCleaner::Lock(launcher, name));
  ASSIGN_OR_RETURN(const VolumeId id, cleaner.RemoveServer(awaits));
  if (!cleaner.is_free()) return id;
  RETURN_IF_ERROR(cleaner.RemoveJobs([](const control::JobSpec& /*job*/) {}));
  RETURN_IF_ERROR(cleaner.RemoveTableBackups());
  for (const control::JobKind kind : cleaner.removed().jobs)
    launcher.options().say(
        absl::StrCat("the ", NameOf(kind), " of an earlier volume ", name, " stopped"));
  return id;
}

absl::Status PrepareName(Launcher& launcher, const std::string& name) {
  ASSIGN_OR_RETURN(const process::UniqueFd lock, LockBranch(launcher, name));
  return PrepareName(launcher, name, AwaitsNothing).status();
}

absl::Status RelistTableBackup(const Launcher& launcher, const std::string& clone,
                               const std::string& volume) {
  if (!clone.starts_with(dynamodb::kBackupPrefix)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  compute::RegisterClient registers(nodes);
  const std::string key = dynamodb::BackupRegisterPrefix(clone) + clone;
  ASSIGN_OR_RETURN(const std::string value, registers.Read(key, kLeftoversTimeout));
  return value.empty() ? absl::OkStatus() : MoveTableBackup(registers, key, value, volume);
}

absl::StatusOr<RemovedLeftovers> CleanUpAfterDrop(Launcher& launcher, const std::string& name,
                                                  VolumeId dropped,
                                                  const BeforeJobStops& before_stop) {
  ASSIGN_OR_RETURN(NameCleaner cleaner, NameCleaner::Lock(launcher, name));
  // Another machine may have begun a clone since.
  const auto is_newer = [dropped](const ServerSpec& spec) {
    return servers::AwaitsItsClone(spec) && dropped != VolumeId() && spec.volume_id != VolumeId() &&
           spec.volume_id != dropped;
  };
  RETURN_IF_ERROR(cleaner.RemoveJobs(before_stop));
  RETURN_IF_ERROR(cleaner.ReadName());
  if (cleaner.is_free() ||
      std::ranges::count(cleaner.removed().jobs, control::JobKind::kBackup) > 0)
    RETURN_IF_ERROR(ForgetBackupCredentials(launcher.dir(), name));
  RETURN_IF_ERROR(cleaner.RemoveTableBackups());
  if (cleaner.is_free() && !HasServer(launcher.dir(), name))
    RETURN_IF_ERROR(RemoveFilesOfVolume(launcher.dir(), name));
  // Last, because a repeated drop finds a group by its first server.
  RETURN_IF_ERROR(cleaner.RemoveServer(is_newer).status());
  return cleaner.removed();
}

}  // namespace hexad::launcher
