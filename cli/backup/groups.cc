#include "cli/backup/groups.h"

#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/past.h"
#include "cli/servers/groups.h"
#include "cli/target.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// Only for advice: the restore reports any error.
bool HasShard(BackupOptions options, int index) {
  absl::StrAppend(&options.volume, "-", index);
  const auto named = ResolveArchive(options.location);
  if (!named.ok()) return false;
  const auto archive = ReadArchive(*named, options, Listed::kQuickly);
  return archive.ok() && !archive->series.empty();
}

absl::Status RestoreVolume(const Session& session, const BackupOptions& options) {
  absl::Status restored = RunRestore(session, options);
  if (!absl::IsNotFound(restored) || !HasShard(options, 1)) return restored;
  control::Story story = control::StoryOf(restored);
  story.next = absl::StrCat("it has ", options.volume, "-1; for a Redis Cluster, add --shards N");
  return control::Failed(restored.code(), story);
}

}  // namespace

absl::Status ForEachSeries(const Session& session, const BackupOptions& options,
                           absl::Status (*run)(const Session&, const BackupOptions&)) {
  const bool names_archive = run != RunBackupStart && !options.location.url.empty();
  std::error_code absent;
  if (names_archive && std::filesystem::is_directory(options.location.url, absent))
    return run(session, options);  // it needs no quorum
  return ForVolumeOrGroup(session, names_archive ? options.location.url : options.volume,
                          [&](const std::string& volume) {
                            BackupOptions one = options;
                            (names_archive ? one.location.url : one.volume) = volume;
                            return run(session, one);
                          });
}

// All at one time: otherwise a key that moves could be in no shard's snapshot.
absl::Status SnapshotVolumeOrGroup(const Session& session, const BackupOptions& options) {
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return RunBackupSnapshot(session, options);
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(*launcher, options.volume));
  if (!group) return RunBackupSnapshot(session, options);
  ASSIGN_OR_RETURN(launcher::Lsns lsns, LocateInGroup(*launcher, *group, {"now", NowMicros()}));
  return ForEachShard(session, *group, [&](const std::string& shard) {
    BackupOptions one = options;
    one.volume = shard;
    one.snapshot_lsn = Lsn(lsns.back());
    lsns.pop_back();
    return RunBackupSnapshot(session, one);
  });
}

absl::Status RestoreVolumeOrGroup(const Session& session, const BackupOptions& options) {
  if (options.shards == 0) return RestoreVolume(session, options);
  BackupOptions one = options;
  if (const auto target = ParseTarget(options.at, NowMicros());
      target.ok() && options.at != "now") {
    if (target->has_lsn())
      return control::WrongUsage(
          {"each shard has its own LSNs", "", "give --at a time or a snapshot"});
    one.at = TimeText(target->time_us());  // the same for all
  }
  if (HasShard(options, options.shards + 1)) {
    std::cerr << "warning: the archive also has " << options.volume << "-" << options.shards + 1
              << "; a group that lacks a shard does not start\n";
  }
  const std::string& name = options.restore_as.empty() ? options.volume : options.restore_as;
  nlohmann::ordered_json shards = nlohmann::ordered_json::array();
  const auto restore = [&](int index) {
    one.volume = absl::StrCat(options.volume, "-", index);
    one.restore_as = absl::StrCat(name, "-", index);
    absl::Status restored = RunRestore(session, one);
    shards[index - 1] = session.Take();
    if (!absl::IsOutOfRange(restored)) return restored;
    control::Story story = control::StoryOf(restored);
    story.next =
        "an idle shard's backup advances once a minute: wait, or use another time or a snapshot";
    return control::Failed(restored.code(), story);
  };
  if (options.dry_run) {
    for (int index = 1; index <= options.shards; ++index) RETURN_IF_ERROR(restore(index));
  } else {
    ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
    ASSIGN_OR_RETURN(const control::ShardSpec group,
                     launcher::PlanGroup(launcher, name, options.shards));
    RETURN_IF_ERROR(launcher::AssembleGroup(launcher, group, restore));
    session.Say("Next:  " + control::Command({"redis", name}));
  }
  if (session.json) session.Print({{"group", name}, {"shards", shards}});
  return absl::OkStatus();
}

}  // namespace hexad::cli
