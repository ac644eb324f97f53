#include "tests/sim/options.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/prng.h"

namespace hexad::sim {
namespace {

class Draws {
 public:
  explicit Draws(uint64_t seed) : prng_(seed ^ 0x68657861'64ULL) {}
  uint64_t Between(uint64_t low, uint64_t high) { return low + prng_.Below(high - low + 1); }
  bool OneIn(uint64_t n) { return prng_.OneIn(n); }
  template <class T, size_t N>
  T Of(const T (&choices)[N]) {
    return choices[prng_.Below(N)];
  }
  Duration Micros(int64_t low, int64_t high) {
    return Duration::Micros(
        static_cast<int64_t>(Between(static_cast<uint64_t>(low), static_cast<uint64_t>(high))));
  }
  uint64_t Next() { return prng_.Next(); }

 private:
  Prng prng_;
};

void DrawCluster(Draws& draws, SimOptions& options) {
  const size_t node_counts[] = {6, 6, 6, 9};
  options.nodes = draws.Of(node_counts);
  const uint32_t pg_sizes[] = {4, 8, 16, 64};
  options.pages_per_pg = draws.Of(pg_sizes);
  options.coalesce_at_bytes = draws.Between(3 << 10, 24 << 10);
  options.hot_log_limit_bytes = draws.OneIn(4) ? 48 << 10 : 512 << 10;
  options.gossip_every = draws.Micros(20'000, 200'000);
  options.scrub_every = draws.Micros(200'000, 2'000'000);
  options.scrub_pages = static_cast<uint32_t>(draws.Between(1, 16));
  options.disk.sync = draws.Micros(100, 1500);
  options.disk.jitter = draws.Micros(100, 3000);
  options.disk.read = draws.Micros(20, 200);
  options.link.delay = draws.Micros(50, 400);
  options.link.jitter = draws.Micros(10, 1500);
  options.fabric.seed = draws.Next();
  if (draws.OneIn(3))
    options.fabric.repeated_per_mille = static_cast<uint32_t>(draws.Between(1, 60));
  if (draws.OneIn(3))
    options.fabric.reordered_per_mille = static_cast<uint32_t>(draws.Between(1, 60));
  if (draws.OneIn(4))
    options.fabric.corrupted_per_mille = static_cast<uint32_t>(draws.Between(1, 20));
}

void DrawCompute(Draws& draws, SimOptions& options) {
  const uint64_t lals[] = {30, 200, 2000, 100'000};
  options.lal = draws.Of(lals);
  quorum::WriterOptions& writer = options.writer;
  writer.lal = options.lal;
  const size_t targets[] = {600, 4 << 10, 64 << 10};
  writer.boxcar_target_bytes = draws.Of(targets);
  writer.longest_wait = draws.Micros(200, 4000);
  writer.in_flight_limit_bytes = draws.Between(6 << 10, 256 << 10);
  writer.retain_bytes = draws.Between(4 << 10, 128 << 10);
  writer.member_queue_limit_bytes = draws.Between(3 << 10, 64 << 10);
  writer.resend_after = draws.Micros(30'000, 500'000);
  writer.announce_after = draws.Micros(1000, 10'000);
  // The simulated round trips are around the default. Every seventh seed overlaps whenever it may; no
  // other variant is chosen by that remainder.
  writer.pipeline_above = options.seed % 7 == 2 ? Duration() : Duration::Seconds(60);
  options.load.clients = static_cast<int>(draws.Between(1, 8));
  // Most runs leave the cores time to idle between commits: other things happen then.
  options.load.think = draws.OneIn(4) ? draws.Micros(5'000, 60'000) : draws.Micros(60'000, 400'000);
  options.load.pages = static_cast<uint32_t>(
      draws.Between(options.pages_per_pg / 2, uint64_t{options.pages_per_pg} * 3));
  options.load.largest_mtr = static_cast<uint32_t>(draws.Between(2, 12));
  options.load.images_per_mille = draws.OneIn(2) ? static_cast<uint32_t>(draws.Between(0, 200)) : 0;
  options.load.truncates_per_mille =
      draws.OneIn(3) ? static_cast<uint32_t>(draws.Between(1, 20)) : 0;
  options.load.read_every = draws.Micros(20'000, 120'000);
  options.load.read_point_age = draws.Micros(10'000, 3'000'000);
  options.cache_pages = draws.Between(14, 40);
}

// From next to nothing, where every version goes as soon as it may, to all of the run.
void DrawRetention(Draws& draws, SimOptions& options) {
  const int64_t windows_ms[] = {0, 200, 2'000, 10'000, 60'000};
  options.retention.window_ms = draws.Of(windows_ms);
  if (draws.OneIn(3)) options.retention.log_bytes = draws.Between(2 << 10, 200 << 10);
  options.mark_every = draws.Micros(20'000, 300'000);
}

// After everything else: seeds that go back nowhere draw the same as before.
void DrawBacktracks(Draws& draws, SimOptions& options) {
  if (draws.OneIn(3)) return;
  options.load.backtrack_every = draws.Micros(400'000, 8'000'000);
}

// After everything else, as well.
void DrawClones(Draws& draws, SimOptions& options) {
  if (!draws.OneIn(3)) return;
  options.clones.every = draws.Micros(300'000, 6'000'000);
  options.clones.read_for = draws.Micros(200'000, 3'000'000);
  options.clones.at_most = draws.Between(1, 6);
}

// Of the seeds that make clones, half write to them, and clone them. From a stream of its own: the
// others draw the same as before.
void DrawCloneWriters(uint64_t seed, SimOptions& options) {
  Draws draws(seed ^ 0x636c6f6e'6573ULL);
  if (options.clones.every == Duration() || draws.OneIn(2)) return;
  options.clones.write_for = draws.Micros(500'000, 5'000'000);
  options.clones.at_most += 2;
}

// From a stream of its own, as well.
void DrawLine(uint64_t seed, SimOptions& options) {
  options.load.in_line = Draws(seed ^ 0x6c696e65ULL).OneIn(3);
}

void DrawFaultWeights(Draws& draws, SimOptions& options) {
  options.fault_weights.assign(kFaultKinds, 0);
  for (size_t kind = 0; kind < static_cast<size_t>(FaultKind::kRefusingDisks); ++kind) {
    if (draws.OneIn(2)) options.fault_weights[kind] = static_cast<uint32_t>(draws.Between(1, 10));
  }
  // Power goes out everywhere less often than elsewhere.
  auto& everywhere = options.fault_weights[static_cast<size_t>(FaultKind::kPowerAll)];
  everywhere = std::min(everywhere, 2U);
  options.fault_every = draws.Micros(150'000, 2'500'000);
  options.fragile = draws.Between(0, 2);
}

// From a stream of its own, as well, of which the known seeds of tests/sim/bugs draw none.
void DrawRefusingDisks(uint64_t seed, SimOptions& options) {
  Draws draws(seed ^ 0x7265667573650008ULL);
  if (!draws.OneIn(4)) return;
  options.fault_weights[static_cast<size_t>(FaultKind::kRefusingDisks)] =
      static_cast<uint32_t>(draws.Between(1, 10));
}

// From a stream of its own, as well, of which the known seeds draw none.
void DrawClears(uint64_t seed, SimOptions& options) {
  Draws draws(seed ^ 0x636c656172000b77ULL);
  if (!draws.OneIn(4)) return;
  options.load.clears_per_mille = static_cast<uint32_t>(draws.Between(5, 250));
}

// Memory is so small that most reads reach the file.
void DrawCacheFile(uint64_t seed, SimOptions& options) {
  options.has_cache_file = seed % 7 == 6;
  if (options.has_cache_file) options.cache_pages /= 6;
}

}  // namespace

SimOptions DrawOptions(uint64_t seed) {
  Draws draws(seed);
  SimOptions options;
  options.seed = seed;
  DrawCluster(draws, options);
  DrawCompute(draws, options);
  DrawFaultWeights(draws, options);
  DrawRetention(draws, options);
  DrawBacktracks(draws, options);
  DrawClones(draws, options);
  DrawCloneWriters(seed, options);
  DrawLine(seed, options);
  DrawRefusingDisks(seed, options);
  DrawClears(seed, options);
  DrawCacheFile(seed, options);
  return options;
}

namespace {

// For who writes MTRs as large as they are.
SimOptions DrawWithoutLoad(uint64_t seed) {
  SimOptions options = DrawOptions(seed);
  // No clients that write pages beside the others, and nobody who goes back or makes clones.
  options.load.clients = 0;
  options.load.backtrack_every = Duration();
  options.clones = CloneLoad();
  // Nothing of an MTR can be coalesced before it is whole.
  options.hot_log_limit_bytes = std::max<size_t>(options.hot_log_limit_bytes, 4 << 20);
  options.lal = options.writer.lal = std::max<uint64_t>(options.lal, 2000);
  return options;
}

// In a third of the runs. Their windows are larger and last longer, or few writes would stay deferred.
void DrawTables(uint64_t seed, FileLoad& files) {
  if (seed % 3 != 2) return;
  Draws draws(seed ^ 0x7461626c6573ULL);
  files.tables = static_cast<uint32_t>(draws.Between(1, 3));
  const size_t more_bytes = draws.Between(16 << 10, 128 << 10);
  files.flush_bytes += more_bytes;
  files.most_bytes += more_bytes;
  files.flush_after = files.flush_after + draws.Micros(0, 2'000'000);
}

}  // namespace

SimOptions DrawSqlOptions(uint64_t seed) {
  SimOptions options = DrawWithoutLoad(seed);
  Draws draws(seed ^ 0x73716cULL);
  SqlLoad& sql = options.sql;
  sql.clients = static_cast<int>(draws.Between(1, 6));
  sql.think = draws.OneIn(4) ? draws.Micros(5'000, 40'000) : draws.Micros(40'000, 300'000);
  const uint32_t page_sizes[] = {1024, 4096, 4096, 4096, 8192};
  sql.shape.page_size = draws.Of(page_sizes);
  sql.shape.auto_vacuum = static_cast<int>(draws.Between(0, 2));
  const int cached[] = {10, 40, 2000};
  sql.shape.cached_pages = draws.Of(cached);
  sql.accounts = static_cast<uint32_t>(draws.Between(2, 60));
  sql.entries = static_cast<uint32_t>(draws.Between(10, 300));
  sql.longest_text = static_cast<uint32_t>(draws.Between(10, 900));
  sql.rollbacks_per_mille = static_cast<uint32_t>(draws.Between(0, 200));
  return options;
}

SimOptions DrawFileOptions(uint64_t seed) {
  SimOptions options = DrawWithoutLoad(seed);
  Draws draws(seed ^ 0x66696c6573ULL);
  FileLoad& files = options.files;
  files.clients = static_cast<int>(draws.Between(1, 6));
  files.think = draws.OneIn(4) ? draws.Micros(4'000, 30'000) : draws.Micros(30'000, 200'000);
  files.names = static_cast<uint32_t>(draws.Between(2, 9));
  files.longest_write = static_cast<uint32_t>(draws.Between(2'000, 24'000));
  files.reads_ahead = options.has_cache_file;
  files.highest_offset = static_cast<uint32_t>(draws.Between(4'000, 70'000));
  files.syncs_per_mille = static_cast<uint32_t>(draws.Between(20, 400));
  files.most_pages = draws.Between(120, 500);
  const size_t cached[] = {2, 12, 60, 1000};
  files.cache_pages = draws.Of(cached);
  files.flush_bytes = draws.Between(4 << 10, 128 << 10);
  files.most_bytes = files.flush_bytes * draws.Between(1, 6);
  files.flush_after = draws.Micros(20'000, 1'500'000);
  DrawTables(seed, files);
  options.writer.packs_log = !draws.OneIn(3);
  if (draws.OneIn(2)) files.backtrack_every = draws.Micros(1'500'000, 8'000'000);
  if (draws.OneIn(2)) {
    options.clones.every = draws.Micros(1'000'000, 8'000'000);
    options.clones.at_most = draws.Between(1, 4);
    if (!draws.OneIn(4)) options.clones.write_for = draws.Micros(1'500'000, 6'000'000);
  }
  return options;
}

namespace {

// Roughly.
uint64_t LogBytesPerSecond(const LoadOptions& load) {
  const uint64_t record = 200 + uint64_t{4} * load.images_per_mille;
  const auto mtrs = static_cast<uint64_t>(load.clients * int64_t{1000} / load.think.millis());
  return mtrs * load.largest_mtr / 2 * record;
}

// Every run loses or moves disks in some way, and about every second fault concerns a repair.
void DrawRepairFaults(Draws& draws, SimOptions& options) {
  std::vector<uint32_t>& weights = options.fault_weights;
  const uint64_t others = std::accumulate(weights.begin(), weights.end(), uint64_t{8});
  const auto weigh = [&](FaultKind kind) {
    weights[static_cast<size_t>(kind)] =
        static_cast<uint32_t>(draws.Between(others / 8, others / 3));
  };
  for (const FaultKind kind : {FaultKind::kWipe, FaultKind::kReturnDisk, FaultKind::kTwoDeciders,
                               FaultKind::kKillDecider, FaultKind::kContender}) {
    if (draws.OneIn(2)) weigh(kind);
  }
  const bool spares = options.nodes > 6;
  if (spares) weigh(draws.OneIn(2) ? FaultKind::kSuspectNode : FaultKind::kReplaceNode);
  if (!spares || draws.OneIn(2)) weigh(draws.OneIn(2) ? FaultKind::kWipe : FaultKind::kWipeInTurn);
  options.fault_every = draws.Micros(200'000, 1'500'000);
}

}  // namespace

SimOptions DrawRepairOptions(uint64_t seed) {
  SimOptions options = DrawOptions(seed);
  Draws draws(seed ^ 0x726570616972ULL);
  RepairLoad& repair = options.repair;
  repair.on = true;
  options.nodes = draws.OneIn(2) ? 6 : 9;
  repair.added_nodes = options.nodes == 9 && !draws.OneIn(3);
  repair.lost_at_once = draws.Between(1, 2);
  repair.watch.repair_after = draws.Micros(300'000, 6'000'000);
  repair.watch.take_back_after = draws.Micros(0, 800'000);
  repair.watch.expiry_period = Duration::Millis(200);
  if (seed % 3 == 0) repair.watch.compaction = {Duration::Millis(700), /*min_garbage=*/0};
  const uint64_t rates[] = {400'000, 2'000'000, 100'000'000};
  options.load.think = std::max(options.load.think, Duration::Millis(40));
  // A fill that is slower than the writer never ends.
  repair.fill.bytes_per_second = std::max(draws.Of(rates), 4 * LogBytesPerSecond(options.load));
  repair.fill.pages_at_once = static_cast<uint32_t>(draws.Between(1, 12));
  repair.fill.part_bytes = draws.Between(2 << 10, 32 << 10);
  repair.name_every = draws.Micros(300'000, 4'000'000);
  DrawRepairFaults(draws, options);
  repair.aimed = !draws.OneIn(3);
  if (!draws.OneIn(8)) return options;
  // Digests prove the newest history alone. So parts are garbled only where there is no other.
  options.fabric.garbled_per_mille = static_cast<uint32_t>(draws.Between(20, 150));
  options.load.backtrack_every = Duration();
  options.load.truncates_per_mille = 0;
  options.clones = CloneLoad();
  return options;
}

SimOptions DrawHealOptions(uint64_t seed) {
  SimOptions options = DrawRepairOptions(seed);
  Draws draws(seed ^ 0x6865616cULL);
  options.repair.heal = true;
  options.repair.check_degraded = draws.OneIn(2);
  options.safety = Duration::Seconds(10);
  options.fabric.garbled_per_mille = 0;
  options.pages_per_pg = 4;
  options.coalesce_at_bytes = draws.Between(500, 4000);
  options.gossip_every = draws.Micros(100'000, 200'000);
  options.scrub_every = draws.Micros(200'000, 600'000);
  options.load.pages = static_cast<uint32_t>(draws.Between(3, 8));
  options.load.clients = static_cast<int>(draws.Between(1, 2));
  options.load.think = draws.Micros(60'000, 250'000);
  options.load.read_every = Duration::Millis(300);
  options.clones.every = draws.Micros(1'000'000, 8'000'000);
  options.clones.write_for = draws.Micros(3'000'000, 20'000'000);
  options.clones.read_for = Duration::Seconds(10);
  options.clones.at_most = draws.Between(2, 6);
  if (draws.OneIn(16)) {  // more copies than a report lists in full
    options.clones.every = Duration::Millis(200);
    options.clones.at_most = 2 * quorum::kCopiesListedInFull;
  }
  std::vector<uint32_t>& weights = options.fault_weights;
  const uint64_t others = std::accumulate(weights.begin(), weights.end(), uint64_t{8});
  for (size_t kind = 0; kind < kFaultKinds; ++kind) {
    const auto fault = static_cast<FaultKind>(kind);
    if (!IsOfHealing(fault) || draws.OneIn(IsOutage(fault) ? 4 : 2)) continue;
    weights[kind] = static_cast<uint32_t>(draws.Between(others / 8, others / 2));
  }
  options.fault_every = draws.Micros(400'000, 1'200'000);
  return options;
}

SimOptions DrawForkOptions(uint64_t seed) {
  SimOptions options = DrawHealOptions(seed);
  Draws draws(seed ^ 0x666f726b73ULL);
  options.forks = true;
  options.safety = Duration::Seconds(20);
  options.fault_every = draws.Micros(1'000'000, 4'000'000);  // time for releases
  options.retention.window_ms = static_cast<int64_t>(draws.Between(0, 1500));
  options.retention.log_bytes = draws.Between(1 << 10, 16 << 10);
  options.load.read_point_age = draws.Micros(10'000, 300'000);
  options.load.backtrack_every = draws.Micros(1'000'000, 6'000'000);
  options.load.truncates_per_mille = static_cast<uint32_t>(draws.Between(0, 60));
  options.clones.every = draws.Micros(500'000, 2'500'000);
  options.clones.read_for = Duration::Seconds(3);
  options.clones.at_most = draws.Between(4, 10);
  std::vector<uint32_t>& weights = options.fault_weights;
  const uint32_t heaviest = std::ranges::max(weights);
  for (const FaultKind kind : {FaultKind::kRotPages, FaultKind::kTrimLog, FaultKind::kMissDrop,
                               FaultKind::kMissClone, FaultKind::kWipe}) {
    weights[static_cast<size_t>(kind)] = heaviest;
  }
  return options;
}

SimOptions DrawQuorum(SimOptions options) {
  const uint64_t variant = options.seed % 10;
  if (variant == 9) return options;
  options.min_outage = Duration::Millis(300);
  const bool has_own_cluster =
      options.recover || (options.own_run.has_value() && options.own_run->flag == "--mirror");
  if (variant % 5 != 0 || has_own_cluster || options.spread) return options;
  options.write = 2;
  options.copies = 3;
  options.fragile = std::min<size_t>(options.fragile, 1);
  options.repair.lost_at_once = 1;
  return options;
}

namespace {

std::string WorkloadArgument(const SimOptions& options) {
  if (options.own_run.has_value()) return options.own_run->flag + " ";
  if (options.spread) return "--spread ";
  if (options.forks) return "--forks ";
  if (options.leases.has_value()) return "--lease ";
  if (options.recover) return "--recover ";
  if (options.repair.heal) return "--heal ";
  if (options.repair.on) return "--repair ";
  return options.sql.clients > 0 ? "--sql " : options.files.clients > 0 ? "--files " : "";
}

}  // namespace

std::string SimOptions::LoadArgument() const {
  return WorkloadArgument(*this) + (only_announced() ? "--announced-only " : "");
}

std::string SimOptions::Arguments() const { return absl::StrCat(LoadArgument(), "--seed ", seed); }

std::string SimOptions::Describe() const {
  if (own_run.has_value() && !own_run->has_cluster) return "";
  std::string text = absl::StrCat(
      "quorum=", write, "/", copies, " nodes=", nodes, " pages_per_pg=", pages_per_pg,
      " coalesce_at=", coalesce_at_bytes, " hot_log_limit=", hot_log_limit_bytes,
      " gossip=", gossip_every.millis(), "ms scrub=", scrub_pages, "/", scrub_every.millis(),
      "ms sync=", disk.sync.micros(), "+", disk.jitter.micros(), "us net=", link.delay.micros(),
      "+", link.jitter.micros(), "us repeated=", fabric.repeated_per_mille,
      "/1000 reordered=", fabric.reordered_per_mille,
      "/1000 corrupted=", fabric.corrupted_per_mille, "/1000\n");
  absl::StrAppend(&text, "lal=", lal, " boxcar=", writer.boxcar_target_bytes,
                  " in_flight=", writer.in_flight_limit_bytes, " retain=", writer.retain_bytes,
                  writer.pipeline_above == Duration() ? " overlaps" : "", " clients=", load.clients,
                  " think=", load.think.millis(), "ms pages=", load.pages,
                  " largest_mtr=", load.largest_mtr, " images=", load.images_per_mille,
                  "/1000 truncates=", load.truncates_per_mille,
                  "/1000 clears=", load.clears_per_mille, "/1000 in_line=", load.in_line,
                  " cache=", cache_pages, has_cache_file ? " pages+file" : " pages",
                  " retention=", retention.window_ms, "ms/", retention.log_bytes,
                  " backtrack=", load.backtrack_every.millis(),
                  "ms clones=", clones.every > Duration() ? clones.at_most : 0, "/",
                  clones.every.millis(), "ms written_for=", clones.write_for.millis(), "ms\n");
  if (sql.clients > 0) {
    absl::StrAppend(&text, "sql: clients=", sql.clients, " think=", sql.think.millis(),
                    "ms page=", sql.shape.page_size, " auto_vacuum=", sql.shape.auto_vacuum,
                    " cached=", sql.shape.cached_pages, " accounts=", sql.accounts,
                    " entries=", sql.entries, " text=", sql.longest_text,
                    " rollbacks=", sql.rollbacks_per_mille, "/1000\n");
  }
  if (files.clients > 0) {
    absl::StrAppend(&text, "files: clients=", files.clients, " think=", files.think.millis(),
                    "ms names=", files.names, " write=", files.longest_write,
                    " offset=", files.highest_offset, " syncs=", files.syncs_per_mille,
                    "/1000 most_pages=", files.most_pages, " cached=", files.cache_pages,
                    " flush=", files.flush_bytes, "/", files.flush_after.millis(),
                    "ms most_bytes=", files.most_bytes, " tables=", files.tables,
                    " backtrack=", files.backtrack_every.millis(), "ms\n");
  }
  if (repair.on) {
    absl::StrAppend(
        &text, "repair: added_nodes=", repair.added_nodes, " lost_at_once=", repair.lost_at_once,
        " aimed=", repair.aimed, " after=", repair.watch.repair_after.millis(),
        "ms take_back=", repair.watch.take_back_after.millis(),
        "ms rate=", repair.fill.bytes_per_second, " pages=", repair.fill.pages_at_once,
        " part=", repair.fill.part_bytes, " garbled=", fabric.garbled_per_mille, "/1000\n");
  }
  absl::StrAppend(&text, "faults every ", fault_every.millis(), " ms, fragile nodes: ", fragile,
                  ", of:");
  for (size_t kind = 0; kind < fault_weights.size(); ++kind) {
    if (fault_weights[kind] == 0) continue;
    absl::StrAppend(&text, " ", std::string(NameOf(static_cast<FaultKind>(kind))), "*",
                    fault_weights[kind]);
  }
  return text;
}

}  // namespace hexad::sim
