#include "cli/bench/read_bench.h"

#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/workload/read_workload.h"
#include "bench/workload/timeline.h"
#include "cli/bench/bench_guard.h"
#include "cli/bench/bench_volume.h"
#include "cli/bench/report_page.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "compute/host/cache_options.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr char kReadBenchVolume[] = "bench-read";

struct ReadPhase {
  std::string pattern;
  std::string caches;
  workload::ReadResult result = {};
  uint64_t from_file = 0;  // pages
  uint64_t from_nodes = 0;
};

double ElapsedSeconds(const workload::ReadResult& result) {
  return static_cast<double>(std::max<int64_t>(result.elapsed.micros(), 1)) / 1e6;
}

nlohmann::ordered_json LatencyJson(const compute::Histogram& micros) {
  if (micros.count() == 0) return nullptr;
  return {{"p50", micros.Percentile(5'000)},
          {"p95", micros.Percentile(9'500)},
          {"p99", micros.Percentile(9'900)},
          {"p999", micros.Percentile(9'990)},
          {"max", micros.max()}};
}

class ReadBench {
 public:
  ReadBench(const Session& session, launcher::Launcher& launcher, const ReadBenchOptions& options)
      : session_(session), launcher_(launcher), options_(options), workload_(options.pages) {}

  absl::Status Measure() {
    RETURN_IF_ERROR(Load());
    RETURN_IF_ERROR(MeasurePattern("sequential", {.is_sequential = true}));
    return MeasurePattern("random", {.clients = options_.clients});
  }
  bool owns_volume() const { return owns_volume_; }
  absl::Status Report();

 private:
  // Each handle starts with empty caches.
  absl::StatusOr<std::unique_ptr<BenchVolume>> Open() {
    compute::OpenOptions open;
    const process::CacheSettings cache = launcher_.record().cache.With(options_.cache);
    compute::ApplyCacheSettings(cache.OrInDirectory(launcher_.dir().folder()), open);
    auto bench = BenchVolume::Open(launcher_, kReadBenchVolume, /*force=*/owns_volume_, open);
    owns_volume_ = owns_volume_ || bench.ok();
    return bench;
  }

  absl::Status Load() {
    ASSIGN_OR_RETURN(const auto bench, Open());
    const uint64_t bytes = uint64_t{options_.pages} * bench->volume().page_size();
    session_.Say(absl::StrCat("writing ", Bytes(bytes), " to volume ", kReadBenchVolume));
    Progress progress("writing", "pages", session_.progress);
    return workload_.Load(bench->volume(), [&](uint32_t written) {
      progress.Set(written, options_.pages);
      return !Interrupted();
    });
  }

  absl::Status MeasurePattern(const std::string& pattern, workload::ReadOptions read) {
    ASSIGN_OR_RETURN(const auto bench, Open());
    read.write_percent = options_.write_percent;
    read.duration = workload::FromSeconds(options_.seconds);
    workload::ReadOptions one_pass = read;
    one_pass.reads = options_.pages;
    RETURN_IF_ERROR(MeasurePhase(bench->volume(), one_pass, {pattern, "cold"}));
    RETURN_IF_ERROR(FillCaches(bench->volume()));
    return MeasurePhase(bench->volume(), read, {pattern, "warm"});
  }

  absl::Status FillCaches(compute::Volume& volume) {
    Progress progress("filling the caches", "pages", session_.progress);
    workload::ReadOptions scan{.is_sequential = true, .duration = Duration::Nanos(INT64_MAX)};
    scan.reads = options_.pages;
    scan.progress = [&](const workload::ReadResult& so_far) {
      progress.Set(so_far.read_us.count(), options_.pages);
      return !Interrupted();
    };
    RETURN_IF_ERROR(workload_.Run(volume, scan).status());
    return Interrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
  }

  absl::Status MeasurePhase(compute::Volume& volume, workload::ReadOptions read, ReadPhase phase);
  void AddSample(const workload::ReadResult& before, const workload::ReadResult& now);

  const Session& session_;
  launcher::Launcher& launcher_;
  const ReadBenchOptions& options_;
  workload::ReadWorkload workload_;
  bool owns_volume_ = false;
  std::vector<ReadPhase> phases_;
  std::string file_problem_;
  RunPage page_{.title = "Hexad bench read", .verdict = {}, .unit = "reads"};
};

absl::Status ReadBench::MeasurePhase(compute::Volume& volume, workload::ReadOptions read,
                                     ReadPhase phase) {
  const std::string name = absl::StrCat(phase.pattern, ", ", phase.caches);
  Progress progress(name, "reads", session_.progress);
  workload::ReadResult sampled;
  read.progress = [&](const workload::ReadResult& so_far) {
    AddSample(std::exchange(sampled, so_far), so_far);
    const Duration passed = std::min(so_far.elapsed, read.duration);
    progress.SetShare(passed.millis(), read.duration.millis(), so_far.read_us.count());
    return !Interrupted();
  };
  const double from_s = page_.seconds;
  const compute::ReadStatistics before = volume.Status().reads;
  ASSIGN_OR_RETURN(phase.result, workload_.Run(volume, read));
  const compute::ReadStatistics after = volume.Status().reads;
  phase.from_file = after.from_file.pages - before.from_file.pages;
  phase.from_nodes = after.from_nodes.pages - before.from_nodes.pages;
  if (after.file.has_value()) file_problem_ = after.file->problem;
  page_.rows.push_back({from_s, page_.seconds, name, Count(phase.result.read_us.count(), "read")});
  phases_.push_back(std::move(phase));
  if (!Interrupted()) return absl::OkStatus();
  return absl::CancelledError("interrupted: the figures are those until then");
}

void ReadBench::AddSample(const workload::ReadResult& before, const workload::ReadResult& now) {
  const workload::ReadResult part{now.elapsed - before.elapsed, now.read_us.Since(before.read_us)};
  const double seconds = ElapsedSeconds(part);
  const auto percentile = [&](uint64_t rank) {
    return std::max<uint64_t>(part.read_us.Percentile(rank), part.read_us.count() > 0 ? 1 : 0);
  };
  page_.samples.push_back({page_.seconds, page_.seconds + seconds,
                           static_cast<double>(part.read_us.count()) / seconds, percentile(5'000),
                           percentile(9'900)});
  page_.seconds += seconds;
}

absl::Status ReadBench::Report() {
  if (phases_.empty()) return absl::OkStatus();
  FigureTable table{.columns = {{"PATTERN"}, {"CACHES"}}};
  for (const char* title : {"READS/S", "P50", "P99", "MAX", "FROM FILE", "FROM NODES", "WRITES"}) {
    table.columns.push_back({title, Align::kRight});
  }
  nlohmann::ordered_json json{{"pages", options_.pages}, {"cache_file_problem", nullptr}};
  uint64_t reads = 0;
  for (const ReadPhase& phase : phases_) {
    const compute::Histogram& read_us = phase.result.read_us;
    const double rate = static_cast<double>(read_us.count()) / ElapsedSeconds(phase.result);
    const auto micros = [](uint64_t value) { return Thousands(value) + " us"; };
    table.rows.push_back({phase.pattern, phase.caches, Thousands(static_cast<uint64_t>(rate)),
                          micros(read_us.Percentile(5'000)), micros(read_us.Percentile(9'900)),
                          micros(read_us.max()), Thousands(phase.from_file),
                          Thousands(phase.from_nodes), Thousands(phase.result.commit_us.count())});
    json["phases"].push_back({{"pattern", phase.pattern},
                              {"caches", phase.caches},
                              {"reads", read_us.count()},
                              {"reads_per_s", rate},
                              {"read_us", LatencyJson(read_us)},
                              {"from_file", phase.from_file},
                              {"from_nodes", phase.from_nodes},
                              {"writes", phase.result.commit_us.count()},
                              {"commit_us", LatencyJson(phase.result.commit_us)}});
    reads += read_us.count();
  }
  page_.tables = {table.ForPage()};
  page_.verdict = absl::StrCat(Thousands(reads), " reads, each verified");
  page_.good = file_problem_.empty();
  if (!page_.good) {
    absl::StrAppend(&page_.verdict, "; the cache file could not be used: ", file_problem_);
    json["cache_file_problem"] = file_problem_;
  }
  if (session_.json) {
    session_.Print(json);
  } else {
    table.Print(session_.colour);
    std::cout << "  " << page_.verdict << std::endl;
  }
  return WriteReportPage(session_, page_, options_.html);
}

}  // namespace

absl::Status RunReadBench(const Session& session, const ReadBenchOptions& options) {
  ASSIGN_OR_RETURN(auto launcher, session.OpenCluster());
  RETURN_IF_ERROR(DropLeftoverVolumes(launcher, {kReadBenchVolume}, options.force));
  ReadBench bench(session, launcher, options);
  absl::Status done = bench.Measure();
  if (done.ok() || absl::IsCancelled(done)) done.Update(bench.Report());
  if (bench.owns_volume()) done.Update(DropOwnVolumes(launcher, {kReadBenchVolume}));
  return done;
}

}  // namespace hexad::cli
