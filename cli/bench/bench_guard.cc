#include "cli/bench/bench_guard.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "cli/bench/bench_pages.h"
#include "cli/guards/drop_guards.h"
#include "cli/interrupt.h"
#include "control/volume_role.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr uint64_t kInspectedBytes = uint64_t{16} << 20;  // the default working set
constexpr uint64_t kSampledPages = 256;                   // of the rest of the volume
constexpr size_t kInspectBatchPages = 256;
constexpr Duration kInspectOpenTimeout = Duration::Seconds(10);
// The nodes take a writer for alive until it has been silent for three seconds.
constexpr std::chrono::seconds kAwaitSilence{4};
constexpr std::chrono::milliseconds kAwaitSilenceStep{200};

absl::Status VolumeInUse(const std::string& name, const std::string& writer) {
  return process::Refused({absl::StrCat("volume ", name, " has a writer, ", writer),
                           "a benchmark would fence that writer and overwrite its data",
                           "use another volume or cluster; to destroy the data, add --force"});
}

absl::Status VolumeHoldsData(const std::string& name, PageNo page) {
  return process::Refused(
      {absl::StrCat("volume ", name, " holds data that a benchmark would destroy"),
       absl::StrCat("page ", page.value(), " was not written by a benchmark"),
       "use another volume or cluster; to destroy the data, add --force"});
}

// The first pages, and evenly spaced ones among the others.
std::vector<PageNo> PagesToInspect(const compute::Volume& volume) {
  const uint64_t end = volume.pages_with_pg();
  const uint64_t dense = std::min(end, kInspectedBytes / volume.page_size());
  const uint64_t stride = 1 + (end - dense) / kSampledPages;
  std::vector<PageNo> pages;
  for (uint64_t page = 0; page < end; page += page < dense ? 1 : stride) {
    pages.emplace_back(static_cast<uint32_t>(page));
  }
  return pages;
}

std::vector<absl::StatusOr<compute::PageSnapshot>> ReadInParallel(compute::Volume& volume,
                                                                  const std::vector<PageNo>& pages,
                                                                  Lsn read_point) {
  using Pages = std::vector<absl::StatusOr<compute::PageSnapshot>>;
  const auto read = std::make_shared<std::promise<Pages>>();
  std::future<Pages> result = read->get_future();
  volume.ReadPages(pages, read_point, [read](Pages all) { read->set_value(std::move(all)); });
  return result.get();
}

absl::Status CheckHoldsOnlyBenchPages(compute::Volume& volume, const std::string& name) {
  const auto view = volume.PinReadPoint();
  if (view->read_point().IsNone()) return absl::OkStatus();
  const std::vector<PageNo> pages = PagesToInspect(volume);
  for (auto next = pages.begin(); next != pages.end();) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    // Page 0 comes alone: it settles most cases, and tells the reader where the written pages end.
    const auto count =
        next == pages.begin() ? 1 : std::min<ptrdiff_t>(kInspectBatchPages, pages.end() - next);
    for (const auto& read : ReadInParallel(volume, {next, next + count}, view->read_point())) {
      if (!read.ok()) return read.status();
      const PageNo page = *next++;
      const PageContent content = ContentOfPage(page, read->page);
      if (content == PageContent::kOther) return VolumeHoldsData(name, page);
      // Every benchmark's first commit writes page 0, so these commits are somebody else's.
      if (content == PageContent::kZeros && page == PageNo(0)) return VolumeHoldsData(name, page);
    }
  }
  return absl::OkStatus();
}

// Repeats `attempt` while it returns true, until a writer that has just died must be silent.
template <class Attempt>
void RetryWhileWriterIsHeard(const Attempt& attempt) {
  const auto give_up = std::chrono::steady_clock::now() + kAwaitSilence;
  while (attempt() && !Interrupted() && std::chrono::steady_clock::now() < give_up) {
    std::this_thread::sleep_for(kAwaitSilenceStep);
  }
}

absl::Status DropBenchVolumes(const launcher::Launcher& launcher,
                              const std::vector<std::string>& names, bool force) {
  ASSIGN_OR_RETURN(const auto cluster, launcher::ConnectToNodes(launcher.dir(), launcher::kBench));
  for (const std::string& name : names) {
    const auto volume = cluster->Find(name);
    if (absl::IsNotFound(volume.status())) continue;
    absl::Status guarded =
        volume.ok() ? DropGuards::Check(launcher, *volume, {}).status() : volume.status();
    if (process::ExitCodeOf(guarded) == process::ExitCode::kRefused) {
      // A benchmark has no flags for the guards.
      const process::Problem story = process::ProblemOf(guarded);
      return process::Refused({story.what, story.why, process::Command({"volume", "drop", name})});
    }
    if (!guarded.ok()) return guarded;
    absl::Status dropped;
    RetryWhileWriterIsHeard([&] {
      dropped = cluster->Drop(name, force);
      return !force && absl::IsFailedPrecondition(dropped);
    });
    if (!force && absl::IsFailedPrecondition(dropped)) return VolumeInUse(name, "another process");
    // A node that coalesces much drops the volume afterwards, and confirms too late.
    if (absl::IsNotFound(dropped) || (force && absl::IsUnavailable(dropped))) continue;
    if (!dropped.ok()) return dropped;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNoOtherBench(const launcher::Launcher& launcher) {
  const auto bench = launcher.dir().Remembered(launcher::kBench);
  if (!bench || bench->pid == getpid() ||
      launcher.StateOf(launcher::kBench) == launcher::ProcessState::kDown) {
    return absl::OkStatus();
  }
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {absl::StrCat("another bench runs here, pid ", bench->pid), "",
                          absl::StrCat("wait for it, or: ", process::Command({"kill", "bench"}))});
}

absl::Status CheckBenchVolume(const launcher::Launcher& launcher, compute::Cluster& cluster,
                              const std::string& name) {
  absl::Status found = cluster.Find(name).status();
  if (absl::IsNotFound(found)) return absl::OkStatus();
  if (!found.ok()) return found;
  const std::string writer = launcher::KnownWriterOf(launcher, name);
  if (!writer.empty() && writer != launcher::kBench) {
    return VolumeInUse(name, writer == launcher::kCompute ? "the compute" : writer);
  }
  ASSIGN_OR_RETURN(const auto volume,
                   cluster.Open(name, compute::OpenOptions::ForInspection(kInspectOpenTimeout)));
  absl::Status primary = control::CheckPrimary(volume->Status().manifest.replication, name);
  return primary.ok() ? CheckHoldsOnlyBenchPages(*volume, name) : primary;
}

absl::Status CheckBenchVolumes(const launcher::Launcher& launcher,
                               const std::vector<std::string>& names, bool force) {
  if (absl::Status alone = CheckNoOtherBench(launcher); !alone.ok() || force) return alone;
  ASSIGN_OR_RETURN(const auto cluster, launcher::ConnectToNodes(launcher.dir(), launcher::kBench));
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckBenchVolume(launcher, *cluster, name));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenUnlessInUse(compute::Cluster& cluster,
                                                                 const std::string& name,
                                                                 compute::OpenOptions options,
                                                                 bool force) {
  options.automatic = !force;
  absl::StatusOr<std::shared_ptr<compute::Volume>> volume;
  RetryWhileWriterIsHeard([&] {
    volume = cluster.Open(name, options);
    return backtrack::IsLiveWriter(volume.status());
  });
  if (backtrack::IsLiveWriter(volume.status())) return VolumeInUse(name, "another process");
  return volume;
}

absl::Status DropLeftoverVolumes(const launcher::Launcher& launcher,
                                 const std::vector<std::string>& names, bool force) {
  const absl::Status usable = CheckBenchVolumes(launcher, names, force);
  return usable.ok() ? DropBenchVolumes(launcher, names, force) : usable;
}

absl::Status DropOwnVolumes(const launcher::Launcher& launcher,
                            const std::vector<std::string>& names) {
  return DropBenchVolumes(launcher, names, /*force=*/true);
}

}  // namespace hexad::cli
