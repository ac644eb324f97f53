// hexad backup rekey.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/report.h"
#include "launcher/machine/explain.h"

namespace hexad::cli {
namespace {

// Returns their volumes. The one that the command names comes last: until then, repeating the command
// finds the old key in its spec.
absl::StatusOr<std::vector<std::string>> GiveBackupsTheKey(const launcher::JobCluster& cluster,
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
  std::vector<std::string> volumes;
  for (control::JobSpec& job : *jobs) {
    std::get<control::BackupSpec>(job.work).location.key_file = key_file;
    if (const auto registered = cluster.Register(job); !registered.ok()) return registered.status();
    volumes.push_back(job.volume);
  }
  return volumes;
}

}  // namespace

absl::Status RunBackupRekey(const Session& session, const BackupOptions& options) {
  const auto archive = FindArchive(session, options);
  if (!archive.ok()) return archive.status();
  const std::string& url = archive->location.url;
  backup::ArchiveLocation typed = archive->location;
  typed.key_file = options.new_key_file;
  if (typed.key_file.empty()) return launcher::WrongUsage({"NEW_KEY_FILE is empty", "", ""});
  const auto rekeyed = ResolveArchive(typed);
  if (!rekeyed.ok()) return rekeyed.status();
  const std::string& key_file = rekeyed->location.key_file;
  const auto cluster = OpenBackupCluster(session);  // there may be none
  if (cluster.ok()) {
    if (absl::Status outside = CheckOutsideCluster(*cluster, key_file); !outside.ok())
      return outside;
  }
  const InterruptMessage message("interrupted; keep both key files, and repeat the command");
  const auto done = backup::RekeyArchive(archive->location, key_file);
  if (!done.ok()) return ArchiveError("cannot replace the key of " + url, done.status());
  SayKeepTheKey(session, key_file, done->created_key_file);
  session.Say(absl::StrCat(archive->location.key_file, " no longer opens ", url));
  const auto volumes =
      cluster.ok() ? GiveBackupsTheKey(*cluster, *archive, key_file) : std::vector<std::string>();
  if (!volumes.ok()) {
    return launcher::Failed(
        volumes.status().code(),
        {"the key was replaced, but a running backup still has the old one",
         launcher::StoryOf(volumes.status()).what, SameCommandWith(session, {})});
  }
  if (session.json) session.Add("backups", *volumes);
  absl::Status running;
  for (const std::string& volume : *volumes) {
    const absl::Status runs = cluster->EnsureRunning({control::JobKind::kBackup, volume});
    if (runs.ok()) session.Say(absl::StrCat("the backup of ", volume, " now uses the new key"));
    running.Update(runs);
  }
  session.Say(absl::StrCat(
      volumes->empty() ? "A backup" : "Another cluster's backup", " that writes there needs: ",
      launcher::Command({"backup", "start", "VOLUME", url, "--key-file", key_file})));
  return running;
}

}  // namespace hexad::cli
