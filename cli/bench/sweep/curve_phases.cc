// The phases that give the sweep's curves: over time, over the offered load, and over the log's
// length. All count a commit when it is durable.
#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <utility>

#include "cli/bench/sweep/phases.h"
#include "cli/demo/load_process.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::sweep {
namespace {

// Shares are of a cell's time.
constexpr double kStageShare = 0.75;
constexpr double kSampleShare = 0.1;
constexpr Duration kShortestSample = Duration::Millis(50);
constexpr std::array kTimelineFaults = {Fault::kSlowNode, Fault::kDeadNode, Fault::kDeadZone,
                                        Fault::kRefill};

constexpr double kRateShare = 0.5;
constexpr std::array<uint64_t, 12> kRates = {200,    500,    1'000,   2'000,   5'000,   10'000,
                                             20'000, 50'000, 100'000, 200'000, 500'000, 1'000'000};

constexpr std::array kLogShares = {0.0, 0.6, 2.5};
constexpr uint32_t kMostRecoveryRounds = 2;

class Stopwatch {
 public:
  Duration Read() const {
    return Duration::Nanos(
        std::chrono::nanoseconds(std::chrono::steady_clock::now() - start_).count());
  }

 private:
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

absl::Status LetAStagePass(const Rig& rig) {
  const Duration stage = rig.options.Share(kStageShare);
  const Stopwatch watch;
  return process::WaitUntil({"a stage to pass", process::Millis(kUntilStopped.millis()), "",
                             rig.launcher.options().interrupted},
                            [&]() -> absl::StatusOr<bool> { return watch.Read() >= stage; });
}

// A mark lasts until all six nodes keep up again: two faults at once could cost the quorum.
absl::Status InjectInTurn(const Rig& rig, const Stopwatch& watch) {
  std::vector<Timeline::Mark>& marks = rig.result.timeline.marks;
  for (const Fault fault : kTimelineFaults) {
    absl::Status done = LetAStagePass(rig);
    const Duration from = watch.Read();
    if (done.ok()) done = rig.faults.Begin(fault);
    if (done.ok() && fault != Fault::kRefill) done = LetAStagePass(rig);
    if (done.ok()) done = rig.faults.End(fault);
    if (done.ok()) done = rig.writer.AwaitAllNodesBesideALoad();
    if (!done.ok()) return done;
    marks.push_back({fault, from, watch.Read()});
    rig.progress(marks.size(), kTimelineFaults.size());
  }
  return LetAStagePass(rig);
}

// Returns the commits that the writer had reported when it was killed.
absl::StatusOr<uint64_t> WriteAndCrash(launcher::Launcher& launcher, Duration duration) {
  ASSIGN_OR_RETURN(auto load,
                   cli::LoadProcess::Start(launcher, launcher.dir().folder() + "/logs/bench.acks"));
  const auto window = load.Watch(static_cast<uint64_t>(std::max<int64_t>(duration.millis(), 1)));
  absl::Status killed = load.Kill();
  if (!window.ok()) return window.status();
  if (!killed.ok()) return killed;
  return window->acked_in_all;
}

}  // namespace

absl::Status MeasureTimeline(const Rig& rig) {
  RETURN_IF_ERROR(rig.writer.AwaitAllNodes());
  const Stopwatch watch;
  std::atomic<bool> stop = false;
  std::vector<Timeline::Sample> samples;
  workload::WriteOptions load = rig.writer.Load(kFaultDepth, kUntilStopped);
  load.interrupted = [&stop] { return stop.load(); };
  load.progress_every = std::max(rig.options.Share(kSampleShare), kShortestSample);
  load.progress = [&](const workload::WriteProgress& now) {
    const Duration to = watch.Read();
    samples.push_back(
        {to - now.interval, to, now.interval_acked, now.interval_commit_us.Percentile(kP99)});
  };
  auto run = std::async(std::launch::async, [&] { return rig.writer.Run(load).status(); });
  absl::Status injected = InjectInTurn(rig, watch);
  stop = true;
  const absl::Status written = run.get();
  rig.result.timeline.samples = std::move(samples);
  if (!injected.ok()) return injected;
  return written.ok() ? rig.writer.AwaitAllNodes() : written;
}

absl::Status MeasureOfferedLoad(const Rig& rig) {
  for (const uint64_t rate : kRates) {
    workload::WriteOptions load = rig.writer.Load(kOpenLoopDepth, rig.options.Share(kRateShare));
    load.rate = rate;
    ASSIGN_OR_RETURN(const auto slice, rig.writer.Measure(load));
    const workload::WriteResult& run = slice.run;
    rig.result.load.push_back({run.offered.value_or(workload::OfferedLoad()),
                               run.commit_us.Percentile(kP50), run.commit_us.Percentile(kP99)});
    rig.progress(rig.result.load.size(), kRates.size());
    if (!rig.result.load.back().offered.held) break;
  }
  return absl::OkStatus();
}

absl::Status MeasureRecovery(const Rig& rig) {
  const uint32_t rounds = std::min(rig.options.rounds, kMostRecoveryRounds);
  for (uint32_t round = 0; round < rounds; ++round) {
    for (const double share : kLogShares) {
      rig.writer.Close();
      ASSIGN_OR_RETURN(const auto commits, WriteAndCrash(rig.launcher, rig.options.Share(share)));
      ASSIGN_OR_RETURN(const auto opening, rig.writer.Open());
      rig.result.recoveries.push_back({commits, opening});
      rig.progress(rig.result.recoveries.size(), rounds * kLogShares.size());
    }
  }
  std::ranges::sort(rig.result.recoveries, {}, &Recovery::commits);
  return absl::OkStatus();
}

}  // namespace hexad::sweep
