// --replica: a World whose volume has three replicas, with readers. One of them stalls until the end.
#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/replication/log_consumer.h"
#include "tests/sim/replication/region.h"
#include "tests/sim/replication/replica_checkers.h"
#include "tests/sim/replication/sim_site.h"
#include "tests/sim/replication/sql_reader.h"
#include "tests/sim/replication/workloads.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr size_t kReplicas = 3;
constexpr Duration kReplicaCatchUpBound = Duration::Seconds(30);

replica::ReplicaOptions DrawReplicaOptions(Prng& prng) {
  replica::ReplicaOptions options;
  if (!prng.OneIn(4)) options.zone = AzId(std::string(1, "abc"[prng.Below(3)]));
  if (prng.OneIn(2)) options.pace = DrawUpTo(prng, Duration::Millis(100));
  options.max_backlog_bytes = size_t{2048} << prng.Below(10);
  options.request_bytes = 3 * kLargestBoxcarTarget;
  options.seed = prng.Next();
  return options;
}

class ReplicaRun {
 public:
  ReplicaRun(const SimOptions& options, const World::Narrate& narrate)
      : options_(options),
        prng_(options.seed ^ 0x7265706c696361ULL),
        world_(options, MakeCheckers(), narrate) {
    cluster_.fabric = &world_.fabric();
    cluster_.core = VolumeOptionsOf(options);
    cluster_.core.hold_ttl = options.hold_grace;
    for (size_t i = 0; i < options.spare_machines; ++i) {
      cluster_.near.push_back(world_.SpareMachine(i));
    }
    const quorum::Manifest& named = world_.named();
    entry_ = {named.name,         named.timeline,  named.page_size,
              named.pages_per_pg, named.retention, named.pgs.front()};
    cluster_.names[entry_.name] = entry_;
  }

  Verdict Run(const FaultPlan& plan) {
    scheduler().After(Duration::Millis(150), [this] { StartReplicas(); });
    scheduler().After(Duration::Seconds(2) + DrawUpTo(prng_, options_.safety / 2), [this] {
      is_stalled_ = actors_.front().alive();
      if (is_stalled_) actors_.front().process().Pause();
    });
    scheduler().After(options_.safety, [this] {
      for (Actor& actor : actors_) actor.EndFaults();
    });
    world_.AfterConvergence([this] { return Finish(); });
    return world_.Run(plan);
  }

 private:
  using Views = std::deque<std::shared_ptr<const compute::ReadView>>;
  // Of one life of a replica.
  struct Reader {
    ProcessId id = 0;
    replica::ReplicaOptions options;
    std::optional<Lsn> applied = std::nullopt;
  };

  Scheduler& scheduler() { return world_.fabric().scheduler(); }

  World::Checkers MakeCheckers() {
    World::Checkers all = AllCheckers(options_);
    auto pages = std::make_unique<ReplicaChecker>(ConfirmingCopies(options_));
    auto bounds = std::make_unique<ReplicaBoundsChecker>();
    checker_ = pages.get();
    bounds_ = bounds.get();
    all.insert(all.begin(), std::move(pages));
    all.push_back(std::move(bounds));
    return all;
  }

  void Start(Actor::Options options, Actor::Body body) {
    actors_.emplace_back(
        scheduler(), std::move(options), std::move(body),
        [this](const std::string& line) { world_.Say(line); }, prng_.Next());
  }

  void StartReplicas() {
    for (size_t i = 0; i < kReplicas; ++i) {
      const Duration faults = i == 0 ? Duration() : Duration::Seconds(i == 1 ? 2 : 10);
      Start({absl::StrCat("replica ", i + 1), faults},
            [this, i](Actor& actor) { RunReplica(actor, i); });
    }
  }

  void RunReplica(Actor& actor, size_t index) {
    Prng& prng = actor.prng();
    compute::OpenOptions open;
    open.read_only = open.follow = true;
    open.cache_bytes = size_t{4096} << prng.Below(7);
    if (options_.has_cache_file) open.cache_file.directory = "simulated";
    Reader reader{++last_reader_, DrawReplicaOptions(prng)};
    const auto volume = OpenSiteReplica(
        {actor, cluster_}, entry_, open, reader.options,
        [this, reader](const compute::PagedVolume& paged, const replica::Replica& replica) mutable {
          Check(reader, paged, replica);
        });
    if (!volume.ok()) return;
    std::optional<SqlReader> sql;
    if (options_.sql.clients > 0) {
      sql.emplace(reader.id, *volume, options_.sql,
                  [this](const Event& event) { world_.TellOfOwnProcess(event); });
    }
    Views views;
    const Duration think = DrawUpTo(prng, Duration::Millis(80));
    while (actor.SleepUpTo(think)) {
      const bool answers = !sql.has_value() || sql->Query(actor);
      if (newest_.has_value()) {
        problems_.at(index) = answers ? WhatIsMissing(**volume) : "fails its SQL queries";
        actor.Sleep(Duration::Millis(100));
        continue;
      }
      // Timeouts and undone LSNs are as good as a commit here.
      (*volume)->WaitDurable((*volume)->vdl().Next(), think * 4).IgnoreError();
      if (views.empty() || prng.OneIn(3)) views.push_back((*volume)->PinReadPoint());
      if (views.size() > 4) views.erase(views.begin() + static_cast<ptrdiff_t>(prng.Below(4)));
      if (actor.alive()) Read(**volume, views[prng.Below(views.size())], prng);
    }
  }

  // It does not wait, so that reads overlap each other and the log.
  void Read(compute::Volume& volume, const Views::value_type& view, Prng& prng) {
    const Lsn at = view->read_point();
    const bool is_readable = volume.IsDurable(at);
    // Below R, the history no longer tells its epochs apart.
    if (at >= volume.Status().manifest.retained_from) {
      checker_->OnViewChecked(at, volume.vdl(), is_readable);
    }
    std::vector<PageNo> pages(1 + prng.Below(3));
    for (PageNo& page : pages) {
      page = PageNo(static_cast<uint32_t>(prng.Below(volume.pages_with_pg())));
    }
    volume.ReadPages(pages, at, [this, pages, at, is_readable](const auto& read) {
      for (size_t i = 0; i < pages.size(); ++i) {
        if (!read[i].ok()) continue;
        checker_->OnPageRead(at, pages[i], read[i]->page);
        if (!is_readable) checker_->OnViewChecked(at, Lsn(), /*is_readable=*/true);
      }
    });
  }

  // I5 also sees each applied LSN: as this reader's next read point, which must not fall, and as a
  // new reader's snapshot, which every later history must keep.
  void Check(Reader& reader, const compute::PagedVolume& volume, const replica::Replica& replica) {
    const compute::VolumeCore& core = volume.core();
    if (volume.pages().cache() == nullptr) return;
    const quorum::Manifest& manifest = core.manifest();
    checker_->OnState(core.vdl(), *volume.pages().cache(),
                      manifest.pgs.size() * uint64_t{manifest.pages_per_pg});
    bounds_->OnState(replica.buffered_bytes(), replica.backlog_bytes(), reader.options);
    if (std::exchange(reader.applied, core.vdl()) == core.vdl()) return;
    scheduler().Trace(core.vdl().value());
    const quorum::Path* const history = &core.history()->path;
    world_.TellOfOwnProcess(ReadPointOffered{reader.id, core.epoch(), core.vdl(), false, history});
    world_.TellOfOwnProcess(ReadPointOffered{++last_reader_, core.epoch(), core.vdl(), true,
                                             history, options_.only_announced()});
  }

  // Empty if it is at the newest commit, says so, and can read every page there.
  std::string WhatIsMissing(compute::Volume& volume) {
    const auto view = volume.PinReadPoint();
    const Lsn at = view->read_point();
    if (at != newest_) return absl::StrCat("is at LSN ", at.value());
    if (volume.Status().following->lag != Duration()) return "reports a lag";
    for (uint32_t page = 0; page < volume.pages_with_pg(); ++page) {
      const auto read = volume.ReadPage(PageNo(page), at);
      if (!read.ok()) return "cannot read: " + read.status().ToString();
      checker_->OnPageRead(at, PageNo(page), read->page);
    }
    return "";
  }

  std::string Finish() {
    if (is_stalled_) actors_.front().process().Resume();
    Start({"auditor"}, [this](Actor& actor) {
      const auto newest = SimSite({actor, cluster_}).ReadVolume(entry_.name);
      if (newest.ok()) newest_ = newest->read_point;
    });
    problems_.fill("does not respond");
    std::string problem;
    world_.RunUntilDone(kReplicaCatchUpBound, [&] {
      const auto behind = std::ranges::find_if(problems_, [](auto& p) { return !p.empty(); });
      problem = behind == problems_.end()
                    ? ""
                    : absl::StrCat("I28 replica bounds: the volume is at LSN ",
                                   newest_.value_or(Lsn()).value(), "; replica ",
                                   behind - problems_.begin() + 1, " ", *behind);
      return problem.empty();
    });
    for (Actor& actor : actors_) actor.Stop();
    return problem;
  }

  const SimOptions& options_;
  Prng prng_;
  SimCluster cluster_;
  compute::VolumeEntry entry_;
  // The world owns these.
  ReplicaChecker* checker_ = nullptr;
  ReplicaBoundsChecker* bounds_ = nullptr;
  World world_;
  ProcessId last_reader_ = kReplayerId;
  bool is_stalled_ = false;
  std::optional<Lsn> newest_;  // once nobody writes
  std::array<std::string, kReplicas> problems_;
  std::deque<Actor> actors_;
};

Verdict RunReplicas(const SimOptions& options, const FaultPlan& plan,
                    const World::Narrate& narrate) {
  return ReplicaRun(options, narrate).Run(plan);
}

}  // namespace

SimOptions DrawReplicaRunOptions(uint64_t seed) {
  const bool has_sql = seed % 5 == 3;
  SimOptions options = has_sql         ? DrawSqlOptions(seed)
                       : seed % 4 == 2 ? DrawRepairOptions(seed)
                                       : DrawOptions(seed);
  options.own_run = OwnRun{"--replica", RunReplicas};
  options.spare_machines = kReplicas + 1;
  options.safety = Duration::Seconds(12);
  if (!has_sql) options.pages_per_pg = std::min<uint32_t>(options.pages_per_pg, 16);
  options.load.pages = std::min(options.load.pages, 3 * options.pages_per_pg);
  options.load.think = std::max(options.load.think, Duration::Millis(10) * options.load.clients);
  options.load.read_every = Duration::Millis(500);
  options.writer.boxcar_target_bytes =
      std::min(options.writer.boxcar_target_bytes, kLargestBoxcarTarget);
  options.writer.packs_log = seed % 3 == 0;
  options.clones = CloneLoad();
  if (has_sql || seed % 4 == 0) {  // the stalled replica's hold outlives restarts of the nodes
    options.hold_grace = Duration::Seconds(8);
    options.retention.window_ms = std::min<int64_t>(options.retention.window_ms, 500);
  }
  if (seed % 2 == 1) {  // log stays for longer, so a paused replica has a backlog
    options.coalesce_at_bytes = 256 << 10;
    options.hot_log_limit_bytes = std::max<size_t>(options.hot_log_limit_bytes, 1 << 20);
  }
  return options;
}

}  // namespace hexad::sim
