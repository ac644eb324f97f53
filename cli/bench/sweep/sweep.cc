#include "cli/bench/sweep/sweep.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <system_error>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/bench/run_page.h"
#include "cli/bench/sweep/own_cluster.h"
#include "cli/bench/sweep/phases.h"
#include "cli/bench/sweep/sweep_report.h"
#include "cli/progress.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::sweep {
namespace {

struct Phase {
  const char* name;
  absl::Status (*measure)(const Rig&);
  uint64_t per_mille;  // of the sweep's time, roughly
};

// Light loads come first: the nodes build pages from a heavy one for a long time.
constexpr std::array<Phase, 8> kPhases = {
    {{"round trips", [](const Rig& rig) { return MeasureLatency(rig, false); }, 90},
     {"faults", MeasureFaultRounds, 420},
     {"the timeline", MeasureTimeline, 70},
     {"deep queues", MeasureDeepRounds, 70},
     {"offered load", MeasureOfferedLoad, 50},
     {"a refill", MeasureRefill, 100},
     {"recovery", MeasureRecovery, 100},
     {"a noisy neighbour", [](const Rig& rig) { return MeasureLatency(rig, true); }, 100}}};

// The advice of the cause names a cluster that is about to be removed.
absl::Status BrokeOff(const std::string& when, const absl::Status& cause) {
  if (absl::IsCancelled(cause)) return cause;
  const process::Problem story = process::ProblemOf(cause);
  return process::Failed(cause.code(),
                         {"the sweep broke off " + when,
                          absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why),
                          "run it again on an idle machine, with 6 GB free in $TMPDIR or /tmp"});
}

absl::Status MeasureAll(const cli::Session& session, OwnCluster& cluster, SweepResult& result) {
  if (absl::Status up = cluster.Start(session.LauncherOptions()); !up.ok()) {
    return BrokeOff("while its cluster started", up);
  }
  launcher::Launcher& launcher = cluster.launcher();
  FaultInjector faults(launcher, result.options);
  if (absl::Status set = faults.SetDistance(result.options.distance); !set.ok()) {
    return BrokeOff("while it delayed links and disks", set);
  }
  SweepWriter writer(launcher);
  Rig rig{result.options, launcher, faults, writer, result};
  cli::Progress progress("sweeping", "commits", session.progress);
  uint64_t passed = 0;
  for (const Phase& phase : kPhases) {
    rig.progress = [&](size_t done, size_t of) {
      progress.SetShare(passed + phase.per_mille * done / of, 1'000, writer.commits());
    };
    if (absl::Status measured = phase.measure(rig); !measured.ok()) {
      return BrokeOff(absl::StrCat("while it measured ", phase.name), measured);
    }
    passed += phase.per_mille;
  }
  for (const launcher::NodeRecord& node : launcher.record().nodes) result.zones[node.id] = node.az;
  result.writer_zone = faults.writer_zone();
  for (const auto& [key, cell] : result.cells)
    result.faults[key.fault] = faults.Describe(key.fault);
  return absl::OkStatus();
}

SweepResult EmptyResult(const cli::Session& session, const SweepOptions& options) {
  SweepResult result;
  result.options = options;
  result.command = "hexad";
  for (const std::string& word : session.argv) {
    absl::StrAppend(&result.command, " ", process::Quoted(word));
  }
  result.began = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone());
  result.cores = std::thread::hardware_concurrency();
  return result;
}

absl::Status CannotWriteReport(const std::string& file, const std::string& why) {
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {"the report cannot be written to " + file, why, "choose another file: --html FILE"});
}

// Before minutes are spent on it.
absl::Status CheckReportCanBeWritten(const std::string& file) {
  if (file.empty()) return absl::OkStatus();
  const std::filesystem::path path = std::filesystem::absolute(file);
  std::error_code absent;
  if (std::filesystem::is_directory(path, absent)) return CannotWriteReport(file, "it is a folder");
  if (access(path.parent_path().c_str(), W_OK) == 0) return absl::OkStatus();
  return CannotWriteReport(file, std::generic_category().message(errno));
}

absl::Status Publish(const cli::Session& session, const SweepResult& result,
                     const std::string& html) {
  if (session.json) {
    session.Print(SweepJson(result));
  } else {
    PrintSweep(result, session.colour, std::cout);
  }
  if (html.empty()) return absl::OkStatus();
  const absl::Status written = cli::WriteReportFile(html, SweepPage(result));
  if (!written.ok()) return CannotWriteReport(html, std::string(written.message()));
  session.Say("report: " + html);
  return absl::OkStatus();
}

}  // namespace

absl::Status RunSweep(const cli::Session& session, const SweepOptions& options,
                      const std::string& html) {
  RETURN_IF_ERROR(CheckReportCanBeWritten(html));
  const auto begin = std::chrono::steady_clock::now();
  ASSIGN_OR_RETURN(const auto made, OwnCluster::Make());
  OwnCluster& cluster = *made;
  if (session.progress) std::cerr << "the sweep's own cluster is in " << cluster.folder() << "\n";
  SweepResult result = EmptyResult(session, options);
  result.in_memory = cluster.InMemory();
  absl::Status done = MeasureAll(session, cluster, result);
  const absl::Status removed = cluster.Remove();
  result.took =
      Duration::Nanos(std::chrono::nanoseconds(std::chrono::steady_clock::now() - begin).count());
  if (done.ok()) done = Publish(session, result, html);
  if (!done.ok() && !removed.ok()) std::cerr << "hexad: " << removed.message() << "\n";
  done.Update(removed);
  return done;
}

}  // namespace hexad::sweep
