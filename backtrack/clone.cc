#include "backtrack/clone.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::backtrack {

static_assert(Core<Clone>);

using quorum::CommitFound;
using quorum::Manifest;
using quorum::MemberSet;
using quorum::RefusalReason;

// What a segment has answered stays true on its disk: it counts also while the segment is down.
Clone::Clone(CloneOptions options)
    : options_(std::move(options)),
      prng_(options_.seed),
      pgs_({.only_who_is_up = false,
            .retry_after = options_.retry_after,
            .answer_grace = options_.answer_grace}) {
  INVARIANT(options_.parent.pgs.size() == 1);
  INVARIANT(options_.timeline != options_.parent.timeline);
  INVARIANT(quorum::CheckVolumeName(options_.name).ok());
  INVARIANT(options_.retry_after > Duration() && options_.answer_grace > Duration());
}

void Clone::Step(const Input& in, Instant now, Effects& out) {
  now_ = now;
  out_ = &out;
  std::visit([&](const auto& i) { On(i); }, in);
  if (phase_ != Phase::kIdle && phase_ != Phase::kDone) Advance();
  out_ = nullptr;
}

// --- inputs --------------------------------------------------------------------------------------

void Clone::On(const CloneStart&) {
  INVARIANT(phase_ == Phase::kIdle);
  started_at_ = now_;
  Restart();
}

void Clone::On(const quorum::NodeUp& up) { pgs_.NodeUp(up); }
void Clone::On(const quorum::NodeDown& down) { pgs_.NodeDown(down.node); }

void Clone::On(const CloneTick&) {
  if (phase_ == Phase::kIdle || phase_ == Phase::kDone) return;
  if (now_ - started_at_ >= options_.give_up_after) {
    return Fail(absl::UnavailableError(
        absl::StrCat("volume ", options_.parent.name, ": no clone could be made: ", Describe())));
  }
  if (phase_ == Phase::kConfirming && now_ >= newest_->next_poll()) PollAgain();
  for (Pg& pg : pgs_) {
    for (Member& member : pg.members) {
      if (pgs_.IsLate(member, now_)) member.waiting = false;
    }
  }
}

void Clone::On(const quorum::NodeAnswered& answered) {
  if (phase_ == Phase::kIdle || phase_ == Phase::kDone) return;
  if (pgs_.Learn(answered.answer)) {
    // The PG has forgotten its answers. A plan stays true, and its requests are idempotent.
    return clone_.has_value() ? pgs_.Stamp(*clone_) : Restart();
  }
  pgs_.Answered(answered, [this](Pg& pg, int member, const auto& answer) {
    if constexpr (requires { OnAnswer(pg, member, answer); }) OnAnswer(pg, member, answer);
  });
}

void Clone::OnAnswer(Pg& pg, int member, const quorum::Polled& polled) {
  const TimelineId parent = options_.parent.timeline;
  if (polled.round != poll_round_ || polled.from.timeline != parent) return;
  if (!polled.begun.Check().ok() || polled.begun.path.timeline() != parent) return;
  if (polled.manifest.has_value() &&
      (!polled.manifest->Check().ok() || polled.manifest->timeline != parent)) {
    return;
  }
  // Its SCL may be below what it has acknowledged. It is asked again until its peers have filled it.
  if (phase_ == Phase::kPolling && confirms_newest() && polled.damaged) return;
  pg.members[member].waiting = false;
  pg.members[member].polled = polled;
}

void Clone::OnAnswer(Pg& pg, int member, const CommitFound& found) {
  if (phase_ != Phase::kLocating || found.from.timeline != options_.parent.timeline) return;
  if (found.target != search_.question()) return;  // of the first question, and late
  if (found.history != pg.history.path.epoch()) return;
  pg.members[member].waiting = false;
  pg.members[member].found = found;
}

void Clone::OnAnswer(Pg& pg, int member, const quorum::Created& created) {
  if (created.from.timeline != options_.timeline) return;
  pg.members[member].waiting = false;
  pg.members[member].made = true;
}

void Clone::OnAnswer(Pg& pg, int member, const quorum::Refused& refused) {
  Member& m = pg.members[member];
  if (refused.from.timeline == options_.parent.timeline) {
    // It has promised something else since it was polled.
    if (phase_ == Phase::kLocating) m.polled.reset();
    return;  // asked again after retry_after
  }
  if (refused.from.timeline != options_.timeline || !clone_.has_value()) return;
  const bool out_of_range = refused.reason == RefusalReason::kOutOfRange;
  if (!out_of_range && refused.reason != RefusalReason::kBadRequest) return;
  m.refused = true;
  const MemberSet left = pgs_.Those(pg, [](const Member& other) { return !other.refused; });
  if (pg.membership.Quorums().CanWrite(left)) return;
  const std::string why = absl::StrCat("volume ", options_.parent.name, ": ", refused.message);
  Fail(out_of_range ? absl::OutOfRangeError(why) : absl::FailedPreconditionError(why));
}

// --- moving on -----------------------------------------------------------------------------------

void Clone::Enter(Phase phase) {
  phase_ = phase;
  pgs_.AskAnew();
}

void Clone::Restart() {
  parent_ = options_.parent;
  pgs_.StartWith(parent_.pgs.front());
  vdl_.reset();
  newest_.reset();
  poll_round_ = prng_.Next();
  Enter(Phase::kPolling);
}

void Clone::Fail(absl::Status status) {
  out_->push_back(CloneFailed{std::move(status), clone_});
  Enter(Phase::kDone);
}

void Clone::Advance() {
  for (Phase before = Phase::kIdle; before != phase_;) {
    before = phase_;
    switch (phase_) {
      case Phase::kPolling:
      case Phase::kPollingAgain:
        AfterPolls();
        break;
      case Phase::kLocating:
        AfterFound();
        break;
      case Phase::kPinning:
      case Phase::kInstalling:
        AfterMade();
        break;
      case Phase::kIdle:
      case Phase::kConfirming:
      case Phase::kDone:
        break;
    }
  }
  pgs_.Ask(
      now_, *out_,
      [this](const Pg& pg, const Member& member) { return !Concerns(pg) || HasAnswered(member); },
      [this](const Pg& pg, const Member& member) { return std::optional(NextFor(pg, member)); });
  if (phase_ != Phase::kDone) pgs_.PollStrangers(parent_.timeline, now_, *out_);
}

void Clone::AfterPolls() {
  const auto polled = [](const Member& m) { return m.polled.has_value(); };
  if (!pgs_.WriteQuorums(polled) || !pgs_.ReadQuorums(polled, now_) || TakeManifest()) return;
  if (absl::Status chosen = ChooseHistory(); !chosen.ok()) return Fail(std::move(chosen));
  const quorum::ReplicationState& state = parent_.replication;
  if (phase_ == Phase::kPollingAgain) {
    // The head or the role changed between the two.
    if (!pgs_.front().history.path.CanForkAt(*vdl_)) return Restart();
    if (!CheckWriter(state, polled_role_, parent_.name).ok()) return Restart();
    return newest_.has_value() ? ConfirmNewest() : LookForFork();
  }
  polled_role_ = quorum::RoleClaim::Of(state);
  ChooseVdl();
  if (!state.is_primary() && !options_.ignore_retention) {
    if (absl::Status status = CheckReadable(state, parent_.name); !status.ok()) return Fail(status);
    vdl_ = state.complete_to;
  } else if (!options_.ignore_retention) {
    vdl_ = std::max(*vdl_, state.complete_from);  // as for a snapshot
  }
  if (state.is_primary() && confirms_newest()) {
    const auto* lsn = std::get_if<Lsn>(&options_.at);
    newest_.emplace(PolledPgs(pgs_), pgs_.front().history.path,
                    NewestCommit::Range{*vdl_, lsn != nullptr ? *lsn : Lsn::Max()}, now_);
  }
  PollAgain();
}

void Clone::ConfirmNewest() {
  if (pgs_.front().history.path.epoch() != newest_->epoch()) return Restart();
  newest_->Take(PolledPgs(pgs_), now_);
  vdl_ = std::max(*vdl_, newest_->durable());
  if (newest_->is_confirmed() || options_.freshness == Freshness::kBestEffort) return LookForFork();
  if (newest_->next_poll() == Instant::Never()) return Fail(newest_->Error(parent_.name));
  if (newest_->lacks_quorum()) pgs_.WaitLongerForWriteQuorums();
  Enter(Phase::kConfirming);
}

void Clone::PollAgain() {
  poll_round_ = prng_.Next();
  for (Pg& pg : pgs_) {
    for (Member& member : pg.members) member.polled.reset();
  }
  Enter(Phase::kPollingAgain);
}

bool Clone::TakeManifest() {
  const Manifest before = parent_;
  for (const Member& member : pgs_.front().members) {
    if (!member.polled.has_value() || !member.polled->manifest.has_value()) continue;
    Manifest offered = *member.polled->manifest;
    // The highest R bounds every GC floor, whichever manifest names it.
    const Lsn retained = std::max(parent_.retained_from, offered.retained_from);
    if (offered.IsNewerThan(parent_)) parent_ = std::move(offered);
    parent_.retained_from = options_.ignore_retention ? Lsn::None() : retained;
  }
  if (parent_.pgs.size() < pgs_.size()) parent_ = before;  // of a segment that knows less
  return pgs_.Grow(parent_.pgs);
}

absl::Status Clone::ChooseHistory() {
  auto histories = NewestCommonHistory(pgs_.Collect(
      [](const Member& m) { return m.polled.has_value() ? &m.polled->begun : nullptr; }));
  if (!histories.ok()) return histories.status();
  for (size_t i = 0; i < pgs_.size(); ++i) pgs_[i].history = std::move((*histories)[i]);
  return absl::OkStatus();
}

void Clone::ChooseVdl() {
  const quorum::Path& head = pgs_.front().history.path;
  vdl_ = HeardVdl(PolledPgs(pgs_), head);
  if (head.CanForkAt(options_.at_least)) vdl_ = std::max(*vdl_, options_.at_least);
}

void Clone::LookForFork() {
  ForkTarget target = *vdl_;
  if (const auto* lsn = std::get_if<Lsn>(&options_.at)) {
    // A recovered mirror is cut at its last complete state, so that it can still be promoted.
    target =
        options_.ignore_retention ? std::min(*lsn, parent_.replication.RetentionLimit()) : *lsn;
  }
  if (const auto* time = std::get_if<CommitTime>(&options_.at)) target = *time;
  if (std::holds_alternative<CloneNow>(options_.at) && vdl_->IsNone()) {
    return Plan({}, std::vector<Lsn>(pgs_.size()));
  }
  const auto branch = BranchOf(pgs_.front().history, *vdl_, target, parent_.name);
  if (!branch.ok()) return Fail(branch.status());
  if (branch->has_value()) {
    vdl_ = pgs_.front().history.branches[**branch].end.at;
    for (Pg& pg : pgs_) pg.history = quorum::PgPath::Of(pg.history.branches[**branch]);
  }
  search_ = CommitSearch(target);
  for (Pg& pg : pgs_) {
    for (Member& member : pg.members) member.found.reset();
  }
  Enter(Phase::kLocating);
}

// What is durable up to the VDL is whole on a write quorum of each PG. So of a read quorum's
// answers some one is whole up to the target, and no other one names anything later.
void Clone::AfterFound() {
  const auto found = [](const Member& m) { return m.found.has_value(); };
  if (!pgs_.WriteQuorums(found) || !pgs_.ReadQuorums(found, now_)) return;
  std::vector<CommitFound> exact;
  for (const Pg& pg : pgs_) {
    CommitsAround around;
    Lsn tail;
    for (const Member& member : pg.members) {
      if (!member.found.has_value()) continue;
      around.Add(member.found->before, member.found->after);
      tail = std::max(tail, member.found->tail);
    }
    exact.emplace_back();
    exact.back().before = around.before;
    exact.back().after = around.after;
    exact.back().tail = tail;
  }
  Manifest limits = parent_;
  if (options_.ignore_retention) limits.replication = {};
  const auto done = search_.Take(exact, limits);
  if (!done.ok()) return Fail(done.status());
  if (*done) return Plan(*search_.fork(), search_.tails());
  for (Pg& pg : pgs_) {
    for (Member& member : pg.members) member.found.reset();
  }
  Enter(Phase::kLocating);
}

void Clone::Plan(quorum::CommitPoint fork, const std::vector<Lsn>& tails) {
  for (size_t i = 0; i < pgs_.size(); ++i) {
    auto root = pgs_[i].history.TryClone(options_.timeline, {fork.lsn, tails[i]});
    if (!root.ok()) {
      return Fail(absl::DataLossError(
          absl::StrCat("volume ", parent_.name, ", PG ", i,
                       ": what its segments hold is no history of it: ", root.status().message())));
    }
    pgs_[i].root = *std::move(root);
  }
  forked_at_ = fork;
  clone_ = parent_;
  pgs_.Stamp(*clone_);
  clone_->timeline = options_.timeline;
  clone_->name = options_.name;
  clone_->geometry_epoch = GeometryEpoch(parent_.geometry_epoch.value() + 1);
  clone_->retention = options_.retention.value_or(parent_.retention);
  clone_->retained_from = fork.lsn;
  clone_->written_in = EpochId::Root();
  clone_->replication = {};
  if (options_.ignore_retention) clone_->replication = parent_.replication.CutAt(fork.lsn);
  Enter(Phase::kPinning);
}

void Clone::AfterMade() {
  for (const Pg& pg : pgs_) {
    const MemberSet made = pgs_.Those(pg, [](const Member& m) { return m.made; });
    if (Concerns(pg) && !pg.membership.Quorums().CanWrite(made)) return;
  }
  if (phase_ == Phase::kPinning) return Enter(Phase::kInstalling);
  out_->push_back(Cloned{*clone_, forked_at_});
  Enter(Phase::kDone);
}

}  // namespace hexad::backtrack
