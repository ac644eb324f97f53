#include "compute/failover/core/lease_holder.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/asked_segments.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/lease.h"
#include "quorum/told_membership.h"

namespace hexad::compute {
namespace {

// The rest is the margin for clocks that run up to 5% fast or slow.
constexpr int kUsableLeasePercent = 90;
constexpr int kRenewalsPerLease = 5;
constexpr Duration kRenewalRetry = Duration::Millis(100);

}  // namespace

LeaseEpoch LeaseEpochOf(const VolumeCore& core) {
  INVARIANT(!core.manifest().pgs.empty());
  return {core.manifest().timeline, core.epoch(), core.sealed(), core.manifest().pgs.front()};
}

LeaseHolder::LeaseHolder(std::string volume, LeaseOptions options)
    : volume_(std::move(volume)), options_(options) {
  INVARIANT(options.length > Duration() && quorum::IsValidLeaseLength(options.length));
}

void LeaseHolder::Step(const Input& input, Instant now, Effects& out) {
  std::visit([this, now](const auto& one) { this->On(one, now); }, input);
  AnswerWaiters(now, out);
  if (NextRenewal() <= now) Renew(now, out);
  INVARIANT(obsolete_ <= echoed_ && echoed_ <= sent_);
  INVARIANT(state_.deadline <= sent_ + options_.length);
  INVARIANT(NextDeadline() > now);
}

Instant LeaseHolder::NextDeadline() const {
  Instant next = NextRenewal();
  for (const Waiter& waiter : waiters_)
    next = std::min(next, waiter.since + waiter.request.timeout);
  return next;
}

// --- inputs

void LeaseHolder::On(const quorum::NodeUp& up, Instant /*now*/) {
  connected_[up.node] = up.incarnation;
  members_changed_ = true;
}

void LeaseHolder::On(const quorum::NodeDown& down, Instant /*now*/) { connected_.erase(down.node); }

void LeaseHolder::On(const quorum::NodeAnswered& answered, Instant now) {
  if (state_.ended || !current_.has_value()) return;
  if (const quorum::Membership* told = quorum::ToldMembership(answered.answer)) return Adopt(*told);
  const auto* polled = std::get_if<quorum::Polled>(&answered.answer);
  const quorum::Membership& pg = current_->first_pg;
  const quorum::Envelope ours{current_->timeline, pg.pg, current_->epoch, pg.epoch};
  if (polled == nullptr || polled->from != ours) return;
  const Instant round(static_cast<int64_t>(polled->round));
  const auto member = backtrack::MemberThatIsUp(pg, answered.node, connected_);
  if (!member.has_value() || round <= obsolete_ || round > sent_) return;
  if (polled->lease_returned == current_->epoch) {
    const std::string why =
        absl::StrCat("the lease of volume ", volume_, " was returned; open the volume again");
    return On(EndLease{MakeUserError(UserError::kFenced, why)}, now);
  }
  echoes_[*member] = std::max(echoes_[*member], round);
  CountEchoes();
}

void LeaseHolder::On(const LeaseEpoch& next, Instant now) {
  INVARIANT(quorum::LeaseLengthOf(next.epoch) == options_.length);
  if (!next.sealed) state_.epoch = next.epoch;
  if (current_.has_value() && current_->epoch == next.epoch && current_->sealed == next.sealed) {
    return Adopt(next.first_pg);
  }
  // Another writer may have committed between the two epochs. A waiting read may already have its
  // result, so the new epoch must not confirm it: it times out now.
  if (current_.has_value() && current_->sealed && current_->epoch != next.epoch) {
    for (Waiter& waiter : waiters_) waiter.request.timeout = now - waiter.since;
  }
  current_ = next;
  ForgetEchoes();
}

void LeaseHolder::On(const UseLease& /*use*/, Instant now) {
  if (echoed_ == sent_ && state_.deadline < now + options_.length / 2) renew_early_ = true;
}

void LeaseHolder::On(const ConfirmLease& confirm, Instant now) {
  waiters_.push_back({now, confirm});
  On(UseLease{}, now);
}

void LeaseHolder::On(const EndLease& end, Instant /*now*/) {
  INVARIANT(!end.reason.ok());
  end_reason_.Update(end.reason);
  state_.ended = true;
  state_.deadline = Instant();
}

// --- echoes

void LeaseHolder::Adopt(const quorum::Membership& first_pg) {
  if (first_pg.pg != current_->first_pg.pg || first_pg.epoch <= current_->first_pg.epoch) return;
  SOMETIMES(lease_follows_a_membership_change);
  current_->first_pg = first_pg;
  ForgetEchoes();
}

// The deadline stays: the members that echoed it still hold a successor back.
void LeaseHolder::ForgetEchoes() {
  obsolete_ = echoed_ = sent_;
  echoes_.assign(current_->first_pg.members.size(), Instant());
  members_changed_ = true;
}

void LeaseHolder::CountEchoes() {
  const quorum::QuorumSet quorums = current_->first_pg.Quorums();
  for (const Instant round : echoes_) {
    if (round <= echoed_) continue;
    quorum::MemberSet members;
    for (int i = 0; i < static_cast<int>(echoes_.size()); ++i) {
      if (echoes_[i] >= round) members.Add(i);
    }
    if (!(continuous() ? quorums.CanWrite(members) : quorums.CanRead(members))) continue;
    echoed_ = round;
    if (!current_->sealed) state_.deadline = round + options_.length * kUsableLeasePercent / 100;
    confirmed_ = std::max({confirmed_, round, state_.deadline});
  }
}

// --- effects

void LeaseHolder::AnswerWaiters(Instant now, Effects& out) {
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    absl::Status status = end_reason_;
    if (status.ok() && waiter.since > confirmed_) {
      if (now < waiter.since + waiter.request.timeout) {
        waiters_.push_back(std::move(waiter));
        continue;
      }
      SOMETIMES(read_fails_without_a_lease);
      status = TimedOut(waiter);
    }
    out.callbacks.emplace_back([done = std::move(waiter.request.done), status] { done(status); });
  }
}

absl::Status LeaseHolder::TimedOut(const Waiter& waiter) const {
  std::string missing;
  for (size_t i = 0; i < echoes_.size(); ++i) {
    if (echoes_[i] >= waiter.since) continue;
    absl::StrAppend(&missing, missing.empty() ? "; no renewal from " : " ",
                    current_->first_pg.members[i].node.value());
  }
  return MakeUserError(UserError::kRetry,
                       absl::StrCat("volume ", volume_,
                                    " may have another writer: its lease was not renewed within ",
                                    waiter.request.timeout.millis(), " ms", missing,
                                    "; check the cluster: hexad status"));
}

Instant LeaseHolder::NextRenewal() const {
  if (state_.ended || !current_.has_value()) return Instant::Never();
  const bool needed = renew_early_ || !waiters_.empty();
  if (continuous() ? current_->sealed : !needed) return Instant::Never();
  if (members_changed_) return Instant();
  const Duration interval = options_.length / kRenewalsPerLease;
  if (echoed_ < sent_) return sent_ + std::min(interval, kRenewalRetry);
  return needed ? Instant() : sent_ + interval;
}

void LeaseHolder::Renew(Instant now, Effects& out) {
  sent_ = std::max(now, sent_ + Duration::Nanos(1));
  renew_early_ = members_changed_ = false;
  const quorum::Membership& pg = current_->first_pg;
  const quorum::Poll poll{
      {current_->timeline, pg.pg, current_->epoch, pg.epoch},
      static_cast<uint64_t>(sent_.nanos()),
      /*brief=*/true,
      current_->sealed ? quorum::LeaseAction::kNone : quorum::LeaseAction::kRenew};
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (backtrack::CanBeAsked(pg, i, connected_)) out.sends.push_back({pg.members[i].node, poll});
  }
}

}  // namespace hexad::compute
