// hexad backup rekey.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/report.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// Returns the new specs. The one that the command names comes last: until then, repeating the command
// finds the old key in its spec.
absl::StatusOr<std::vector<control::JobSpec>> GiveBackupsTheKey(const launcher::JobCluster& cluster,
                                                                const NamedArchive& archive,
                                                                const std::string& key_file) {
  auto jobs = BackupsWritingTo(cluster, archive.location.url);
  if (!jobs.ok()) return jobs.status();
  std::erase_if(*jobs, [&](const control::JobSpec& job) {
    backup::ArchiveLocation rekeyed = job.backup()->location;
    rekeyed.key_file = key_file;
    // The same URL at another endpoint may be another archive.
    return rekeyed.endpoint != archive.location.endpoint && !backup::OpenArchive(rekeyed).ok();
  });
  std::ranges::stable_partition(*jobs, [&](const control::JobSpec& job) {
    return !archive.running.has_value() || job.volume != archive.running->volume;
  });
  for (control::JobSpec& job : *jobs) {
    std::get<control::BackupSpec>(job.work).location.key_file = key_file;
    if (const auto registered = cluster.Register(job); !registered.ok()) return registered.status();
  }
  return jobs;
}

absl::Status AwaitRekeyedBackups(const Session& session, const launcher::JobCluster& cluster,
                                 const std::vector<control::JobSpec>& jobs) {
  SayCopyToHosts(session, cluster, jobs);
  std::vector<std::string> volumes;
  absl::Status status;
  for (const control::JobSpec& job : jobs) {
    absl::Status runs = cluster.EnsureRunning(job.id());
    if (runs.ok()) runs = AwaitBackup(session, cluster, job.id(), Lsn()).status();
    status.Update(runs);
    if (!runs.ok()) continue;
    volumes.push_back(job.volume);
    session.Say(absl::StrCat("the ", job.id().text(), " now uses the new key"));
  }
  if (session.json) session.Add("backups", volumes);
  return status;
}

}  // namespace

absl::Status RunBackupRekey(const Session& session, const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto archive, FindArchive(session, options));
  const std::string& url = archive.location.url;
  backup::ArchiveLocation typed = archive.location;
  typed.key_file = options.new_key_file;
  ASSIGN_OR_RETURN(const auto rekeyed, ResolveArchive(typed));
  const std::string& key_file = rekeyed.location.key_file;
  const auto cluster = OpenBackupCluster(session);  // there may be none
  if (cluster.ok()) {
    RETURN_IF_ERROR(CheckOutsideCluster(*cluster, key_file));
  }
  const InterruptMessage message("interrupted; keep both key files, and repeat the command");
  const auto done = backup::RekeyArchive(archive.location, key_file);
  if (!done.ok()) return ArchiveError("cannot replace the key of " + url, done.status());
  SayKeepTheKey(session, key_file, done->created_key_file);
  session.Say(absl::StrCat(archive.location.key_file, " no longer opens ", url));
  session.Say(absl::StrCat(
      cluster.ok() ? "Any other cluster" : "Any cluster", " that backs up to it needs: ",
      process::Command({"backup", "start", "VOLUME", url, "--key-file", key_file})));
  if (!cluster.ok()) return absl::OkStatus();
  const auto jobs = GiveBackupsTheKey(*cluster, archive, key_file);
  if (jobs.ok()) return AwaitRekeyedBackups(session, *cluster, *jobs);
  return process::Failed(jobs.status().code(),
                         {"the key was replaced, but a running backup still has the old one",
                          process::ProblemOf(jobs.status()).what, SameCommandWith(session, {})});
}

}  // namespace hexad::cli
