// --backup: a World whose volume, or a clone of it, is followed, backed up and restored.
#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "quorum/base/check.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/replication/archive_users.h"
#include "tests/sim/replication/log_consumer.h"
#include "tests/sim/replication/region.h"
#include "tests/sim/replication/workloads.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr Duration kCatchUpBound = Duration::Seconds(60);
constexpr int64_t kEndlessRetentionMs = 600'000;

// No fault loses log, and none expires. So no follower may jump, except after a backtrack.
bool KeepsLog(const SimOptions& options) {
  return options.retention.window_ms == kEndlessRetentionMs;
}

// The window is long enough for the backup's refreshes, and the run goes on for several of them.
bool LosesObjects(const SimOptions& options) { return options.seed % 4 == 1; }

bool FollowsClone(const SimOptions& options) { return options.clones.every > Duration(); }

// Gives the name of the followed volume to the first clone, until that is dropped.
class CloneNamer : public Checker {
 public:
  explicit CloneNamer(SimCluster& cluster) : cluster_(cluster) {}
  std::string name() const override { return "the followed clone"; }
  void See(const Event& event) override {
    if (const auto* made = std::get_if<CloneMade>(&event); made != nullptr && !clone_.has_value()) {
      clone_ = made->timeline;
      Name(cluster_, *made->manifest);
    }
    const auto* dropped = std::get_if<CloneDropped>(&event);
    if (dropped != nullptr && dropped->timeline == clone_) cluster_.names.clear();
  }

  static void Name(SimCluster& cluster, const quorum::Manifest& volume) {
    cluster.names[kFollowedVolume] = {kFollowedVolume,     volume.timeline,  volume.page_size,
                                      volume.pages_per_pg, volume.retention, volume.pgs.front()};
  }

 private:
  SimCluster& cluster_;
  std::optional<TimelineId> clone_;
};

class BackupRun {
 public:
  BackupRun(const SimOptions& options, const World::Narrate& narrate)
      : options_(options),
        prng_(options.seed ^ 0x6261636b7570ULL),
        keep_(LosesObjects(options) ? Duration::Seconds(12)
                                    : DrawUpTo(prng_, Duration::Seconds(5))),
        world_(options, MakeCheckers(), narrate),
        consumer_({*followed_, *jumps_, *bounds_}, kFollowedVolume),
        users_(scheduler(), *restorable_, keep_, prng_.Next()) {
    cluster_.fabric = &world_.fabric();
    cluster_.core = VolumeOptionsOf(options);
    cluster_.tell = [this](const Event& event) { world_.TellOfOwnProcess(event); };
    for (size_t i = 0; i < options.spare_machines; ++i) {
      cluster_.near.push_back(world_.SpareMachine(i));
    }
    if (!FollowsClone(options)) CloneNamer::Name(cluster_, world_.named());
  }

  Verdict Run(const FaultPlan& plan) {
    scheduler().After(Duration::Millis(150), [this] { StartActors(); });
    scheduler().After(options_.safety, [this] { EndFaults(); });
    world_.AfterConvergence([this] { return Finish(); });
    return world_.Run(plan);
  }

 private:
  Scheduler& scheduler() { return world_.fabric().scheduler(); }

  World::Checkers MakeCheckers() {
    World::Checkers all = AllCheckers(options_);
    // A long grace period delays garbage collection.
    if (KeepsLog(options_)) {
      std::erase_if(all, [](const auto& each) { return each->name().starts_with("I19"); });
    }
    const auto add = [&all]<class T>(std::unique_ptr<T> checker) {
      return static_cast<T*>(all.emplace_back(std::move(checker)).get());
    };
    followed_ = add(std::make_unique<FollowedChecker>(ConfirmingCopies(options_)));
    jumps_ = add(std::make_unique<JumpsChecker>(followed_->model(), KeepsLog(options_)));
    bounds_ = add(std::make_unique<FollowerBoundsChecker>());
    restorable_ = add(std::make_unique<RestorableChecker>(*followed_, *jumps_, keep_));
    if (FollowsClone(options_)) add(std::make_unique<CloneNamer>(cluster_));
    return all;
  }

  void Start(Actor::Options options, Actor::Body body) {
    actors_.emplace_back(
        scheduler(), std::move(options), std::move(body),
        [this](const std::string& line) { world_.Say(line); }, prng_.Next());
  }

  void StartActors() {
    const Duration often = Duration::Millis(1500) + DrawUpTo(prng_, Duration::Seconds(6));
    if (LosesObjects(options_)) users_.StartLosingObjects();
    const auto backup = [this](Actor& actor) { users_.RunBackup(actor, cluster_); };
    Start({"consumer", often}, [this](Actor& actor) { consumer_.Run(actor, cluster_); });
    Start({"backup", often, 600}, backup);
    if (prng_.OneIn(3)) Start({"second backup", often, 600}, backup);
    Start({"expiry", Duration::Seconds(15)}, [this](Actor& actor) { users_.RunExpiry(actor); });
    Start({"upkeep", often}, [this](Actor& actor) { users_.RunSnapshotsAndVerify(actor); });
    if (prng_.OneIn(2)) return;
    region_ = std::make_unique<Region>(
        scheduler(), options_, [this](const std::string& line) { world_.Say("target: " + line); },
        prng_.Next());
    region_->StartFaults(Duration::Seconds(5));
    scheduler().After(Duration::Seconds(3), [this, often] {
      Start({"restore", often, 500},
            [this](Actor& actor) { users_.RunRestores(actor, region_->cluster()); });
    });
  }

  void EndFaults() {
    for (Actor& actor : actors_) actor.EndFaults();
    if (region_ != nullptr) region_->EndFaults();
    consumer_.EndStalls();
    users_.EndFaults();
  }

  std::string Finish() {
    std::string lag;
    if (!cluster_.names.empty()) {
      lag = "the volume does not open";
      Start({"auditor"}, [&](Actor& actor) { Audit(actor, lag); });
      world_.RunUntilDone(kCatchUpBound, [&] { return lag.empty(); });
    }
    if (lag.empty() && LosesObjects(options_)) {
      world_.RunFor(Duration::Seconds(5));  // for a pass
      users_.set_kept_up(true);
      world_.RunFor(keep_ * 3);
      users_.set_kept_up(false);
    }
    for (Actor& actor : actors_) actor.Stop();
    if (!lag.empty()) return absl::StrCat("I22 jumps: ", lag, "; ", users_.Describe());
    // After a backtrack, nodes keep log above their peers' SCLs.
    if (KeepsLog(options_) && !followed_->model().WasBacktracked(kVolume)) CheckAbandonedLog();
    return "";
  }

  // Sets `lag` to what has not caught up, until all has.
  void Audit(Actor& actor, std::string& lag) {
    SimSite site({actor, cluster_});
    auto newest = site.ReadVolume(kFollowedVolume);
    // As ClusterClient::Open does: a refused backtrack may have left a clone sealed, with no writer.
    if (FollowsClone(options_) && backtrack::NeedsRecovery(newest.status()) &&
        site.cluster().Open(kFollowedVolume, {}).ok()) {
      newest = site.ReadVolume(kFollowedVolume);
    }
    if (!newest.ok() || lag.empty()) return;
    // A clone's last writer is dead, so some segments may have heard of later commits.
    const auto is_current = [&, head = newest->read_point](std::optional<Lsn> lsn) {
      return lsn == head || (FollowsClone(options_) && lsn > head);
    };
    const std::string behind = absl::StrCat("LSN ", newest->read_point.value(), " is not ");
    while (actor.Sleep(Duration::Millis(100))) {
      const std::vector<backup::Range> ranges = restorable_->catalog().Ranges();
      if (!consumer_.position().has_value() || !is_current(consumer_.position()->lsn)) {
        lag = behind + "followed: the consumer " + consumer_.Describe();
      } else if (ranges.empty() || !is_current(ranges.back().last_state)) {
        lag = behind + "in the archive";
      } else if (region_ != nullptr && !is_current(users_.restored())) {
        lag = behind + "restored";
      } else {
        lag = users_.Verify(actor, backup::VerifyDepth::kAll) ? "" : behind + "verified";
        if (lag.empty()) return;
      }
    }
  }

  void CheckAbandonedLog() {
    Fabric& fabric = world_.fabric();
    world_.RunFor(Duration::Millis(500));  // a request may be late
    for (NodeIndex node = 0; node < fabric.nodes(); ++node) {
      fabric.node(node).JumpAhead(Duration::Seconds(7200));
    }
    const auto coalesced_boxcars = [&](NodeIndex node) {
      size_t count = 0;
      SimNode& at = fabric.node(node);
      for (const auto& segment : at.core()->Describe(at.process().now())) {
        const auto visit = [&](Lsn first_lsn, const BytesRef&) {
          count += first_lsn <= segment.coalesced ? 1 : 0;
          return true;
        };
        INVARIANT(at.disk().ScanLog(segment.pg, segment.timeline, Lsn(), visit).ok());
      }
      return count;
    };
    for (NodeIndex node = 0; node < fabric.nodes(); ++node) {
      world_.RunUntilDone(kCatchUpBound, [&] { return coalesced_boxcars(node) == 0; });
      bounds_->OnAbandonedLog(node, coalesced_boxcars(node));
    }
  }

  const SimOptions& options_;
  Prng prng_;
  const Duration keep_;
  SimCluster cluster_;
  // The world owns these.
  FollowedChecker* followed_ = nullptr;
  JumpsChecker* jumps_ = nullptr;
  FollowerBoundsChecker* bounds_ = nullptr;
  RestorableChecker* restorable_ = nullptr;
  World world_;
  LogConsumer consumer_;
  ArchiveUsers users_;
  std::unique_ptr<Region> region_;  // null: nothing is restored in this run
  std::deque<Actor> actors_;
};

Verdict RunBackup(const SimOptions& options, const FaultPlan& plan, const World::Narrate& narrate) {
  return BackupRun(options, narrate).Run(plan);
}

// With a short grace period only crashes occur, after which a follower reconnects in time.
void KeepLog(SimOptions& options, bool short_grace) {
  // An automatic log limit would shrink on full disks.
  options.retention = {.window_ms = kEndlessRetentionMs, .log_bytes = uint64_t{2} << 30};
  options.fragile = 0;
  options.hold_grace = Duration::Seconds(short_grace ? 5 : 600);
  for (size_t i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (kind == FaultKind::kJumpNode || kind == FaultKind::kJumpWriter || short_grace) {
      options.fault_weights[i] = 0;
    }
    const bool is_crash = kind == FaultKind::kPowerAll || kind == FaultKind::kKillWriter;
    if (short_grace && is_crash) options.fault_weights[i] = 1;
  }
}

}  // namespace

SimOptions DrawBackupOptions(uint64_t seed) {
  Prng prng(seed ^ 0x61726368697665ULL);
  SimOptions options = seed % 4 == 2 ? DrawRepairOptions(seed) : DrawOptions(seed);
  options.own_run = OwnRun{"--backup", RunBackup};
  options.spare_machines = 12;
  options.safety = Duration::Seconds(18);
  options.pages_per_pg = std::min<uint32_t>(options.pages_per_pg, 16);
  options.load.pages = std::min(options.load.pages, 3 * options.pages_per_pg);
  options.load.think = std::max(options.load.think, Duration::Millis(20) * options.load.clients);
  options.load.read_every = Duration::Millis(500);
  options.writer.boxcar_target_bytes =
      std::min(options.writer.boxcar_target_bytes, kLargestBoxcarTarget);
  options.writer.packs_log = prng.OneIn(3);
  options.clones = CloneLoad();
  if (seed % 4 == 0) KeepLog(options, /*short_grace=*/seed % 8 == 0);
  if (seed % 8 == 3) {
    options.fragile = 0;  // a clone may be on four disks only
    options.clones = {Duration::Seconds(1), Duration::Seconds(8), 1, Duration::Seconds(3)};
  }
  return options;
}

}  // namespace hexad::sim
