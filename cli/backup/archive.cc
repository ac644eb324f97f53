#include "cli/backup/archive.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "compute/place_text.h"
#include "control/base/explain.h"
#include "launcher/plan_cluster.h"

namespace hexad::cli {
namespace {

absl::StatusOr<NamedArchive> FindArchiveOfVolume(const Session& session,
                                                 const backup::ArchiveLocation& typed) {
  const auto running = FindRunningBackup(session, typed.url);
  if (!running.ok()) return running.status();
  const control::BackupSpec& spec = *running->job.backup();
  NamedArchive archive{spec.location, backup::Series{typed.url, spec.series}, spec.keep};
  if (!typed.key_file.empty()) archive.location.key_file = typed.key_file;
  if (!typed.endpoint.empty()) archive.location.endpoint = typed.endpoint;
  if (!typed.region.empty()) archive.location.region = typed.region;
  return archive;
}

absl::StatusOr<std::vector<backup::Series>> SelectSeries(const OpenedArchive& archive,
                                                         const BackupOptions& options) {
  const std::string& url = archive.location.url;
  const std::string& volume =
      options.volume.empty() && archive.running ? archive.running->volume : options.volume;
  auto series = backup::ListSeries(*archive.store, volume);
  if (!series.ok()) return ArchiveError("cannot list " + url, series.status());
  if (options.series.empty() && options.volume.empty()) return series;
  std::erase_if(*series, [&](const backup::Series& one) {
    return !options.series.empty() && one.id != options.series;
  });
  if (!series->empty()) return series;
  return control::Failed(
      absl::StatusCode::kNotFound,
      {absl::StrCat(url, " has no ", options.series.empty() ? "backup" : "series " + options.series,
                    volume.empty() ? "" : " of volume " + volume),
       "", ArchiveCommand({"backup", "list", options.location.url}, options)});
}

}  // namespace

absl::StatusOr<NamedArchive> FindArchive(const Session& session, const BackupOptions& options) {
  const std::string& word = options.location.url;
  if (launcher::CheckVolumeName(word).ok()) {
    auto archive = FindArchiveOfVolume(session, options.location);
    if (archive.ok()) return archive;
    if (std::error_code error; !std::filesystem::is_directory(word, error)) {
      const control::Story story = control::StoryOf(archive.status());
      return control::Failed(
          archive.status().code(),
          {absl::StrCat("cannot find the archive of ", word), story.what,
           "name the archive instead: " + SameCommandWith(session, {}, word, "URL")});
    }
  }
  return ResolveArchive(options.location);
}

absl::StatusOr<NamedArchive> ResolveArchive(const backup::ArchiveLocation& typed) {
  auto location = backup::ResolveLocation(typed);
  if (!location.ok()) return ArchiveError("cannot use this archive", location.status());
  return NamedArchive{*std::move(location)};
}

absl::StatusOr<OpenedArchive> ReadArchive(const NamedArchive& named, const BackupOptions& options) {
  if (!options.volume.empty()) {
    if (absl::Status valid = launcher::CheckVolumeName(options.volume); !valid.ok()) return valid;
  }
  auto store = backup::OpenArchive(named.location);
  if (!store.ok()) return ArchiveError("cannot open " + named.location.url, store.status());
  OpenedArchive archive{named, *std::move(store), {}};
  const auto selected = SelectSeries(archive, options);
  if (!selected.ok()) return selected.status();
  for (const backup::Series& series : *selected) {
    auto catalog = backup::SeriesReader(*archive.store, series).ReadCatalog();
    if (!catalog.ok()) return ArchiveError("cannot list " + SeriesText(series), catalog.status());
    archive.series.push_back({series, *std::move(catalog)});
  }
  return archive;
}

absl::StatusOr<OpenedArchive> ReadArchive(const Session& session, const BackupOptions& options) {
  const auto named = FindArchive(session, options);
  return named.ok() ? ReadArchive(*named, options) : named.status();
}

absl::Status ArchiveError(const std::string& what, const absl::Status& cause) {
  control::Story story{what, std::string(cause.message()), ""};
  if (absl::IsInvalidArgument(cause)) return control::WrongUsage(story);
  if (absl::IsUnavailable(cause)) story.next = "check that the store is up, and repeat the command";
  if (absl::IsUnauthenticated(cause)) story.next = "pass this archive's key with --key-file";
  return control::Failed(cause.code(), story);
}

std::string ArchiveCommand(std::vector<std::string> words, const BackupOptions& options) {
  const backup::ArchiveLocation& typed = options.location;
  if (!typed.key_file.empty()) words.insert(words.end(), {"--key-file", typed.key_file});
  if (!typed.endpoint.empty()) words.insert(words.end(), {"--endpoint", typed.endpoint});
  if (!typed.region.empty()) words.insert(words.end(), {"--region", typed.region});
  return control::Command(words);
}

std::string SameCommandWith(const Session& session, const std::vector<std::string>& more,
                            const std::string& replaced, const std::string& by) {
  std::vector<std::string> words = session.argv;
  if (const auto word = std::ranges::find(words, replaced); word != words.end()) *word = by;
  words.insert(words.end(), more.begin(), more.end());
  return control::Command(words);
}

std::string SeriesText(const backup::Series& series) {
  return absl::StrCat("series ", series.id, " of ", series.volume);
}

std::string StateText(Lsn lsn, CommitTime time) {
  if (time == CommitTime()) return "LSN 0, before the first commit";
  return absl::StrCat(compute::TimeText(time.value()), " (LSN ", Thousands(lsn.value()), ")");
}

}  // namespace hexad::cli
