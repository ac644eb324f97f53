// Inputs, time, and what the volume writer says.
#include "compute/core/volume_core.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/told_membership.h"

namespace hexad::compute {

using backtrack::OpenMode;

namespace {

// A writer does not count a member that has lost its segment or its disk.
bool HasLostWriteQuorum(const quorum::VolumeWriter& writer, const quorum::Manifest& manifest) {
  return std::ranges::any_of(writer.Describe(), [&](const quorum::PgDescription& pg) {
    const auto lost = std::ranges::count_if(
        pg.members, [](const auto& member) { return !member.trusted && !member.joining; });
    return lost >= manifest.pgs.front().write;
  });
}

}  // namespace

VolumeCore::VolumeCore(VolumeCoreOptions options)
    : options_(std::move(options)),
      prng_(options_.seed),
      marks_(options_.mark_every, options_.min_outage) {}

VolumeCore::~VolumeCore() = default;

void VolumeCore::Step(const VolumeInput& in, Instant now, Effects& out) {
  std::visit([&](const auto& input) { On(input, now, out); }, in);
  expiry_.SetAvailable(phase_ == Phase::kWriting && !quorums_.LacksMembers(), now);
}

void VolumeCore::Feed(const quorum::WriterInput& input, Instant now, Effects& out) {
  INVARIANT(writer_ != nullptr);
  std::vector<quorum::WriterEffect> effects;
  writer_->Step(input, now, effects);
  for (auto& effect : effects) {
    std::visit([&](auto& e) { Got(e, now, out); }, effect);
  }
}

void VolumeCore::FeedOpening(const backtrack::OpeningInput& input, Instant now, Effects& out) {
  INVARIANT(opening_ != nullptr);
  std::vector<backtrack::OpeningEffect> effects;
  opening_->Step(input, now, effects);
  for (auto& effect : effects) {
    if (auto* send = std::get_if<quorum::Send>(&effect)) {
      out.emplace_back(OpeningSend{std::move(*send)});
    } else if (auto* opened = std::get_if<backtrack::Opened>(&effect)) {
      Got(*opened, now, out);
    } else if (auto* readable = std::get_if<backtrack::OpenedReadOnly>(&effect)) {
      Got(*readable, now, out);
    } else {
      Got(std::get<backtrack::OpeningFailed>(effect), now, out);
    }
  }
}

template <class NodeInput>
void VolumeCore::FeedEither(const NodeInput& input, Instant now, Effects& out) {
  if (opening_ != nullptr) {
    FeedOpening(input, now, out);
  } else if (writer_ != nullptr && phase_ != Phase::kFenced) {
    Feed(input, now, out);
  }
}

// ---- inputs

void VolumeCore::On(const OpenVolume& open, Instant now, Effects& out) {
  INVARIANT(phase_ == Phase::kOpening && opening_ == nullptr);
  mode_ = open.mode;
  backtrack_ = open.backtrack;
  StartOpening(now, out);
}

void VolumeCore::On(const quorum::NodeUp& up, Instant now, Effects& out) {
  if (phase_ == Phase::kFenced) return;
  connected_[up.node] = up.incarnation;
  holder_.Renew(now);
  FeedEither(up, now, out);
  if (search_.has_value()) AskFor(*search_, up.node, out);
  if (going_back_.has_value()) AskFor(going_back_->lookup, up.node, out);
  membership_search_.Schedule(now);
}

void VolumeCore::On(const quorum::NodeDown& down, Instant now, Effects& out) {
  if (connected_.erase(down.node) > 0) FeedEither(down, now, out);
  membership_search_.Schedule(now);
}

void VolumeCore::On(const quorum::NodeAnswered& answered, Instant now, Effects& out) {
  if (holder_.Take(answered)) return;
  // Somebody else opens the volume that we could open for reading only. If it writes we are fenced;
  // to find out, do not outnumber it: look whether it is heard.
  const auto* refused = std::get_if<quorum::Refused>(&answered.answer);
  if (refused != nullptr && refused->reason == quorum::RefusalReason::kStaleEpoch &&
      phase_ == Phase::kReadOnly && mode_ == OpenMode::kOperator && opening_ != nullptr) {
    mode_ = OpenMode::kAutomatic;
    StartOpening(now, out);
  }
  if (refused != nullptr && writer_ == nullptr) LearnFrom(*refused, now, out);
  const auto* found = std::get_if<quorum::CommitFound>(&answered.answer);
  if (found != nullptr && search_.has_value()) {
    search_->Take(*found);
    if (const auto around = search_->Result()) {
      search_.reset();
      out.emplace_back(Located{*around});
    }
  }
  if (found == nullptr || opening_ != nullptr) {
    FeedEither(answered, now, out);
    const bool is_unknown =
        refused != nullptr && refused->reason == quorum::RefusalReason::kUnknownSegment;
    if (is_unknown && phase_ == Phase::kWriting && HasLostWriteQuorum(*writer_, manifest_)) {
      Fence(absl::StrCat(Where(), " was dropped, or a write quorum of its disks was lost"), out);
    }
    return;
  }
  if (!going_back_.has_value()) return;
  going_back_->lookup.Take(*found);
  LookedUp(now, out);
}

void VolumeCore::On(const ReadRefused& read, Instant now, Effects& out) {
  if (phase_ == Phase::kFenced || read.refused.from.epoch != epoch_) return;
  if (writer_ != nullptr) return Feed(quorum::NodeAnswered{read.node, read.refused}, now, out);
  LearnFrom(read.refused, now, out);
  const quorum::Membership* told = quorum::ToldMembership(read.refused);
  if (told == nullptr || !connected_.contains(read.node)) return;
  // A segment that is behind would refuse the next round of the read, too.
  for (const quorum::Membership& pg : manifest_.pgs) {
    if (pg.pg != told->pg || pg.epoch <= told->epoch) continue;
    out.emplace_back(quorum::Send{read.node, quorum::Install{read.refused.from, pg}});
  }
}

void VolumeCore::LearnFrom(const quorum::Refused& refused, Instant now, Effects& out) {
  const quorum::Membership* told = quorum::ToldMembership(refused);
  if (told == nullptr || phase_ == Phase::kFenced) return;
  const auto known = std::ranges::find(manifest_.pgs, told->pg, &quorum::Membership::pg);
  if (known == manifest_.pgs.end() || known->epoch >= told->epoch) return;
  quorum::MembershipChanged changed{*told};
  Got(changed, now, out);
  // An opening takes a newer membership from anybody.
  if (opening_ != nullptr) FeedOpening(quorum::NodeAnswered{NodeId(), refused}, now, out);
}

void VolumeCore::On(const quorum::LineStands& stands, Instant now, Effects& out) {
  if (phase_ == Phase::kWriting) Feed(stands, now, out);
}

void VolumeCore::On(const quorum::SubmitMtr& submit, Instant now, Effects& out) {
  INVARIANT(phase_ == Phase::kWriting);
  quorum::SubmitMtr ordered = submit;
  ordered.commit_time = clock_.Next(submit.commit_time, now);
  if (clock_.must_go_back()) {
    reason_ = "the next epoch follows the machine's clock, which went back";
    out.emplace_back(quorum::MtrBlocked{.tag = submit.tag});
    return Drain(now, out);
  }
  submitting_ = Submitting{ordered.commit_time, SizeOfCommit(submit)};
  Feed(ordered, now, out);
}

void VolumeCore::On(const GrowTo& grow, Instant now, Effects& out) {
  growth_.Want(grow.pgs);
  GrowOn(now, out);
}

void VolumeCore::On(const quorum::NodesListed& listed, Instant now, Effects& out) {
  growth_.Listed(listed, now);
  GrowOn(now, out);
}

void VolumeCore::GrowOn(Instant now, Effects& out) {
  if (phase_ != Phase::kWriting && phase_ != Phase::kDraining) return;
  const quorum::Growth::Action action = growth_.Next(manifest_, connected_, now);
  if (const auto* wanted = std::get_if<quorum::NodesWanted>(&action)) {
    out.emplace_back(*wanted);
  } else if (const auto* grow = std::get_if<quorum::Grow>(&action)) {
    growing_ = true;
    Feed(*grow, now, out);
  } else if (const auto* error = std::get_if<absl::Status>(&action)) {
    reason_ = std::string(error->message());
  }
}

void VolumeCore::On(const Locate& locate, Instant, Effects& out) {
  INVARIANT(can_locate());
  const quorum::PgPath& known = pg_paths_.front();
  // An LSN that no history has is looked up along the head.
  auto branch = backtrack::BranchOf(known, vdl_, locate.target, "").value_or(std::nullopt);
  if (locate.left_by.has_value()) {
    const quorum::Branch* left = quorum::BranchLeftBy(known, *locate.left_by);
    INVARIANT(left != nullptr);
    branch = static_cast<size_t>(left - known.branches.items().data());
  }
  search_.emplace(LookUp(locate.target, branch));
  for (const auto& [node, incarnation] : connected_) AskFor(*search_, node, out);
}

// Along this epoch's history up to VDL, or along one of its branches up to its end.
backtrack::CommitLookup VolumeCore::LookUp(const backtrack::ForkTarget& target,
                                           std::optional<size_t> branch) const {
  Lsn up_to = vdl_;
  std::vector<backtrack::CommitLookup::Pg> pgs;
  for (size_t i = 0; i < manifest_.pgs.size(); ++i) {
    if (branch.has_value()) {
      const quorum::Branch& along = pg_paths_[i].branches[*branch];
      up_to = along.end.at;
      pgs.push_back({manifest_.pgs[i], quorum::PgPath::Of(along), along.end.tail});
    } else {
      pgs.push_back({manifest_.pgs[i], pg_paths_[i], CompleteTo(i, vdl_)});
    }
  }
  return backtrack::CommitLookup({manifest_.timeline, epoch_, up_to, target}, std::move(pgs));
}

void VolumeCore::AskFor(const backtrack::CommitLookup& lookup, const NodeId& node, Effects& out) {
  std::vector<quorum::Send> questions;
  lookup.Ask(node, questions);
  for (quorum::Send& question : questions) out.emplace_back(std::move(question));
}

void VolumeCore::On(const ChangeRetention& change, Instant now, Effects& out) {
  INVARIANT(phase_ == Phase::kWriting);
  expiry_.SetRetention(change.retention);
  Feed(quorum::Retain{marks_.SetRetention(change.retention), change.retention}, now, out);
}

void VolumeCore::On(const ChangeReplication& change, Instant now, Effects& out) {
  INVARIANT(phase_ == Phase::kWriting);
  INVARIANT(change.state.is_primary() || change.state.complete_to <= vdl_);
  Feed(quorum::Retain{.from = Lsn::None(), .replication = change.state}, now, out);
}

void VolumeCore::On(const AskAgain&, Instant now, Effects& out) {
  if (phase_ == Phase::kReadOnly && opening_ == nullptr && !is_replica()) StartOpening(now, out);
}

void VolumeCore::Adopt(backtrack::OpenedReadOnly snapshot, Instant now, Effects& out) {
  INVARIANT(is_replica() && phase_ == Phase::kReadOnly && opening_ == nullptr);
  Got(snapshot, now, out);
  PinsMoved(now, out);
  holder_.Renew(now);  // for new PGs and members
}

void VolumeCore::Replay(const quorum::RecordView& record) {
  const size_t pg = manifest_.PgIndexOf(record.page);
  if (pg < read_only_complete_to_.size()) read_only_complete_to_[pg] = record.lsn;
}

void VolumeCore::Advance(Lsn commit, Instant now, Effects& out) {
  INVARIANT(is_replica() && commit > vdl_);
  vdl_ = commit;
  PinsMoved(now, out);
  out.emplace_back(Changed{});
}

const VolumeCore::Gone* VolumeCore::FindGone(Lsn lsn) const {
  const auto found = std::ranges::find_if(
      gone_, [lsn](const Gone& gone) { return lsn > gone.kept && lsn <= gone.last; });
  return found == gone_.end() ? nullptr : &*found;
}

void VolumeCore::WaitFor(Lsn lsn, Instant now, CommitQueue::Done done, Effects& out) {
  const auto end = [&](absl::Status status) {
    CommitsEnded ended{{}, std::move(status)};
    ended.waiters.push_back({lsn, 0, now, std::move(done)});
    out.emplace_back(std::move(ended));
  };
  if (const Gone* gone = FindGone(lsn)) return end(gone->why);
  if (lsn <= vdl_) return end(absl::OkStatus());
  if (phase_ == Phase::kFenced) return end(MakeUserError(UserError::kFenced, reason_));
  if (lsn > (writer_ != nullptr ? writer_->last_issued() : issued_to_)) {
    return end(absl::InvalidArgumentError(
        absl::StrCat("LSN ", lsn.value(), " was never issued on ", Where())));
  }
  commits_.Wait(lsn, now, now + options_.commit_timeout, std::move(done));
}

void VolumeCore::Pin(Lsn read_point, Instant now, Effects& out) {
  if (pins_.Add(read_point)) PinsMoved(now, out);
}

void VolumeCore::Unpin(Lsn read_point, Instant now, Effects& out) {
  if (pins_.Remove(read_point)) PinsMoved(now, out);
}

bool VolumeCore::HoldPins(Instant now, Effects& out) {
  holder_.Expedite(now);
  SendHolds(now, out);
  return holder_.IsSettled(manifest_, connected_);
}

bool VolumeCore::ReleaseHold(Instant now, Effects& out) {
  const bool was_held = holder_.Release(now);
  SendHolds(now, out);
  return was_held;
}

void VolumeCore::SendHolds(Instant now, Effects& out) {
  if (now < holder_.deadline()) return;
  for (quorum::Send& poll :
       holder_.Polls(manifest_, connected_, pins_.AboveLowest(quorum::kMaxHoldFallbacks), now))
    out.emplace_back(std::move(poll));
}

void VolumeCore::PinsMoved(Instant now, Effects& out) {
  // A replica also holds its VDL, so that a new view is held before it is taken.
  Lsn lowest = pins_.lowest();
  if (is_replica() && (lowest.IsNone() || (vdl_ < lowest && !vdl_.IsNone()))) lowest = vdl_;
  if (mode_ == OpenMode::kSnapshot) holder_.SetLowest(lowest, now);
  if (writer_ == nullptr || phase_ == Phase::kFenced) return;
  Feed(quorum::ReadPointsMoved{pins_.lowest()}, now, out);
}

// ---- time

// Nothing expires while a PG lacks members: `hexad recover` may need an older commit.
Instant VolumeCore::ExpiryDeadline() const {
  if (phase_ != Phase::kWriting || going_back() || quorums_.LacksMembers()) return Instant::Never();
  return std::max(expiry_.Deadline(manifest_.retained_from), expiry_paused_until_);
}

Instant VolumeCore::EmptyCommitDeadline() const {
  const bool is_needed = phase_ == Phase::kWriting && history_.has_value() &&
                         quorum::HasBranchAbove(*history_, vdl_) &&
                         manifest_.replication.is_primary() && !going_back();
  // An engine ends its open transactions when it finds a commit that it did not make.
  if (!is_needed || !pins_.lowest().IsNone()) return Instant::Never();
  return std::max(expiry_.EmptyCommitDeadline(), expiry_paused_until_);
}

Instant VolumeCore::NextDeadline(Instant now) const {
  Instant next = std::min(commits_.NextDeadline(), quorums_.NextDeadline(now));
  if (opening_ != nullptr) next = std::min(next, opening_->NextDeadline());
  if (writer_ != nullptr && phase_ != Phase::kFenced) {
    next = std::min(next, writer_->NextDeadline());
  }
  next = std::min(next, ExpiryDeadline());
  if (succeed_at_.has_value()) next = std::min(next, *succeed_at_);
  if (going_back_.has_value()) next = std::min(next, going_back_->until);
  return std::min({next, growth_.deadline(), membership_search_.deadline(), holder_.deadline()});
}

void VolumeCore::On(const VolumeTick&, Instant now, Effects& out) {
  if (opening_ != nullptr && opening_->NextDeadline() <= now) {
    FeedOpening(backtrack::OpeningTick{}, now, out);
  }
  if (writer_ != nullptr && phase_ != Phase::kFenced && writer_->NextDeadline() <= now) {
    Feed(quorum::WriterTick{}, now, out);
    FollowDisks(now, out);
  }
  if (growth_.deadline() <= now) {
    growth_.EndAttempt();
    GrowOn(now, out);
  }
  for (quorum::Send& poll : membership_search_.Polls(manifest_, epoch_, connected_, now)) {
    // An opening searches by itself.
    if (opening_ == nullptr && phase_ != Phase::kFenced) out.emplace_back(std::move(poll));
  }
  SendHolds(now, out);
  if (ExpiryDeadline() <= now) Feed(quorum::Retain{expiry_.Next(now), std::nullopt}, now, out);
  CommitsEnded expired;
  commits_.Expire(now, expired.waiters);
  if (!expired.waiters.empty()) {
    expired.status = MakeUserError(UserError::kCommitUnknown,
                                   absl::StrCat(Where(), ": no write quorum confirmed it within ",
                                                options_.commit_timeout.millis(), " ms"));
    out.emplace_back(std::move(expired));
  }
  if (quorums_.ReadOnlyReason(now).has_value()) out.emplace_back(Changed{});
  if (going_back_.has_value() && going_back_->until <= now) return GoBack(now, out);
  if (!succeed_at_.has_value() || *succeed_at_ > now) return;
  succeed_at_.reset();
  if (phase_ == Phase::kDraining) return GiveUpDraining(now, out);
  if (phase_ == Phase::kWriting) return Drain(now, out);
  Succeed(now, out);
}

// ---- the writer's effects

void VolumeCore::Got(quorum::Send& send, Instant, Effects& out) {
  out.emplace_back(std::move(send));
}

void VolumeCore::Got(quorum::MtrIssued& issued, Instant, Effects& out) {
  marks_.Issued(issued.commit_lsn, submitting_.time, submitting_.size);
  out.emplace_back(issued);
}

void VolumeCore::Got(quorum::MtrBlocked& blocked, Instant now, Effects& out) {
  out.emplace_back(blocked);
  if (blocked.why != quorum::MtrBlocked::Why::kNeedsGrowth) return;
  On(GrowTo{blocked.pgs_needed}, now, out);
}

void VolumeCore::Got(quorum::VdlMoved& moved, Instant now, Effects& out) {
  INVARIANT(moved.vdl >= vdl_);
  vdl_ = moved.vdl;
  expiry_.Committed(vdl_, now);
  out.emplace_back(moved);
  CommitsEnded durable;
  commits_.VdlMoved(vdl_, durable.waiters);
  if (!durable.waiters.empty()) out.emplace_back(std::move(durable));
  out.emplace_back(Changed{});
  if (phase_ == Phase::kDraining) return Succeed(now, out);
  RetainMore(now, out);
}

// Also without commits, which full disks refuse.
void VolumeCore::FollowDisks(Instant now, Effects& out) {
  const auto space = phase_ == Phase::kWriting ? writer_->Space() : std::nullopt;
  if (!space.has_value()) return;
  const Lsn floor = marks_.FollowDisks(space->headroom);
  const bool may_expire = !going_back() && !quorums_.LacksMembers() && now >= expiry_paused_until_;
  if (!may_expire || floor <= manifest_.retained_from || now < shrink_again_at_) return;
  shrink_again_at_ = now + Duration::Seconds(1);  // a clone may cap R
  Feed(quorum::Retain{floor, std::nullopt}, now, out);
}

void VolumeCore::RetainMore(Instant now, Effects& out) {
  if (retaining_ || growing_) return;
  auto retain = marks_.Due(vdl_, clock_.Steady(now));
  if (!retain.has_value()) return;
  if (now < expiry_paused_until_) retain->from = Lsn::None();
  retaining_ = true;
  Feed(*retain, now, out);
}

void VolumeCore::Got(quorum::Retained& retained, Instant, Effects& out) {
  manifest_ = std::move(retained.manifest);
  retaining_ = false;
  out.emplace_back(Changed{});
}

void VolumeCore::Got(quorum::Grown& grown, Instant now, Effects& out) {
  manifest_ = grown.manifest;
  growing_ = false;
  growth_.EndAttempt();
  membership_search_.Schedule(now);
  pg_paths_.push_back(quorum::WithoutRecords(pg_paths_.front()));
  quorums_.Expect(manifest_.pgs.back(), now);
  out.emplace_back(std::move(grown));
  out.emplace_back(Changed{});
  GrowOn(now, out);
}

void VolumeCore::Got(quorum::WriteQuorumChanged& changed, Instant now, Effects& out) {
  quorums_.Changed(changed, now);
  if (changed.ok) out.emplace_back(Changed{});
}

// While a write quorum still accepts, the one who promised may have died half-way. If it did not,
// it fences us within the grace; if it did, only a higher epoch gets its promises out of the way.
void VolumeCore::Got(quorum::Outbid& outbid, Instant now, Effects&) {
  if (succeed_at_.has_value() || phase_ != Phase::kWriting) return;
  reason_ = absl::StrCat("some segment promised epoch ", outbid.by.number, " to another writer");
  succeed_at_ = now + kOutbidGrace;
}

void VolumeCore::Got(quorum::Fenced& fenced, Instant, Effects& out) {
  Fence(absl::StrCat(Where(), " was taken by another writer with epoch ", fenced.by.number, ".",
                     absl::Hex(fenced.by.claimant)),
        out);
}

void VolumeCore::Got(quorum::AckTimed& acked, Instant, Effects& out) {
  out.emplace_back(std::move(acked));
}

// The next opening starts with the memberships of `manifest_`.
void VolumeCore::Got(quorum::MembershipChanged& changed, Instant now, Effects& out) {
  membership_search_.Schedule(now);
  holder_.Renew(now);
  const quorum::Membership& membership = changed.membership;
  const auto listed = std::ranges::find(manifest_.pgs, membership.pg, &quorum::Membership::pg);
  INVARIANT(listed != manifest_.pgs.end());
  *listed = membership;
  out.emplace_back(changed);
  const auto ask_again = [&](backtrack::CommitLookup& lookup) {
    lookup.Adopt(membership);
    for (const auto& [node, incarnation] : connected_) AskFor(lookup, node, out);
  };
  if (search_.has_value()) ask_again(*search_);
  if (going_back_.has_value()) ask_again(going_back_->lookup);
  out.emplace_back(Changed{});
}

// ---- pictures

Lsn VolumeCore::CompleteTo(size_t pg_index, Lsn read_point) const {
  if (writer_ != nullptr) return writer_->CompleteTo(pg_index, read_point);
  if (read_point.IsNone()) return read_point;  // a view from before the first commit
  return pg_index < read_only_complete_to_.size() ? read_only_complete_to_[pg_index] : read_point;
}

bool VolumeCore::IsOnHistory(Lsn read_point) const {
  return !history_.has_value() || history_->path.CanForkAt(read_point);
}

absl::Status VolumeCore::WhyNoCommit(Instant now) const {
  std::optional<std::string> why = quorums_.ReadOnlyReason(now);
  if (phase_ == Phase::kFenced) return MakeUserError(UserError::kFenced, reason_);
  if (phase_ == Phase::kOpening) why = "it is not open";
  const bool offered = phase_ == Phase::kSucceeding && !read_only_complete_to_.empty();
  if (phase_ == Phase::kReadOnly || offered) why = reason_;
  if (!why.has_value()) return absl::OkStatus();
  return MakeUserError(UserError::kReadOnly, absl::StrCat(Where(), ": ", *why));
}

std::string VolumeCore::Where() const {
  return absl::StrCat("volume ", options_.named.name, " (timeline ",
                      absl::Hex(options_.named.timeline.value()), ", epoch ", epoch_.number, ".",
                      absl::Hex(epoch_.claimant), ", VDL ", vdl_.value(), ")");
}

// Without a writer, who is connected is all that is known.
std::vector<quorum::PgDescription> VolumeCore::Describe() const {
  if (writer_ != nullptr) return writer_->Describe();
  std::vector<quorum::PgDescription> pgs;
  for (const quorum::Membership& membership : manifest_.pgs) {
    quorum::PgDescription pg;
    pg.pg = membership.pg;
    pg.membership_epoch = membership.epoch;
    for (const quorum::Member& member : membership.members) {
      quorum::PgDescription::MemberState state;
      state.incarnation = member.incarnation;
      state.joining = pg.members.size() >= membership.copies();
      state.node = member.node;
      state.az = member.az;
      const auto connected = connected_.find(member.node);
      state.up = connected != connected_.end();
      state.trusted = !state.up || connected->second == member.incarnation;
      pg.members.push_back(std::move(state));
    }
    pgs.push_back(std::move(pg));
  }
  return pgs;
}

void VolumeCore::CheckInvariants() const {
  INVARIANT(opening_ == nullptr || writer_ == nullptr);
  INVARIANT(phase_ != Phase::kWriting || writer_ != nullptr);
  if (opening_ != nullptr) opening_->CheckInvariants();
  if (writer_ != nullptr) writer_->CheckInvariants();
  commits_.CheckInvariants();
}

}  // namespace hexad::compute
