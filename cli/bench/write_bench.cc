#include "cli/bench/write_bench.h"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "bench/workload/through_errors.h"
#include "cli/bench/bench_volume.h"
#include "cli/bench/floor_rounds.h"
#include "cli/bench/load_report.h"
#include "cli/bench/load_trace.h"
#include "cli/bench/report_page.h"
#include "cli/bench/timeline_report.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr Duration kTraceEvery = Duration::Millis(250);
constexpr uint32_t kWriteQuorum = 4;  // of a volume that the bench creates

// A run that ended early says so in the user's words: READ_ONLY, COMMIT_UNKNOWN, FENCED, RETRY.
absl::Status EndedEarly(const absl::Status& ended) {
  if (ended.ok()) return ended;
  return process::Failed(ended.code(), {absl::StrCat("the run ended early: ", ended.message()), "",
                                        process::Command({"status"})});
}

RunPage PageOf(const workload::WriteResult& result, const workload::Timeline& timeline) {
  constexpr uint64_t kP50 = 5'000;
  RunPage page{
      .title = "Hexad bench write",
      .verdict = result.ended.ok()
                     ? absl::StrCat(Thousands(result.acked), " MTRs acknowledged, ",
                                    result.failed + result.unknown == 0
                                        ? "none refused and none unknown"
                                        : absl::StrCat(Thousands(result.failed), " refused and ",
                                                       Thousands(result.unknown), " unknown"),
                                    "; ", OutagesText(timeline.outages()))
                     : std::string(result.ended.message()),
      .good = result.ended.ok() && result.failed + result.unknown == 0,
      .seconds = static_cast<double>(result.elapsed.millis()) / 1'000,
      .unit = "MTRs"};
  DrawTimeline(timeline, page);
  for (const std::string& warning : WarningsOf(result)) {
    absl::StrAppend(&page.verdict, "; ", warning);
    page.good = false;
  }
  if (result.acked > 0) page.figures = MediansOf(page);
  if (result.count_at != result.write_quorum) {
    page.figures.emplace_back(absl::StrCat("ack ", result.count_at),
                              result.unsafe() ? "counts a commit: unsafe" : "counts a commit");
  }
  for (size_t i = 0; i < result.ack_us.size(); ++i) {
    if (result.ack_us[i].count() == 0) continue;
    page.figures.emplace_back(Micros(result.ack_us[i].Percentile(kP50)),
                              absl::StrCat("ack ", i + 1, " of ", result.ack_us.size()));
  }
  for (const auto& [node, count] : result.fourth_ack) {
    page.figures.emplace_back(Thousands(count), absl::StrCat("times ", node, " was the fourth"));
  }
  return page;
}

absl::StatusOr<workload::WriteResult> Write(compute::Volume& volume,
                                            const workload::WriteOptions& write, bool keep_going) {
  auto result = keep_going ? workload::WriteThroughErrors(volume, write)
                           : workload::RunWriteWorkload(volume, write);
  if (!absl::IsInvalidArgument(result.status())) return result;
  return process::WrongUsage(
      {std::string(result.status().message()), "", process::Command({"bench", "write", "--help"})});
}

void PrintWriteResult(const Session& session, const workload::WriteResult& result,
                      const workload::Timeline& timeline) {
  if (session.json) {
    auto json = nlohmann::ordered_json::parse(workload::FormatJson(result));
    json.update(TimelineJson(timeline));
    return session.Print(json);
  }
  PrintLoadReport(result, session.colour, std::cout);
  constexpr size_t kListed = 10;
  const auto outages = timeline.outages();
  if (!outages.empty()) std::cout << OutagesText(outages) << "\n";
  for (size_t i = 0; i < outages.size() && i < kListed; ++i) {
    const workload::Timeline::Outage& outage = outages[i];
    std::cout << "  no commit from " << Seconds(outage.from_s) << " to " << Seconds(outage.to_s)
              << (outage.error.empty() ? "" : ": ") << outage.error << "\n";
  }
}

absl::Status Measure(const Session& session, const launcher::ClusterDir& dir,
                     compute::Volume& volume, workload::WriteOptions write,
                     const WriteBenchOptions& options) {
  LoadTraceWriter trace(dir.folder() + "/logs/bench.trace");
  write.progress_every = kTraceEvery;
  write.progress = [&trace](const workload::WriteProgress& now) { trace.Add(now); };
  const double planned_gap_s = write.rate == 0 ? 0 : 1 / static_cast<double>(write.rate);
  const int64_t start_ms = absl::ToUnixMillis(absl::Now());
  write.timeline = std::make_shared<workload::Timeline>(
      workload::Timeline::Options{.expected_s = options.seconds, .outage_s = 1 + planned_gap_s});
  std::optional<LinePerSecond> lines;
  if (options.progress || session.progress) lines.emplace(write.timeline, "MTRs");
  const auto result = Write(volume, write, options.keep_going);
  lines.reset();
  if (!result.ok()) return result.status();
  if (!result->ended.ok()) write.timeline->AddError(std::string(result->ended.message()));
  write.timeline->Stop();
  PrintWriteResult(session, *result, *write.timeline);
  RunPage page = PageOf(*result, *write.timeline);
  DrawFaults(launcher::NewestOfEach(launcher::ReadFaults(dir.fault_journal()).entries),
             dir.record(), start_ms, page);
  const absl::Status written = WriteReportPage(session, std::move(page), options.html);
  std::cout.flush();  // an interrupted command may end before it has closed the volume
  if (Interrupted()) return absl::CancelledError("interrupted: the figures are those until then");
  return result->ended.ok() ? written : EndedEarly(result->ended);
}

// Before the volume is opened, which fences its writer.
absl::Status CheckAckLogIsAPromise(const workload::WriteOptions& write) {
  if (write.ack_log.empty() || write.count_at == 0 || write.count_at >= kWriteQuorum) {
    return absl::OkStatus();
  }
  return process::WrongUsage(
      {absl::StrCat("--count-at ", write.count_at, " is unsafe, and cannot go with --ack-log"),
       absl::StrCat("an ack log lists promises, and a commit is durable only at ack ",
                    kWriteQuorum),
       absl::StrCat("leave out --ack-log, or count at ", kWriteQuorum, " or more")});
}

}  // namespace

absl::Status RunWriteBench(const Session& session, const WriteBenchOptions& options) {
  RETURN_IF_ERROR(CheckAckLogIsAPromise(options.write));
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.volume));
  ASSIGN_OR_RETURN(auto launcher, session.OpenCluster());
  compute::OpenOptions open;
  open.writer.pace_at_ack = options.write.count_at;
  ASSIGN_OR_RETURN(auto bench, BenchVolume::Open(launcher, options.volume, options.force, open));
  session.Say(absl::StrCat("volume ", options.volume, " open for writing after ",
                           Micros(static_cast<uint64_t>(bench->opening().micros())), ", epoch ",
                           bench->volume().Status().epoch.number, ", VDL ",
                           Thousands(bench->volume().vdl().value())));
  workload::WriteOptions write = options.write;
  write.interrupted = Interrupted;
  if (options.warmup_seconds > 0) {
    session.Say("warming up for " + Seconds(options.warmup_seconds));
    write.duration = workload::FromSeconds(options.warmup_seconds);
    const auto warm = Write(bench->volume(), write, options.keep_going);
    if (!warm.ok() || !warm->ended.ok()) return warm.ok() ? EndedEarly(warm->ended) : warm.status();
  }
  write.duration = workload::FromSeconds(options.seconds);
  if (options.with_floor) {
    return RunWithFloor(session, launcher.dir().floor_folder(), bench->volume(), write);
  }
  return Measure(session, launcher.dir(), bench->volume(), write, options);
}

}  // namespace hexad::cli
