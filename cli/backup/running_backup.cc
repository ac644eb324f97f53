#include "cli/backup/running_backup.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "launcher/jobs/host_files.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<launcher::JobCluster> OpenBackupCluster(const Session& session) {
  return launcher::JobCluster::Open(session.dir, "", session.LauncherOptions());
}

absl::StatusOr<RunningBackup> FindRunningBackup(const Session& session, const std::string& volume) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  ASSIGN_OR_RETURN(const auto cluster, OpenBackupCluster(session));
  const auto job = cluster.Read({control::JobKind::kBackup, volume});
  if (job.ok()) return RunningBackup{cluster, *job};
  if (!absl::IsNotFound(job.status())) return job.status();
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("volume ", volume, " has no running backup"), "",
                          process::Command({"backup", "start", volume, "URL"})});
}

absl::StatusOr<std::vector<control::JobSpec>> BackupsWritingTo(const launcher::JobCluster& cluster,
                                                               const std::string& url) {
  ASSIGN_OR_RETURN(const auto all, cluster.registers().List());
  std::vector<control::JobSpec> jobs;
  for (const control::JobStatus& job : all) {
    const control::BackupSpec* spec = job.spec.ok() ? job.spec->backup() : nullptr;
    if (spec != nullptr && spec->location.url == url && cluster.CheckOwn(*job.spec).ok()) {
      jobs.push_back(*job.spec);
    }
  }
  return jobs;
}

absl::Status CheckOutsideCluster(const launcher::JobCluster& cluster, const std::string& path) {
  if (!cluster.is_local()) return absl::OkStatus();
  const auto real = [](const std::string& any) {
    std::error_code error;
    const std::string resolved = std::filesystem::weakly_canonical(any, error);
    return (error ? any : resolved) + "/";
  };
  if (!real(path).starts_with(real(cluster.dir()->folder()))) return absl::OkStatus();
  return process::WrongUsage({path + " is inside the cluster directory",
                              "it would be deleted with the cluster", "choose a path outside it"});
}

void SayKeepTheKey(const Session& session, const std::string& key_file, bool is_new) {
  if (session.json) session.Print({{"key_file", key_file}, {"created_key_file", is_new}});
  session.Say(
      absl::StrCat(key_file, is_new ? " created" : " is the archive's key",
                   ". Keep a copy on another machine: nothing can be restored without it."));
}

void SayCopyToHosts(const Session& session, const launcher::JobCluster& cluster,
                    const std::vector<control::JobSpec>& jobs) {
  if (cluster.is_local() || jobs.empty()) return;
  std::vector<std::string> hosts;
  if (cluster.dir() == nullptr) {
    hosts.emplace_back("HOST");
  } else {
    for (const auto& host : cluster.dir()->record().deployment.hosts) hosts.push_back(host.name);
  }
  std::vector<std::string> commands;
  for (const control::JobSpec& job : jobs) {
    std::ranges::move(launcher::CopyCommands(job, hosts), std::back_inserter(commands));
  }
  if (session.json) session.Add("copy_commands", commands);
  session.Say("After a change of the key or the credentials, every host needs a new copy:");
  for (const std::string& command : commands) session.Say("    " + command);
}

absl::StatusOr<control::JobReport> AwaitBackup(const Session& session,
                                               const launcher::JobCluster& cluster,
                                               const control::JobId& id, Lsn lsn) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::hours kNoLimit{24 * 365};
  constexpr std::chrono::seconds kLongestFailure{15};
  Progress progress("storing an image", "MB", session.progress);
  auto worked_at = Clock::now();
  return cluster.Await(
      id, {"the " + id.text(), kNoLimit, process::Command({"doctor"}), Interrupted},
      [&](const control::JobReport& report) -> absl::StatusOr<bool> {
        if (report.backup.has_base && report.position && report.position->read_to >= lsn)
          return true;
        if (const auto& copy = report.copy) {
          progress.SetShare(copy->done_bytes, copy->total_bytes, copy->done_bytes / 1'000'000);
        }
        const bool is_failing = report.phase == control::JobPhase::kFailing;
        if (!is_failing && report.waiting_for.empty()) worked_at = Clock::now();
        if (Clock::now() - worked_at < kLongestFailure) return false;
        return process::Failed(absl::StatusCode::kUnavailable,
                               {absl::StrCat("the ", id.text(), " is stuck, and keeps retrying"),
                                is_failing ? report.error : "it waits for " + report.waiting_for,
                                process::Command({"doctor"})});
      });
}

}  // namespace hexad::cli
