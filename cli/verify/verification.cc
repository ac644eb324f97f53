#include "cli/verify/verification.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/verify/pinned_volume.h"
#include "cli/verify/undone.h"
#include "launcher/look.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

// How far the volume was ever written, as a read quorum of its segments knows it; and at least as
// far as the ack log. UNAVAILABLE if too few answer to tell: nothing must pass for compared then.
absl::StatusOr<uint64_t> PagesToCompare(const control::ClusterStatus& cluster,
                                        const std::string& volume, const workload::AckCheck* acks) {
  if (absl::Status known = control::CheckVolumesKnown(cluster); !known.ok()) return known;
  const auto found = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (found == cluster.volumes.end()) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("there is no volume ", volume, " any more"), "",
                            process::Command({"volume", "list"})});
  }
  if (absl::Status heard = control::CheckSegmentsHeard(cluster, *found); !heard.ok()) return heard;
  uint64_t pages = found->pages_seen;
  if (acks == nullptr) return pages;
  for (const PageNo page : acks->PagesNeeded()) {
    pages = std::max<uint64_t>(pages, uint64_t{page.value()} + 1);
  }
  return pages;
}

// A log without an MTR proves nothing.
absl::StatusOr<workload::AckCheck> LoadAcks(const std::string& file) {
  const std::string next =
      absl::StrCat("write one: ", process::Command({"bench", "write", "--ack-log", "FILE"}));
  workload::AckCheck acks;
  if (const absl::Status loaded = acks.LoadAckLog(file); !loaded.ok()) {
    return process::Failed(loaded.code(),
                           {"cannot use the ack log", std::string(loaded.message()), next});
  }
  if (!acks.empty()) return acks;
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {absl::StrCat("the ack log ", file, " proves nothing"),
                          "it holds no acknowledged MTR", next});
}

// Nobody looks for what a backtrack undid. The rest is durable, also if its writer ended before it
// could tell the segments. A tail that recovery lost is not on the history, so it is no read point.
void SettleAcks(PinnedVolume& pinned, workload::AckCheck& acks) {
  const compute::VolumeStatus status = pinned.volume->Status();
  Lsn highest = acks.HighestAcked();
  if (status.history) {
    acks.SetAside([&status](const workload::AckLine& line) {
      return IsUndone(*status.history, line.lsn, line.claimant, status.manifest.retained_from);
    });
    highest = status.history->path.NewestAtOrBelow(acks.HighestAcked());
  }
  pinned.read_point.lsn = std::max(pinned.read_point.lsn, highest);
}

// A manifest only says where to ask first.
void TellMembers(const control::ClusterStatus& cluster, SegmentReader& reader) {
  for (const control::VolumePicture& volume : cluster.volumes) {
    for (const control::PgPicture& pg : volume.pgs) reader.Learn(pg.membership);
  }
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp) reader.NoteDown(node.id);
  }
}

control::ScrubPicture ScrubOf(const control::ClusterStatus& cluster) {
  control::ScrubPicture all;
  bool first = true;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp) continue;
    const control::ScrubPicture& scrub = node.scrub;
    all.rounds = first ? scrub.rounds : std::min(all.rounds, scrub.rounds);
    all.pages += scrub.pages;
    all.damaged += scrub.damaged;
    all.different += scrub.different;
    all.repaired += scrub.repaired;
    all.unrepaired += scrub.unrepaired;
    first = false;
  }
  return all;
}

absl::Status Unproven(const Verification& verification) {
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("volume ", verification.volume, ": cannot prove ",
                    Count(verification.acks->unproven, "acknowledged MTR")),
       "they were overwritten, and nothing shows that they were present until then: an older "
       "release wrote the log, another program wrote to these pages, or an earlier MTR of the "
       "run is missing",
       absl::StrCat("write a new log and verify that: ",
                    process::Command({"bench", "write", "--volume", verification.volume,
                                      "--ack-log", "FILE"}))});
}

absl::StatusOr<Verification> VerifyOnce(launcher::Launcher& launcher, const VerifyRequest& request,
                                        const VerifyHow& how) {
  const auto begin = std::chrono::steady_clock::now();
  std::optional<workload::AckCheck> acks;
  if (!request.ack_log.empty()) {
    auto loaded = LoadAcks(request.ack_log);
    if (!loaded.ok()) return loaded.status();
    acks = *std::move(loaded);
  }
  auto pinned = PinVolume(launcher, request.volume);
  if (!pinned.ok()) return pinned.status();
  if (acks) SettleAcks(*pinned, *acks);

  Progress progress("comparing six segments", "pages", how.progress);
  CompareHooks hooks;
  hooks.interrupted = how.interrupted;
  hooks.progress = [&](uint64_t done, uint64_t of) { progress.Set(done, of); };
  if (acks) hooks.seen = [&](PageNo page, std::string_view bytes) { acks->Show(page, bytes); };
  SegmentReader reader(launcher.cluster(), pinned->cluster->id(), pinned->read_point);
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  const auto pages = PagesToCompare(cluster, request.volume, acks ? &*acks : nullptr);
  if (!pages.ok()) return pages.status();
  TellMembers(cluster, reader);
  auto comparison = CompareSegments(reader, *pages, hooks);
  if (!comparison.ok()) return comparison.status();

  Verification verification;
  verification.volume = request.volume;
  verification.scrub = ScrubOf(cluster);
  verification.epoch = pinned->read_point.epoch.number;
  verification.read_point = pinned->read_point.lsn;
  verification.comparison = *std::move(comparison);
  if (acks) verification.acks = acks->Finish();
  verification.seconds =
      std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  return verification;
}

}  // namespace

absl::StatusOr<Verification> Verify(launcher::Launcher& launcher, const VerifyRequest& request,
                                    const VerifyHow& how) {
  auto first = VerifyOnce(launcher, request, how);
  if (!first.ok() || VerdictOf(*first).ok()) return first;
  // A writer that opens the volume meanwhile fences the reads.
  const auto now = PinVolume(launcher, request.volume);
  if (!now.ok() || now->read_point.epoch.number == first->epoch) return first;
  return VerifyOnce(launcher, request, how);
}

absl::Status VerdictOf(const Verification& verification) {
  std::vector<std::string> why;
  for (const PageDifference& difference : verification.comparison.differences) {
    why.push_back(absl::StrCat("page ", difference.page.value(), ": ", difference.what));
  }
  if (verification.acks) {
    for (const std::string& example : verification.acks->examples) why.push_back(example);
  }
  std::string what;
  if (verification.comparison.different_pages != 0) {
    what = absl::StrCat(Count(verification.comparison.different_pages, "page"),
                        " could not be shown to be equal on all segments");
  }
  if (verification.acks && verification.acks->lost_data()) {
    absl::StrAppend(&what, what.empty() ? "" : "; ",
                    Count(verification.acks->missing, "acknowledged MTR"), " missing, ",
                    verification.acks->partial_mtrs, " partly there");
  }
  if (what.empty() && verification.acks && !verification.acks->ok()) return Unproven(verification);
  const std::set<std::string>& left_out = verification.comparison.left_out;
  if (what.empty() && left_out.empty()) return absl::OkStatus();
  if (what.empty()) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat("volume ", verification.volume, ": ", absl::StrJoin(left_out, ", "),
                      " could not be compared"),
         "no response to page reads; the other segments are equal", process::Command({"doctor"})});
  }
  if (!left_out.empty()) why.push_back(absl::StrJoin(left_out, ", ") + " does not answer");
  std::string first_lines;
  for (const std::string& line : why) {
    absl::StrAppend(&first_lines, first_lines.empty() ? "" : "\n        ", line);
  }
  return process::Failed(absl::StatusCode::kDataLoss,
                         {absl::StrCat("volume ", verification.volume, ": ", what), first_lines,
                          process::Command({"doctor"})});
}

void PrintVerification(const Verification& verification, std::ostream& out) {
  const Comparison& comparison = verification.comparison;
  if (comparison.pages + comparison.different_pages == 0) {
    out << "volume " << verification.volume << ": nothing was ever written to it\n";
    return;
  }
  out << "volume " << verification.volume << " at LSN "
      << Thousands(verification.read_point.value()) << ", epoch " << verification.epoch << ": "
      << Thousands(comparison.pages) << " of "
      << Thousands(comparison.pages + comparison.different_pages) << " pages equal on all "
      << comparison.segments << " segments "
      << (comparison.left_out.empty()
              ? ""
              : absl::StrCat("but those of ", absl::StrJoin(comparison.left_out, ", "), " "))
      << "(" << Thousands(comparison.pages_written) << " written)";
  if (verification.acks) {
    const workload::AckVerdict& acks = *verification.acks;
    out << "\n"
        << Thousands(acks.present) << " of " << Thousands(acks.acked)
        << " acknowledged MTRs present, "
        << (acks.undone == 0 ? "" : Thousands(acks.undone) + " undone by a backtrack, ")
        << (acks.unproven == 0 ? "" : Thousands(acks.unproven) + " unproven, ")
        << Thousands(acks.missing) << " missing, " << acks.partial_mtrs << " partly there";
  }
  out << "   (" << Seconds(verification.seconds) << ")\n";
  if (!comparison.in_repair.empty()) {
    out << "not compared, because a repair is rebuilding or replacing them: "
        << absl::StrJoin(comparison.in_repair, ", ") << "\n";
  }
  const control::ScrubPicture& scrub = verification.scrub;
  out << "scrub since the nodes started: " << Count(scrub.rounds, "round") << ", "
      << Thousands(scrub.pages) << " pages checked, " << scrub.damaged << " damaged, "
      << scrub.different << " different, " << scrub.repaired << " repaired, " << scrub.unrepaired
      << " not yet repaired\n";
}

nlohmann::ordered_json VerificationJson(const Verification& verification) {
  const Comparison& comparison = verification.comparison;
  nlohmann::ordered_json differences = nlohmann::ordered_json::array();
  for (const PageDifference& difference : comparison.differences) {
    differences.push_back({{"page", difference.page.value()}, {"what", difference.what}});
  }
  nlohmann::ordered_json json = {{"volume", verification.volume},
                                 {"epoch", verification.epoch},
                                 {"read_point", verification.read_point.value()},
                                 {"segments", comparison.segments},
                                 {"pages_equal", comparison.pages},
                                 {"pages_written", comparison.pages_written},
                                 {"pages_different", comparison.different_pages},
                                 {"differences", differences},
                                 {"left_out", comparison.left_out},
                                 {"in_repair", comparison.in_repair},
                                 {"scrub",
                                  {{"rounds", verification.scrub.rounds},
                                   {"pages", verification.scrub.pages},
                                   {"damaged", verification.scrub.damaged},
                                   {"different", verification.scrub.different},
                                   {"repaired", verification.scrub.repaired},
                                   {"unrepaired", verification.scrub.unrepaired}}},
                                 {"took_ms", static_cast<int64_t>(verification.seconds * 1000)},
                                 {"ok", VerdictOf(verification).ok()}};
  if (verification.acks) {
    const workload::AckVerdict& acks = *verification.acks;
    json["acked"] = acks.acked;
    json["present"] = acks.present;
    json["undone"] = acks.undone;
    json["missing"] = acks.missing;
    json["unproven"] = acks.unproven;
    json["partial_mtrs"] = acks.partial_mtrs;
  }
  return json;
}

}  // namespace hexad::cli
