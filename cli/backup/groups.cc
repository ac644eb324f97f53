#include "cli/backup/groups.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/restore_target.h"
#include "cli/past.h"
#include "cli/servers/groups.h"
#include "cli/target.h"
#include "process/status_macros.h"
#include "replication/core/common_time.h"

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
  process::Problem story = process::ProblemOf(restored);
  story.next = absl::StrCat("it has ", options.volume, "-1; for a Redis Cluster, add --shards N");
  return process::Failed(restored.code(), story);
}

BackupOptions ShardOptions(const BackupOptions& group, int index, const std::string& at) {
  BackupOptions shard = group;
  shard.volume = absl::StrCat(group.volume, "-", index);
  shard.restore_as =
      absl::StrCat(group.restore_as.empty() ? group.volume : group.restore_as, "-", index);
  shard.at = at;
  return shard;
}

absl::StatusOr<std::vector<backup::Catalog>> CheckShards(const Session& session,
                                                         const BackupOptions& options,
                                                         const std::string& at) {
  std::vector<backup::Catalog> series;
  for (int index = 1; index <= options.shards; ++index) {
    auto one = CheckRestore(session, ShardOptions(options, index, at));
    if (absl::IsOutOfRange(one.status())) {
      process::Problem story = process::ProblemOf(one.status());
      story.next =
          "an idle shard's backup advances once a minute: wait, or use another time or a snapshot";
      return process::Failed(one.status().code(), story);
    }
    if (!one.ok()) return one.status();
    series.push_back(*std::move(one));
  }
  return series;
}

absl::StatusOr<std::string> NewestTimeOfGroup(const Session& session,
                                              const BackupOptions& options) {
  ASSIGN_OR_RETURN(const std::vector<backup::Catalog> series, CheckShards(session, options, ""));
  const std::optional<CommitTime> time = backup::NewestCommonTime(series);
  if (!time.has_value()) {
    return process::Refused(
        {"the backups of the shards of " + options.volume + " have no time in common",
         "at different times, a key that moved could be on no shard",
         "give --at a snapshot, or accept that risk with --each-newest"});
  }
  std::string text = TimeText(time->value());
  CommitTime newest = *time;
  for (const backup::Catalog& one : series) newest = std::max(newest, one.Ranges().back().to);
  if (newest > *time) {
    std::cerr
        << "warning: the backups of all shards reach only " << text << ", so the commits up to "
        << TimeText(newest.value())
        << " that some have are left out; --each-newest keeps them, but can lose moving keys\n";
  }
  return text;
}

// The one time or snapshot for all shards; empty with --each-newest. Otherwise a key that moves could be
// deleted on one shard, and not yet stored on the other. `interrupted` is that of an earlier attempt.
absl::StatusOr<std::string> ChooseGroupTarget(const Session& session, const BackupOptions& options,
                                              const std::optional<std::string>& interrupted) {
  if (options.each_newest) return "";
  if (interrupted == "") {
    return process::Refused(
        {"an interrupted restore has taken some shards to their own newest commits",
         "all shards need the same time",
         "finish it with --each-newest, or choose another name with --as"});
  }
  const std::string begun = interrupted.value_or("");
  ASSIGN_OR_RETURN(const backup::Target target, ParseRestoreTarget(options.at));
  if (std::holds_alternative<Lsn>(target)) {
    return process::WrongUsage(
        {"each shard has its own LSNs", "", "give --at a time or a snapshot"});
  }
  const bool is_newest = std::holds_alternative<backup::Newest>(target);
  const auto* time = std::get_if<CommitTime>(&target);
  std::string at = time != nullptr ? TimeText(time->value()) : options.at;
  if (!begun.empty() && (is_newest || options.at.starts_with('-'))) {
    session.Say("finishing the interrupted restore, to its own target " + begun);
    at = begun;
  } else if (!begun.empty() && at != begun) {
    return process::Refused(
        {"an interrupted restore has taken some shards to " + begun,
         "all shards need the same time",
         "finish it with --at " + begun + ", or choose another name with --as"});
  } else if (is_newest) {
    return NewestTimeOfGroup(session, options);
  }
  RETURN_IF_ERROR(CheckShards(session, options, at).status());  // before the first is restored
  return at;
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
  if (options.each_newest && (options.shards == 0 || !options.at.empty()))
    return process::WrongUsage({"--each-newest needs --shards, and excludes --at", "", ""});
  if (options.shards == 0) return RestoreVolume(session, options);
  if (HasShard(options, options.shards + 1)) {
    std::cerr << "warning: the archive also has " << options.volume << "-" << options.shards + 1
              << "; a group that lacks a shard does not start\n";
  }
  const std::string& name = options.restore_as.empty() ? options.volume : options.restore_as;
  nlohmann::ordered_json shards = nlohmann::ordered_json::array();
  std::string at;
  const auto restore = [&](int index) {
    absl::Status restored = RunRestore(session, ShardOptions(options, index, at));
    shards[index - 1] = session.Take();
    return restored;
  };
  if (options.dry_run) {
    ASSIGN_OR_RETURN(at, ChooseGroupTarget(session, options, std::nullopt));
    for (int index = 1; index <= options.shards; ++index) RETURN_IF_ERROR(restore(index));
  } else {
    ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
    ASSIGN_OR_RETURN(control::ShardSpec group, launcher::PlanGroup(launcher, name, options.shards));
    const auto begun = launcher::InterruptedRestoreOf(launcher, group);
    ASSIGN_OR_RETURN(at, ChooseGroupTarget(session, options, begun));
    group.restored_at = at;
    RETURN_IF_ERROR(launcher::AssembleGroup(launcher, group, restore));
    session.Say("Next:  " + process::Command({"redis", name}));
  }
  if (session.json) session.Print({{"group", name}, {"shards", shards}});
  if (session.json && !at.empty()) session.Add("at", at);
  return absl::OkStatus();
}

}  // namespace hexad::cli
