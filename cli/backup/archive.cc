#include "cli/backup/archive.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "compute/place_text.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::StatusOr<NamedArchive> FindArchiveOfVolume(const Session& session,
                                                 const BackupOptions& options) {
  const backup::ArchiveLocation& typed = options.location;
  ASSIGN_OR_RETURN(const auto running, FindRunningBackup(session, typed.url));
  const control::BackupSpec& spec = *running.job.backup();
  NamedArchive archive{spec.location, backup::Series{typed.url, spec.series}, spec.keep};
  if (!typed.key_file.empty()) archive.location.key_file = typed.key_file;
  if (!typed.endpoint.empty()) archive.location.endpoint = typed.endpoint;
  if (!typed.region.empty()) archive.location.region = typed.region;
  archive.location.parallel = options.parallel.value_or(archive.location.parallel);
  return archive;
}

absl::StatusOr<backup::Catalog> ReadCatalog(const backup::SeriesReader& series, Listed how) {
  if (how == Listed::kQuickly) return series.ReadCatalogQuickly();
  if (how == Listed::kFully) return series.ReadCatalog();
  const auto inventory = series.TakeInventory();
  if (inventory.ok()) return inventory->Intact();
  if (!absl::IsFailedPrecondition(inventory.status())) return inventory.status();
  // As in cold storage. That must not hide the other series.
  std::cerr << "warning: the images of " << SeriesText(series.series())
            << " were not checked: " << inventory.status().message() << "\n";
  return series.ReadCatalog();
}

}  // namespace

absl::StatusOr<NamedArchive> FindArchive(const Session& session, const BackupOptions& options) {
  const std::string& word = options.location.url;
  if (launcher::CheckVolumeName(word).ok()) {
    auto archive = FindArchiveOfVolume(session, options);
    if (archive.ok()) return archive;
    if (std::error_code error; !std::filesystem::is_directory(word, error)) {
      const process::Problem story = process::ProblemOf(archive.status());
      return process::Failed(
          archive.status().code(),
          {absl::StrCat("cannot find the archive of ", word), story.what,
           "name the archive instead: " + SameCommandWith(session, {}, word, "URL")});
    }
  }
  return ResolveArchive(options.TypedLocation());
}

absl::StatusOr<NamedArchive> ResolveArchive(const backup::ArchiveLocation& typed) {
  auto location = backup::ResolveLocation(typed);
  if (!location.ok()) return ArchiveError("cannot use this archive", location.status());
  return NamedArchive{*std::move(location)};
}

absl::StatusOr<OpenedArchive> ReadArchive(const NamedArchive& named, const BackupOptions& options,
                                          Listed how) {
  if (!options.volume.empty()) {
    RETURN_IF_ERROR(launcher::CheckVolumeName(options.volume));
  }
  auto store = backup::OpenArchive(named.location);
  if (!store.ok()) return ArchiveError("cannot open " + named.location.url, store.status());
  OpenedArchive archive{named, *std::move(store), {}};
  RETURN_IF_ERROR(ListSeriesOf(archive, options, how));
  return archive;
}

absl::StatusOr<OpenedArchive> ReadArchive(const Session& session, const BackupOptions& options,
                                          Listed how) {
  const auto named = FindArchive(session, options);
  return named.ok() ? ReadArchive(*named, options, how) : named.status();
}

absl::Status ListSeriesOf(OpenedArchive& archive, const BackupOptions& options, Listed how) {
  const std::string& url = archive.location.url;
  const std::string& volume =
      options.volume.empty() && archive.running ? archive.running->volume : options.volume;
  const auto all = backup::ListSeries(*archive.store, volume);
  if (!all.ok()) return ArchiveError("cannot list " + url, all.status());
  archive.series.clear();
  for (const backup::Series& series : *all) {
    if (!options.series.empty() && series.id != options.series) continue;
    const backup::SeriesReader reader(*archive.store, series);
    auto info = reader.ReadInfo();
    auto catalog = info.ok() ? ReadCatalog(reader, how) : info.status();
    if (!catalog.ok()) return ArchiveError("cannot list " + SeriesText(series), catalog.status());
    if (catalog->log().empty() && catalog->images().empty() && catalog->snapshots().empty())
      continue;
    catalog->NoteCaughtUp(info->value_or(backup::SeriesInfo()).caught_up);
    archive.series.push_back({series, *std::move(catalog), *std::move(info)});
  }
  if (!archive.series.empty() || (options.series.empty() && options.volume.empty())) {
    return absl::OkStatus();
  }
  return process::Failed(
      absl::StatusCode::kNotFound,
      {absl::StrCat(url, " has no ", options.series.empty() ? "backup" : "series " + options.series,
                    volume.empty() ? "" : " of volume " + volume),
       "", ArchiveCommand({"backup", "list", options.location.url}, options)});
}

absl::StatusOr<TimelineId> TimelineOf(const OpenedArchive& archive, const ListedSeries& one) {
  if (one.info.has_value()) return one.info->timeline;
  if (one.catalog.images().empty()) return TimelineId();
  const auto index = archive.Reader(one).ReadIndex(one.catalog.images().back());
  if (index.ok()) return index->position.timeline;
  if (backup::BadObjectOf(index.status()).has_value()) return TimelineId();
  return ArchiveError("cannot read " + SeriesText(one.series), index.status());
}

absl::Status ArchiveError(const std::string& what, const absl::Status& cause) {
  process::Problem story{what, std::string(cause.message()), ""};
  if (absl::IsInvalidArgument(cause)) return process::WrongUsage(story);
  if (absl::IsUnavailable(cause)) story.next = "check that the store is up, and repeat the command";
  if (absl::IsUnauthenticated(cause)) story.next = "pass this archive's key with --key-file";
  return process::Failed(cause.code(), story);
}

std::string ArchiveCommand(std::vector<std::string> words, const BackupOptions& options) {
  const backup::ArchiveLocation& typed = options.location;
  if (!typed.key_file.empty()) words.insert(words.end(), {"--key-file", typed.key_file});
  if (!typed.endpoint.empty()) words.insert(words.end(), {"--endpoint", typed.endpoint});
  if (!typed.region.empty()) words.insert(words.end(), {"--region", typed.region});
  if (typed.instance_role) words.emplace_back("--instance-role");
  return process::Command(words);
}

std::string SameCommandWith(const Session& session, const std::vector<std::string>& more,
                            const std::string& replaced, const std::string& by) {
  std::vector<std::string> words = session.argv;
  if (const auto word = std::ranges::find(words, replaced); word != words.end()) *word = by;
  words.insert(words.end(), more.begin(), more.end());
  return process::Command(words);
}

std::string SeriesText(const backup::Series& series) {
  return absl::StrCat("series ", series.id, " of ", series.volume);
}

std::string OriginText(const ListedSeries& one) {
  if (!one.info.has_value()) return "";
  const std::string& source = one.info->restored_from.series;
  return absl::StrCat("cluster ", absl::Hex(one.info->cluster.value(), absl::kZeroPad16),
                      source.empty() ? "" : ", restored from series " + source);
}

std::string StateText(Lsn lsn, CommitTime time) {
  if (time == CommitTime()) return "LSN 0, before the first commit";
  return absl::StrCat(compute::TimeText(time.value()), " (LSN ", Thousands(lsn.value()), ")");
}

}  // namespace hexad::cli
