// --mirror: two regions. In each, a client writes whenever it can, a mirror follows the other region,
// and a reader and a follower look at the volume, while an operator changes the roles.
#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "replication/mirror/mirror.h"
#include "replication/mirror/role_changes.h"
#include "tests/sim/replication/log_consumer.h"
#include "tests/sim/replication/region.h"
#include "tests/sim/replication/role_operator.h"
#include "tests/sim/replication/workloads.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

// A mirror needs several round trips to hold the commit that it copies (docs/guides/mirrors.md).
constexpr int64_t kRetentionForACopyMs = 1000;

class MirrorRun {
 public:
  MirrorRun(const SimOptions& options, const World::Narrate& narrate);
  Verdict Run();

 private:
  Actor& Start(Actor::Options options, Actor::Body body);
  void StartRegion(size_t side, Duration fault_every);
  void CreateVolume(Actor& actor);
  void RunClient(Actor& actor, size_t side);
  compute::Mtr DrawMtr(Prng& prng);
  std::optional<Lsn> DrawCommit(Prng& prng, size_t side);
  void RunMirror(Actor& actor, size_t side);
  void RunReader(Actor& actor, size_t side);
  void Audit(Actor& actor, std::string& lag);

  // Fails the run unless `done` becomes true within a virtual minute.
  void Await(const std::function<std::string()>& what, const std::function<bool()>& done);
  void Tell(const Event& event);
  void Say(const std::string& line) const;
  void Fail(FailureClass failure, const std::string& message);
  bool failed() const { return verdict_.failure != FailureClass::kNone; }
  SimCluster& cluster(size_t side) { return regions_[side].cluster(); }

  const SimOptions& options_;
  const World::Narrate& narrate_;
  Prng prng_;
  Verdict verdict_;
  Scheduler scheduler_;
  FollowedChecker followed_{ConfirmingCopies(options_)};
  JumpsChecker jumps_{followed_.model(), /*log_is_kept=*/false};
  FollowerBoundsChecker bounds_;
  MirroredChecker mirrored_{followed_.model()};
  OnePrimaryChecker one_primary_{followed_.model()};
  const std::array<Checker*, 5> checkers_ = {&followed_, &jumps_, &bounds_, &mirrored_,
                                             &one_primary_};
  std::deque<Region> regions_;
  std::deque<LogConsumer> consumers_;  // by region
  std::optional<RoleOperator> operator_;
  bool has_faults_ = true;
  bool clients_write_ = true;
  Instant clients_pause_at_ = Instant::Never();
  uint64_t mtrs_ = 0;
  uint64_t clones_left_ = 0;
  std::array<std::string, 2> mirror_ends_;  // the last error of each region's mirror
  std::deque<Actor> actors_;
};

MirrorRun::MirrorRun(const SimOptions& options, const World::Narrate& narrate)
    : options_(options), narrate_(narrate), prng_(options.seed ^ 0x6d6972726f72ULL) {
  for (size_t side = 0; side < 2; ++side) {
    const auto say = [this, side](const std::string& line) {
      Say(absl::StrCat("region ", side, ": ", line));
    };
    regions_.emplace_back(scheduler_, options, say, prng_.Next());
    cluster(side).tell = [this](const Event& event) { Tell(event); };
    consumers_.emplace_back(LogConsumer::Checkers{followed_, jumps_, bounds_}, kMirroredVolume,
                            [this](uint64_t digest) { mirrored_.OnPages("a follower", digest); });
  }
  operator_.emplace(std::array{&cluster(0), &cluster(1)}, mirrored_, one_primary_,
                    /*promotes=*/options.seed % 2 == 0);
  // A clone holds back retention, because no repairer releases it.
  if (prng_.OneIn(2)) clones_left_ = 4;
}

Actor& MirrorRun::Start(Actor::Options options, Actor::Body body) {
  return actors_.emplace_back(
      scheduler_, std::move(options), std::move(body),
      [this](const std::string& line) { Say(line); }, prng_.Next());
}

void MirrorRun::StartRegion(size_t side, Duration fault_every) {
  const auto named = [side](const char* what) { return absl::StrCat(what, " ", side); };
  Start({named("client"), fault_every * 2}, [this, side](Actor& a) { RunClient(a, side); });
  Start({named("mirror"), fault_every, 1000}, [this, side](Actor& a) { RunMirror(a, side); });
  Start({named("reader")}, [this, side](Actor& a) { RunReader(a, side); });
  Start({named("consumer"), fault_every},
        [this, side](Actor& a) { consumers_[side].Run(a, cluster(side)); });
  if (!prng_.OneIn(3)) regions_[side].EnablePartitions();
  regions_[side].StartFaults(fault_every);
}

void MirrorRun::CreateVolume(Actor& actor) {
  actor.Sleep(Region::kFormedAfter);
  const compute::CreateOptions create{.pages_per_pg = options_.pages_per_pg,
                                      .retention = options_.retention};
  INVARIANT(SimSite({actor, cluster(0)}).cluster().Create(kMirroredVolume, create).ok());
  one_primary_.OnPromotion(cluster(0).names.at(kMirroredVolume).timeline, 0);
}

// --- clients -------------------------------------------------------------------------------------

// The number on page 0 makes each state unique.
compute::Mtr MirrorRun::DrawMtr(Prng& prng) {
  const LoadOptions& load = options_.load;
  const auto draw_page = [&] { return PageNo(1 + static_cast<uint32_t>(prng.Below(load.pages))); };
  compute::Mtr mtr(ModelPages::kPageSize);
  if (prng.Below(1000) < load.truncates_per_mille) mtr.Truncate(draw_page());
  INVARIANT(mtr.Write(PageNo(0), 0, absl::StrCat(++mtrs_)).ok());
  for (uint64_t count = prng.Below(prng.OneIn(4) ? load.largest_mtr : 3); count > 0; --count) {
    const PageNo page = draw_page();
    if (prng.Below(1000) < load.clears_per_mille) {
      mtr.Clear(page);
      continue;
    }
    const size_t length = 1 + prng.Below(prng.OneIn(8) ? 900 : 60);
    const auto offset = static_cast<uint32_t>(prng.Below(ModelPages::kPageSize - length));
    INVARIANT(mtr.Write(page, offset, std::string(length, static_cast<char>(prng.Next()))).ok());
  }
  return mtr;
}

// One of the volume's last commits, which may be a replayer's incomplete one.
std::optional<Lsn> MirrorRun::DrawCommit(Prng& prng, size_t side) {
  const auto entry = cluster(side).names.find(kMirroredVolume);
  if (entry == cluster(side).names.end()) return std::nullopt;
  const auto& commits = followed_.model().CommitsOf(entry->second.timeline);
  if (commits.empty()) return std::nullopt;
  const uint64_t back = prng.Below(std::min<size_t>(commits.size(), prng.OneIn(2) ? 5 : 40));
  return std::next(commits.rbegin(), static_cast<ptrdiff_t>(back))->first;
}

void MirrorRun::RunClient(Actor& actor, size_t side) {
  SimSite site({actor, cluster(side)});
  Prng& prng = actor.prng();
  compute::OpenOptions open;
  open.automatic = !has_faults_ || prng.OneIn(2);
  const auto volume = site.cluster().Open(kMirroredVolume, open);
  if (!volume.ok()) return;
  const auto backtrack_every = static_cast<uint64_t>(options_.load.backtrack_every.millis());
  while (actor.SleepUpTo(options_.load.think * 2) && clients_write_) {
    if (scheduler_.now() >= clients_pause_at_) continue;
    if (has_faults_ && backtrack_every > 0 &&
        prng.Below(backtrack_every) < static_cast<uint64_t>(options_.load.think.millis())) {
      const Lsn target = DrawCommit(prng, side).value_or(Lsn(1));
      one_primary_.OnBacktrack(site.WallClock());
      const absl::Status status = (*volume)->Backtrack(target).status();
      actor.Say(absl::StrCat("backtracks to ", target.value(), ": ", status.ToString()));
      if (!status.ok() && !absl::IsOutOfRange(status)) return;
    }
    const quorum::Manifest manifest = (*volume)->Status().manifest;
    const auto commit = (*volume)->Commit(DrawMtr(prng));
    if (!commit.ok() || !(*volume)->WaitDurable(*commit, Duration::Seconds(5)).ok()) return;
    ++verdict_.mtrs_acked;
    one_primary_.OnAcknowledged(manifest.timeline, manifest.replication.term, *commit);
  }
}

void MirrorRun::RunReader(Actor& actor, size_t side) {
  SimSite site({actor, cluster(side)});
  Prng& prng = actor.prng();
  while (actor.SleepUpTo(Duration::Millis(1500)) && has_faults_) {
    std::optional<Lsn> at = prng.OneIn(2) ? DrawCommit(prng, side) : std::nullopt;
    std::string name = kMirroredVolume;
    if (clones_left_ > 0 && prng.OneIn(4)) {
      compute::CloneSpec spec{name, absl::StrCat("clone-", prng.Next()), {}, Lsn()};
      if (at.has_value()) spec.at = *std::exchange(at, std::nullopt);
      if (!site.cluster().Clone(spec).ok()) continue;
      clones_left_ -= clones_left_ > 0 ? 1 : 0;
      ++verdict_.clones;
      name = spec.name;
    }
    const auto contents = site.ReadVolume(name, at);
    if (!contents.ok()) continue;
    if (!contents->manifest.replication.is_primary()) SOMETIMES(sim_mirror_is_read);
    verdict_.pages_read += contents->manifest.pgs.size() * options_.pages_per_pg;
    mirrored_.OnPages(
        absl::StrCat("reader ", side, " of ", name, " at LSN ", contents->read_point.value()),
        contents->digest);
  }
}

// As the product's supervisor: a mirror follows its peer, and a primary compares terms with it.
void MirrorRun::RunMirror(Actor& actor, size_t side) {
  const auto observe = [this](TimelineId timeline, const quorum::ReplicationState& state) {
    mirrored_.OnState(timeline, state);
  };
  SimSite local({actor, cluster(side)}, observe);
  SimSite remote({actor, cluster(1 - side), /*is_far=*/true}, observe);
  Prng& prng = actor.prng();
  mirror::MirrorOptions options;
  options.publish_every = Duration::Millis(50) + DrawUpTo(prng, Duration::Millis(500));
  options.follower = DrawFollowerOptions(prng);
  options.replayer.batch_bytes = size_t{ModelPages::kPageSize} << prng.Below(4);
  options.note = [&](const std::string& line) { actor.Say(line); };
  do {
    const auto seen = follow::Inspect(local, kMirroredVolume);
    if (seen.ok() && seen->replication.role == quorum::VolumeRole::kMirror) {
      const absl::Status status = mirror::RunMirror(local, remote, kMirroredVolume, options);
      if (actor.alive()) mirror_ends_.at(side) = status.ToString();
      actor.Say("ends: " + status.ToString());
    } else if (seen.ok() && prng.OneIn(4)) {
      const auto demoted = mirror::DemoteSuperseded(local, remote, kMirroredVolume);
      const mirror::Demotion outcome = demoted.value_or(mirror::Demotion::kNone);
      if (outcome == mirror::Demotion::kLocal || outcome == mirror::Demotion::kPeer) {
        actor.Say("demotes a primary");
      }
    }
  } while (actor.SleepUpTo(Duration::Millis(700)));
}

// --- the run -------------------------------------------------------------------------------------

// Sets `lag` to what has not caught up, until all has.
void MirrorRun::Audit(Actor& actor, std::string& lag) {
  std::vector<uint64_t> digests;
  for (size_t side = 0; side < 2 && !lag.empty(); ++side) {
    SimSite site({actor, cluster(side)});
    const auto contents = site.ReadVolume(kMirroredVolume);
    lag = absl::StrCat("region ", side, " to serve reads");
    if (!contents.ok()) return;
    lag = absl::StrCat("consumer ", side, ", which ", consumers_[side].Describe(), ", to reach ",
                       contents->read_point.value());
    const auto& position = consumers_[side].position();
    if (!position.has_value() || position->lsn != contents->read_point) return;
    lag = "the mirror to catch up";
    if (contents->manifest.replication.is_primary() != (side == operator_->primary())) return;
    if (side == 1 && digests.front() != contents->digest) return;
    digests.push_back(contents->digest);
    for (const auto& [name, entry] : cluster(side).names) {
      if (name.find("-lost-") == std::string::npos) continue;
      const auto clone = site.ReadVolume(name);
      lag = absl::StrCat("clone ", name, " to serve reads: ", clone.status().ToString());
      if (!clone.ok()) return;
      digests.push_back(clone->digest);
    }
  }
  if (!digests.empty()) one_primary_.OnEnd(digests);
  lag.clear();
}

Verdict MirrorRun::Run() {
  const auto waits_for = [](const char* what) { return [what] { return std::string(what); }; };
  bool is_created = false;
  Actor& creator = Start({"creator"}, [&](Actor& actor) {
    CreateVolume(actor);
    is_created = true;
    actor.Sleep(Duration::Seconds(1));
  });
  Await(waits_for("the volume"), [&] { return is_created; });
  creator.Stop();
  const Duration fault_every = Duration::Seconds(2) + DrawUpTo(prng_, Duration::Seconds(8));
  for (size_t side = 0; side < 2; ++side) StartRegion(side, fault_every);
  const auto operate = [this](Actor& actor) { operator_->Run(actor); };
  Start({"operator", fault_every / 2, 500}, operate);
  Actor* const rival = prng_.OneIn(4) ? &Start({"rival", fault_every, 500}, operate) : nullptr;
  const Instant end = scheduler_.now() + options_.safety;
  Await(waits_for("time to pass"), [&] { return scheduler_.now() >= end; });

  Say("CONVERGENCE: the faults end");
  has_faults_ = false;
  if (rival != nullptr) rival->Stop();
  for (Actor& actor : actors_) actor.EndFaults();
  for (Region& region : regions_) region.EndFaults();
  for (LogConsumer& consumer : consumers_) consumer.EndStalls();
  operator_->Settle();
  if (options_.retention.window_ms < kRetentionForACopyMs) {
    clients_pause_at_ = scheduler_.now() + Duration::Seconds(30);
  }
  Await([&] { return "a switch; the operator " + operator_->last_command(); },
        [&] { return operator_->is_settled(); });
  clients_pause_at_ = Instant::Never();
  const uint64_t wanted = verdict_.mtrs_acked + 3;
  Await(waits_for("commits after the switch"), [&] { return verdict_.mtrs_acked >= wanted; });
  clients_write_ = false;
  std::string lag = "the audit";
  Start({"auditor"}, [&](Actor& actor) { Audit(actor, lag); });
  Await([&] { return lag; }, [&] { return lag.empty(); });
  for (Actor& actor : actors_) actor.Stop();
  verdict_.trace = scheduler_.trace();
  verdict_.at = scheduler_.now();
  return verdict_;
}

void MirrorRun::Await(const std::function<std::string()>& what, const std::function<bool()>& done) {
  constexpr uint64_t kStandstillTasks = 200'000;
  const Instant deadline = scheduler_.now() + Duration::Seconds(60);
  while (!failed() && !done()) {
    const Instant next = scheduler_.now() + Duration::Millis(5);
    for (uint64_t tasks = 0; !failed() && scheduler_.RunNext(next); ++tasks) {
      if (tasks == kStandstillTasks) Fail(FailureClass::kStandstill, "time stands still");
    }
    for (const Checker* checker : checkers_) {
      if (!checker->failure().has_value()) continue;
      Fail(FailureClass::kSafety, absl::StrCat(checker->name(), ": ", *checker->failure()));
    }
    if (next < deadline) continue;
    Fail(FailureClass::kConvergence,
         absl::StrCat("timed out waiting for ", what(), "; the mirrors last ended with ",
                      mirror_ends_[0], " and ", mirror_ends_[1]));
  }
}

void MirrorRun::Tell(const Event& event) {
  if (!std::holds_alternative<OfClone>(event)) return followed_.See(event);  // of a disk
  ++verdict_.events;
  const Event& own = *std::get<OfClone>(event).event;
  if (const auto* moved = std::get_if<VdlMoved>(&own)) scheduler_.Trace(moved->vdl.value());
  verdict_.openings += std::holds_alternative<EpochOpened>(own) ? 1 : 0;
  for (Checker* const checker : checkers_) checker->See(event);
}

void MirrorRun::Say(const std::string& line) const {
  if (narrate_ == nullptr) return;
  narrate_(absl::StrCat(scheduler_.now().nanos() / 1'000'000, " ms  ", line));
}

void MirrorRun::Fail(FailureClass failure, const std::string& message) {
  if (failed()) return;
  verdict_.failure = failure;
  verdict_.message = message;
}

Verdict RunMirrors(const SimOptions& options, const FaultPlan&, const World::Narrate& narrate) {
  return MirrorRun(options, narrate).Run();
}

}  // namespace

SimOptions DrawMirrorOptions(uint64_t seed) {
  SimOptions options = DrawOptions(seed);
  options.own_run = OwnRun{"--mirror", RunMirrors};
  options.safety = Duration::Seconds(20);
  options.nodes = 6;
  options.pages_per_pg = std::min<uint32_t>(options.pages_per_pg, 8);
  options.load.pages = std::min(options.load.pages, 2 * options.pages_per_pg);
  options.load.think =
      std::clamp(options.load.think / 2, Duration::Millis(30), Duration::Millis(150));
  options.writer.boxcar_target_bytes =
      std::min(options.writer.boxcar_target_bytes, kLargestBoxcarTarget);
  options.writer.packs_log = seed % 5 == 0;
  if (seed % 3 != 0) options.load.backtrack_every = Duration();
  options.clones = CloneLoad();
  std::ranges::fill(options.fault_weights, 0);  // the run draws its own faults
  return options;
}

}  // namespace hexad::sim
