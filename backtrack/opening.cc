// Opening: polls, promises, and the walk from one phase to the next.
#include "backtrack/opening.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "backtrack/opening_run.h"
#include "backtrack/polled_volume.h"
#include "quorum/base/check.h"
#include "quorum/base/core.h"
#include "quorum/base/marks.h"

namespace hexad::backtrack {

static_assert(Core<Opening>);

using quorum::RefusalReason;
using quorum::Refused;

Opening::Opening(OpeningOptions options) : run_(std::make_unique<OpeningRun>(std::move(options))) {}
Opening::~Opening() = default;
void Opening::Step(const Input& in, Instant now, Effects& out) { run_->Step(in, now, out); }
Instant Opening::NextDeadline() const { return run_->NextDeadline(); }
void Opening::CheckInvariants() const { run_->CheckInvariants(); }
std::string Opening::Describe() const { return run_->Describe(); }
std::vector<OpeningCount> Opening::Count() const { return run_->Count(); }

namespace {

// What an answer said about its history is well-formed, and of this timeline.
bool IsUsable(const quorum::PgPath& begun, const std::optional<quorum::Manifest>& manifest,
              TimelineId timeline) {
  if (!begun.Check().ok() || begun.path.timeline() != timeline) return false;
  return !manifest.has_value() || (manifest->Check().ok() && manifest->timeline == timeline);
}

// The newest of these, if it is newer than what is known.
std::optional<quorum::Manifest> NewerThan(const quorum::Manifest& known,
                                          const std::vector<const quorum::Manifest*>& manifests) {
  const auto newest = std::max_element(
      manifests.begin(), manifests.end(),
      [](const quorum::Manifest* a, const quorum::Manifest* b) { return b->IsNewerThan(*a); });
  if (newest == manifests.end() || !(*newest)->IsNewerThan(known)) return std::nullopt;
  quorum::Manifest offered = **newest;
  // A clone's fork holds R back where it is known: the highest one bounds every GC floor.
  for (const quorum::Manifest* other : manifests) {
    offered.retained_from = std::max(offered.retained_from, other->retained_from);
  }
  return offered;
}

// `polled`: the answers of the first PG.
absl::Status CheckMayFence(const OpeningOptions& options, const quorum::Manifest& known,
                           const std::vector<const quorum::Polled*>& polled) {
  const quorum::Manifest* newest = &known;
  for (const quorum::Polled* answer : polled) {
    if (answer->manifest && answer->manifest->IsNewerThan(*newest)) newest = &*answer->manifest;
  }
  absl::Status admitted = CheckWriter(newest->replication, options.claim, known.name);
  if (!admitted.ok() || options.mode != OpenMode::kAutomatic) return admitted;
  const quorum::Polled* heard = HeardWriter(polled, options.writer_silence);
  if (heard == nullptr) return absl::OkStatus();
  SOMETIMES(opening_keeps_off_a_living_writer);
  return LiveWriterError(absl::StrCat("another writer holds volume ", known.name,
                                      ": its last heartbeat was ", heard->writer_silent_ms,
                                      " ms ago (epoch ", heard->from.epoch.number, ")"));
}

template <class Told>
const quorum::Manifest* ManifestIn(const std::optional<Told>& told) {
  return told.has_value() && told->manifest.has_value() ? &*told->manifest : nullptr;
}

}  // namespace

OpeningRun::OpeningRun(OpeningOptions options)
    : options_(std::move(options)),
      prng_(options_.seed),
      pgs_({.retry_after = options_.retry_after, .answer_grace = options_.answer_grace}) {
  INVARIANT(options_.named.pgs.size() == 1);
  INVARIANT(options_.retry_after > Duration() && options_.answer_grace > Duration());
  for (const quorum::Membership& known : options_.known) pgs_.Remember(known);
}

void OpeningRun::Step(const OpeningInput& in, Instant now, Opening::Effects& out) {
  now_ = now;
  out_ = &out;
  std::visit([&](const auto& i) { On(i); }, in);
  if (phase_ != Phase::kIdle && phase_ != Phase::kDone) Advance();
  out_ = nullptr;
}

// --- inputs --------------------------------------------------------------------------------------

void OpeningRun::On(const OpeningStart&) {
  INVARIANT(phase_ == Phase::kIdle);
  Restart();
  Enter(Phase::kPolling);
}

void OpeningRun::On(const quorum::NodeUp& up) {
  On(quorum::NodeDown{up.node});
  pgs_.NodeUp(up);
  distrusted_.erase(up.node);
  // It may have restarted: what it answered stays true on its disk, but what it holds in memory for
  // this opening is gone. It walks the line again.
  pgs_.ForEachOn(up.node, [](Pg& pg, int member) {
    pg.members[member] = Member{};
    pg.refills.Up(member);
  });
}

void OpeningRun::On(const quorum::NodeDown& down) {
  pgs_.NodeDown(down.node);
  pgs_.ForEachOn(down.node, [](Pg& pg, int member) { pg.refills.Down(member); });
}

void OpeningRun::On(const OpeningTick&) {
  if (phase_ == Phase::kBackingOff && now_ >= resume_at_) {
    Enter(Phase::kPolling);
  }
  if (phase_ == Phase::kConfirming && now_ >= resume_at_) Enter(Phase::kPollingAgain);
  for (Pg& pg : pgs_) {
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      Member& member = pg.members[i];
      if (pgs_.IsLate(member, now_) || BUGGIFY(opening_asks_again_early)) member.waiting = false;
      pg.refills.Tick(i, now_);
    }
  }
}

void OpeningRun::On(const quorum::NodeAnswered& answered) {
  if (phase_ == Phase::kDone) return;
  if (pgs_.Learn(answered.answer)) {
    // The PG has forgotten its answers. Up to the promises nothing else rests on them. Later the
    // opening starts over, without a pause: nobody contends.
    pgs_.Stamp(manifest_);
    if (phase_ == Phase::kPolling || phase_ == Phase::kSealing || phase_ == Phase::kBackingOff)
      return;
    return StartOverNow();
  }
  if (phase_ == Phase::kIdle || phase_ == Phase::kBackingOff) return;
  pgs_.Answered(answered, [this](Pg& pg, int member, const auto& answer) {
    if constexpr (requires { OnAnswer(pg, member, answer); }) OnAnswer(pg, member, answer);
  });
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::Polled& polled) {
  Member& m = pg.members[member];
  const bool brief = options_.mode != OpenMode::kSnapshot;
  if (!brief && !IsUsable(polled.begun, polled.manifest, options_.named.timeline)) return;
  highest_seen_ =
      std::max({highest_seen_, polled.from.epoch.number, polled.begun.path.epoch().number});
  if (phase_ == Phase::kRefilling && !lease_.OnPolled(member, polled, now_)) return StartOver();
  if (phase_ != Phase::kPolling && phase_ != Phase::kPollingAgain) return;
  if (polled.round != poll_round_) {
    SOMETIMES(opening_leaves_out_a_stale_poll);
    return;
  }
  // What is complete is judged by the highest SCL of a read quorum: it needs members that still
  // hold all that they acknowledged. This one is asked again until its peers have refilled it.
  if ((phase_ == Phase::kPollingAgain || ConfirmsNewest(options_)) && polled.damaged) {
    SOMETIMES(snapshot_leaves_out_a_damaged_segment);
    return;
  }
  m.waiting = false;
  m.polled = polled;
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::Promised& promised) {
  if (promised.from.epoch != epoch_ || phase_ < Phase::kSealing) return;
  if (!IsUsable(promised.begun, promised.manifest, options_.named.timeline)) return;
  pg.members[member].waiting = false;
  pg.members[member].promised = promised;
}

void OpeningRun::OnAnswer(Pg& pg, int member, const Refused& refused) {
  highest_seen_ = std::max(highest_seen_, refused.promised.number);
  Member& m = pg.members[member];
  const bool polling = phase_ == Phase::kPolling || phase_ == Phase::kPollingAgain;
  if (refused.from.epoch != epoch_) return;
  if (refused.reason == RefusalReason::kStaleEpoch) {
    if (polling) return;
    // A repeated Seal has arrived after this attempt's own Begin. A real outbid shows at the retry.
    if (phase_ == Phase::kBeginning && refused.promised == epoch_) return;
    SOMETIMES(opening_outbid);
    StartOver();
    return;
  }
  if (refused.reason == RefusalReason::kOverloaded && pg.refills.IsStoring(member)) {
    timeout_.Extend(now_);
  }
  pg.refills.Refused(member, now_);
  if (refused.reason == RefusalReason::kNotPromised) {
    m.promised.reset();
    m.inventory.reset();
    m.told_parent = false;
  } else if (refused.reason == RefusalReason::kUnknownSegment) {
    if (std::exchange(m.created, false)) return;  // and lost it again: not at once
    if (std::exchange(m.unknown, true)) return;
    SOMETIMES(opening_meets_segment_that_was_never_created);
    // From here on it is created, at once. Before the inventories it is only created if no read
    // quorum is left without it: a new segment has no records to offer.
    if (next_.has_value() && next_->is_recovered()) m.waiting = false;
  }
  // Every other refusal leaves `waiting` set: the member is asked again after retry_after.
}

// --- moving on -----------------------------------------------------------------------------------

void OpeningRun::Enter(Phase phase) {
  phase_ = phase;
  timeout_.Restart(now_);
  poll_round_ = prng_.Next();
  pgs_.AskAnew();
  for (Pg& pg : pgs_) {
    pg.refills.Stop();
    if (phase != Phase::kPollingAgain) continue;
    for (Member& member : pg.members) member.polled.reset();
  }
}

// Contenders that keep outnumbering each other part by random pauses. Each pause may be twice as
// long as the one before, so that however slow an opening is, one of them has the time for it.
void OpeningRun::StartOver() {
  const auto spread = static_cast<uint64_t>(pause_.millis());
  resume_at_ = now_ + Duration::Millis(20 + static_cast<int64_t>(prng_.Below(spread)));
  pause_ = std::min(pause_ * 2, kLongestPause);
  Restart();
  Enter(Phase::kBackingOff);
}

void OpeningRun::StartOverNow() {
  // Some segments may have begun this epoch: the next attempt must not give it another fork.
  highest_seen_ = std::max(highest_seen_, epoch_.number);
  Restart();
  Enter(Phase::kPolling);
}

void OpeningRun::Restart() {
  manifest_ = options_.named;
  pgs_.StartWith(manifest_.pgs.front());
  pgs_.Stamp(manifest_);
  next_.reset();
  snapshot_.reset();
  search_ = CommitSearch(options_.backtrack.value_or(Lsn()));
  offered_read_only_ = false;
}

void OpeningRun::Fail(absl::Status status) {
  out_->push_back(OpeningFailed{std::move(status)});
  Enter(Phase::kDone);
}

void OpeningRun::Advance() {
  for (Phase before = Phase::kIdle; before != phase_;) {
    before = phase_;
    switch (phase_) {
      case Phase::kPolling:
        AfterPolls();
        break;
      case Phase::kPollingAgain:
        AfterSecondPolls();
        break;
      case Phase::kSealing:
        AfterPromises();
        break;
      case Phase::kInventory:
        AfterInventories();
        break;
      case Phase::kRefilling:
        AfterRefills();
        break;
      case Phase::kLocating:
        AfterFound();
        break;
      case Phase::kBeginning:
        AfterBegins();
        break;
      case Phase::kIdle:
      case Phase::kConfirming:
      case Phase::kBackingOff:
      case Phase::kDone:
        break;
    }
  }
  pgs_.Ask(
      now_, *out_, [this](const Pg&, const Member& member) { return member.HasAnswered(phase_); },
      [this](const Pg& pg, const Member& member) { return NextFor(pg, member); });
  if (phase_ == Phase::kDone || phase_ == Phase::kBackingOff) return;
  pgs_.PollStrangers(manifest_.timeline, now_, *out_);
}

void OpeningRun::AfterPolls() {
  if (!pgs_.ReadQuorums([](const Member& m) { return m.polled.has_value(); }, now_)) return;
  if (options_.mode == OpenMode::kSnapshot) return ChooseReadPoint();
  const auto polled =
      pgs_.Collect([](const Member& m) { return m.polled.has_value() ? &*m.polled : nullptr; });
  absl::Status may_fence = CheckMayFence(options_, manifest_, polled.front());
  if (!may_fence.ok()) return Fail(std::move(may_fence));
  if (highest_seen_ == UINT32_MAX) {
    return Fail(absl::DataLossError(
        absl::StrCat("volume ", manifest_.name, ": a segment names the last epoch there is")));
  }
  epoch_ = EpochId{highest_seen_ + 1, options_.claimant};
  Enter(Phase::kSealing);
}

// The first PG's promises name the manifest; every PG it lists is sealed as well. The old writer
// can add no PG after that: writing the manifest needs a write quorum of the first PG, which is
// fenced.
void OpeningRun::AfterPromises() {
  if (!pgs_.ReadQuorums([](const Member& m) { return m.promised.has_value(); }, now_)) return;
  const auto offered = pgs_.Collect([](const Member& m) { return ManifestIn(m.promised); });
  const Geometry geometry = TakeNewest(offered.front());
  if (geometry == Geometry::kOther) return StartOver();
  if (geometry == Geometry::kGrown) {
    SOMETIMES(opening_seals_pgs_that_grew);
    return;
  }
  absl::Status admitted = CheckWriter(manifest_.replication, options_.claim, manifest_.name);
  if (!admitted.ok()) return Fail(std::move(admitted));
  const auto lost = [this](const std::string& why) {
    Fail(absl::DataLossError(absl::StrCat("volume ", manifest_.name, ": ", why)));
  };
  auto histories = NewestCommonHistory(pgs_.Collect(
      [](const Member& m) { return m.promised.has_value() ? &m.promised->begun : nullptr; }));
  if (!histories.ok()) return lost(std::string(histories.status().message()));
  if (histories->front().path.epoch() >= epoch_) {
    return lost("a segment promised an epoch that began long ago");
  }
  for (Pg& pg : pgs_) {
    const quorum::PgPath& parent = (*histories)[pgs_.IndexOf(pg)];
    for (Member& member : pg.members) {
      member.told_parent = member.promised.has_value() && member.promised->begun == parent;
    }
  }
  const EpochId parent_epoch = histories->front().path.epoch();
  lease_ = LeaseWait(options_, parent_epoch, EnvelopeFor(pgs_[0]), pgs_[0].membership);
  next_.emplace(manifest_.name, epoch_, *std::move(histories), options_.lal);
  provisional_ = !pgs_.WriteQuorums([](const Member& m) { return m.promised.has_value(); });
  Enter(Phase::kInventory);
}

OpeningRun::Geometry OpeningRun::TakeNewest(const std::vector<const quorum::Manifest*>& manifests) {
  auto offered = NewerThan(manifest_, manifests);
  if (!offered.has_value()) return Geometry::kSame;
  if (!pgs_.AreFirstOf(offered->pgs)) return Geometry::kOther;
  manifest_ = *std::move(offered);
  const bool grown = pgs_.Grow(manifest_.pgs);
  pgs_.Stamp(manifest_);
  return grown ? Geometry::kGrown : Geometry::kSame;
}

// --- reading without opening (polled_volume.h) ---------------------------------------------------

void OpeningRun::ChooseReadPoint() {
  const auto manifests = pgs_.Collect([](const Member& m) { return ManifestIn(m.polled); });
  const Geometry geometry = TakeNewest(manifests.front());
  if (geometry == Geometry::kOther) return StartOver();
  if (geometry == Geometry::kGrown) return;
  snapshot_ = SnapshotSearch::Begin(options_, manifest_, PolledVolume(PolledPgs(pgs_)), now_);
  snapshot_.has_value() ? Enter(Phase::kPollingAgain) : StartOver();
}

void OpeningRun::AfterSecondPolls() {
  if (!pgs_.ReadQuorums([](const Member& m) { return m.polled.has_value(); }, now_)) return;
  // A volume that grew meanwhile may have records at or below the read point in the new PG.
  const auto manifests = pgs_.Collect([](const Member& m) { return ManifestIn(m.polled); });
  const auto first = quorum::RoleClaim::Of(manifest_.replication);
  if (TakeNewest(manifests.front()) != Geometry::kSame) {
    SOMETIMES(snapshot_meets_growth);
    return StartOver();
  }
  // After a demotion, the VDL that was heard may be a replayer's.
  if (!CheckWriter(manifest_.replication, first, manifest_.name).ok()) return StartOver();
  auto verdict = snapshot_->Take(PolledVolume(PolledPgs(pgs_)), manifest_, now_);
  if (const auto* failed = std::get_if<absl::Status>(&verdict)) return Fail(*failed);
  if (const auto* again = std::get_if<SnapshotSearch::StartOver>(&verdict))
    return again->at_once ? StartOverNow() : StartOver();
  if (const auto* poll = std::get_if<SnapshotSearch::PollAgain>(&verdict)) {
    if (poll->lacks_quorum) pgs_.WaitLongerForWriteQuorums();
    resume_at_ = poll->at;
    return Enter(Phase::kConfirming);
  }
  out_->push_back(std::get<OpenedReadOnly>(std::move(verdict)));
  Enter(Phase::kDone);
}

}  // namespace hexad::backtrack
