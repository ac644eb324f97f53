// hexad backup verify.
#include "replication/backup/verify.h"

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "replication/backup/scratch_file.h"

namespace hexad::cli {
namespace {

// /tmp is often in memory.
std::string ScratchDirectoryOf(const BackupOptions& options) {
  if (!options.scratch_dir.empty()) return options.scratch_dir;
  const char* variable = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  return variable != nullptr && *variable != '\0' ? variable : "/var/tmp";
}

absl::StatusOr<backup::Verified> VerifySeries(const Session& session, const OpenedArchive& archive,
                                              const ListedSeries& one,
                                              const BackupOptions& options) {
  const auto scratch = backup::CreateScratchFile(ScratchDirectoryOf(options));
  if (!scratch.ok()) {
    return process::Failed(
        scratch.status().code(),
        {"cannot create a temporary file", std::string(scratch.status().message()),
         "choose another directory with --scratch-dir"});
  }
  Progress progress("verifying " + one.series.volume, "objects", session.progress);
  const uint64_t total = one.catalog.images().size() + one.catalog.log().size();
  auto verified =
      backup::Verify(archive.Reader(one),
                     options.quick ? backup::VerifyDepth::kListing : backup::VerifyDepth::kAll,
                     **scratch, [&](const backup::Verified& done) {
                       progress.SetShare(std::min(done.images + done.log_objects + 1, total), total,
                                         done.chunks + done.log_objects);
                     });
  if (absl::IsResourceExhausted(verified.status())) {
    return process::Failed(
        verified.status().code(),
        {"cannot verify " + SeriesText(one.series), std::string(verified.status().message()),
         "choose another directory with --scratch-dir, or pass --quick"});
  }
  if (!verified.ok())
    return ArchiveError("cannot verify " + SeriesText(one.series), verified.status());
  if (verified->problems.empty() && one.catalog.Ranges().empty()) {
    verified->problems.emplace_back("nothing can be restored: it has no complete image");
  }
  return verified;
}

std::string VerifiedText(const backup::Verified& verified, bool quick) {
  if (!verified.problems.empty()) return Count(verified.problems.size(), "problem");
  if (quick) return "no object is missing; only indexes were read";
  return absl::StrCat("intact. Read ", Count(verified.images, "image"), " and ",
                      Count(verified.log_objects, "log object"), "; compared ",
                      Count(verified.compared_images, "image"), " with the replayed log");
}

}  // namespace

absl::Status RunBackupVerify(const Session& session, const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto archive, ReadArchive(session, options, Listed::kFully));
  const std::string& url = archive.location.url;
  if (archive.series.empty()) {
    return process::Failed(absl::StatusCode::kNotFound, {url + " holds no backup", "", ""});
  }
  auto results = nlohmann::ordered_json::array();
  size_t problems = 0;
  for (const ListedSeries& one : archive.series) {
    ASSIGN_OR_RETURN(const auto verified, VerifySeries(session, archive, one, options));
    session.Say(absl::StrCat(SeriesText(one.series), ": ", VerifiedText(verified, options.quick)));
    for (const std::string& problem : verified.problems) session.Say("  " + problem);
    problems += verified.problems.size();
    results.push_back({{"volume", one.series.volume},
                       {"id", one.series.id},
                       {"problems", verified.problems},
                       {"images", verified.images},
                       {"compared_images", verified.compared_images},
                       {"chunks", verified.chunks},
                       {"log_objects", verified.log_objects}});
  }
  if (session.json) session.Print({{"url", url}, {"series", std::move(results)}});
  if (problems == 0) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat(url, " has ", Count(problems, "problem")), "some states may not restore",
       absl::StrCat("if the volume still exists, begin a new series: ",
                    process::Command({"backup", "stop", "VOLUME"}), "; ",
                    ArchiveCommand({"backup", "start", "VOLUME", url}, options))});
}

}  // namespace hexad::cli
