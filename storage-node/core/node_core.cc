// Routing: which segment, which ticket, which call. Also gossip's pace and the coalescer's.
#include "storage-node/core/node_core.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/core.h"
#include "quorum/base/marks.h"
#include "storage-node/core/node_outlet.h"
#include "storage-node/core/retention/segment_expiry.h"
#include "storage-node/core/scrub.h"
#include "storage-node/core/segment.h"
#include "storage-node/log/segment_state.h"

namespace hexad::storage_node {

static_assert(Core<NodeCore>);

using quorum::Envelope;
using quorum::RefusalReason;
using quorum::Refused;

namespace {

// A walk over the segments that found nothing to coalesce is repeated when so much more has come,
// or half of what starts a coalescing.
constexpr size_t kLookAgainBytes = 64 << 10;

template <class Kind>
concept StampInput = requires(StampGuard& guard, const Kind& input, StampGuard::Effects& out) {
  guard.On(input, Instant(), out);
};

}  // namespace

void NodeCore::Dispatch(const Input& in, Instant now, Effects& out) {
  const auto handle = [&]<class Kind>(const Kind& input) {
    if constexpr (StampInput<Kind>) {
      stamps_.On(input, now, out);
    } else if (stamps_.Admit(in, out)) {
      On(input, now, out);
    }
  };
  std::visit(handle, in);
}

void NodeCore::Step(const Input& in, Instant now, Effects& out) {
  pace_.OnInput(in, now);
  Dispatch(in, now, out);
  for (const Input& held : stamps_.Advance(identity_.cluster, now, out)) Dispatch(held, now, out);
  if (stamps_.NeedsWrite(now)) PersistFor(StampWait{}, {}, out);
  if (stamps_.state() != StampGuard::State::kServing) return;
  if (!changing_.empty()) {
    // Rebuilds fetch log between two coalescings, but not at twice the limit. That wait ends, since
    // the node takes no other log there. If coalescing fails, a rebuild may be the cure.
    if (hot_.total() >= 2 * options_.hot_log_limit_bytes && !coalescing_failed_) MaybeCoalesce(out);
    AdvanceChanges(now, out);
  }
  if (sweeps_.has_turn()) MaybeSweep(now, out);
  MaybeCoalesce(out);
  MaybeSweep(now, out);
}

Instant NodeCore::NextDeadline() const {
  const Instant stamps = stamps_.NextDeadline();
  if (segments_.empty() || stamps_.state() != StampGuard::State::kServing) return stamps;
  return std::min({stamps, gossip_due_, sweeps_.deadline(), NextDeadlineOfChanges()});
}

bool NodeCore::overloaded() const { return hot_.total() >= options_.hot_log_limit_bytes / 4 * 3; }

size_t NodeCore::uncoalesced_bytes(PgId pg) const {
  const Segment* segment = Find(pg);
  return segment == nullptr ? 0 : segment->hot_bytes();
}

Segment* NodeCore::Find(PgId pg) const {
  const auto segment = segments_.find(pg);
  return segment == segments_.end() || dropping_.contains(pg) ? nullptr : segment->second.get();
}

bool NodeCore::MayServe(const ReadPlan& plan) const {
  const Segment* segment = Find(plan.envelope.pg);
  return segment != nullptr && segment->MayServe(plan);
}

// --- tickets -------------------------------------------------------------------------------------

void NodeCore::PersistFor(Wait wait, StoreBatch batch, Effects& out) {
  const Ticket ticket(++last_ticket_);
  stamps_.OnWrite(ticket, batch);
  pending_.push_back({ticket, std::move(wait)});
  out.push_back(storage_node::Persist{ticket, std::move(batch)});
}

void NodeCore::Complete(Ticket ticket, bool persisted, Effects& out) {
  INVARIANT(!pending_.empty());
  INVARIANT(pending_.front().ticket == ticket);
  Wait wait = std::move(pending_.front().wait);
  pending_.pop_front();
  stamps_.OnWritten(ticket, persisted);
  if (!persisted) SOMETIMES(disk_full);
  std::visit([&](auto& w) { Finish(w, persisted, out); }, wait);
}

void NodeCore::On(const Persisted& persisted, Instant, Effects& out) {
  Complete(persisted.ticket, true, out);
}

void NodeCore::On(const NotPersisted& refused, Instant, Effects& out) {
  Complete(refused.ticket, false, out);
}

void NodeCore::Finish(SegmentWait& wait, bool persisted, Effects& out) {
  const auto segment = segments_.find(wait.pg);
  if (segment == segments_.end()) return;  // dropped meanwhile: its volume is gone
  // What a peer gave may be what the coalescer waits for.
  if (std::holds_alternative<AfterGossip>(wait.then->then) ||
      std::holds_alternative<AfterRepair>(wait.then->then)) {
    idle_at_bytes_.reset();
  }
  WithSegment(*segment->second, out, [&](Segment& s, SegmentOutlet& outlet) {
    if (persisted) {
      s.OnPersisted(*wait.then, outlet);
    } else {
      s.OnNotPersisted(*wait.then, outlet);
    }
  });
}

void NodeCore::Finish(CreateWait& wait, bool persisted, Effects& out) {
  Outlet outlet(*this, out);
  const PgId pg = wait.segment->config().membership.pg;
  if (!persisted) {
    wait.segment->OnNotPersisted(*wait.then, outlet);
    return;
  }
  if (segments_.contains(pg)) SOMETIMES(segment_created_twice_at_once);
  // Two requests may have created it at once: the first one stands, with the same shape.
  auto& segment = segments_[pg];
  if (segment == nullptr) segment = std::move(wait.segment);
  WithSegment(*segment, out,
              [&](Segment& s, SegmentOutlet&) { s.OnPersisted(*wait.then, outlet); });
}

// --- requests ------------------------------------------------------------------------------------

Refused NodeCore::RefuseRequest(const Envelope& to, RefusalReason reason,
                                std::string message) const {
  Refused refused;
  refused.from = to;
  refused.reason = reason;
  refused.message =
      absl::StrCat(options_.node.value(), ", PG ", absl::Hex(to.pg.value()), ": ", message);
  return refused;
}

void NodeCore::On(const RequestReceived& received, Instant now, Effects& out) {
  const Envelope& to =
      std::visit([](const auto& r) -> const Envelope& { return r.to; }, received.request);
  if (std::holds_alternative<quorum::Install>(received.request) && Find(to.pg) == nullptr) return;
  if (!IsFormed()) {
    out.push_back(Reply{received.conn, RefuseRequest(to, RefusalReason::kAmnesiac,
                                                     "this node belongs to no cluster")});
    SOMETIMES(amnesiac_node_is_asked);
    return;
  }
  scrub_->Saw(received.request);
  const auto* create = std::get_if<quorum::CreateSegment>(&received.request);
  if (Segment* segment = Find(to.pg)) {
    WithSegment(*segment, out, [&](Segment& s, SegmentOutlet& outlet) {
      s.Handle(received.conn, received.request, now, outlet);
    });
  } else if (create != nullptr && !dropping_.contains(to.pg)) {
    Create(received.conn, *create, out);
  } else {
    out.push_back(
        Reply{received.conn, RefuseRequest(to, RefusalReason::kUnknownSegment, "no such segment")});
  }
}

void NodeCore::Create(ConnId conn, const quorum::CreateSegment& request, Effects& out) {
  SegmentConfig config{request.membership, request.page_size, request.first_page,
                       request.page_count};
  const auto refuse = [&](RefusalReason reason, std::string why) {
    out.push_back(Reply{conn, RefuseRequest(request.to, reason, std::move(why))});
  };
  if (auto status = config.membership.Check(); !status.ok()) {
    return refuse(RefusalReason::kBadRequest, status.ToString());
  }
  if (!quorum::IsValidPageSize(config.page_size) || config.page_count == 0 ||
      config.membership.pg != request.to.pg) {
    return refuse(RefusalReason::kBadRequest, "page size, page count or PG is wrong");
  }
  if (!config.membership.IndexOf(options_.node).has_value()) {
    return refuse(RefusalReason::kBadRequest, "this node is no member");
  }
  const auto self = config.membership.IndexOf(options_.node, options_.incarnation);
  if (!self.has_value()) {
    return refuse(RefusalReason::kAmnesiac, "the membership admitted another disk of this node");
  }
  if (config.membership.Joining(*self) != nullptr) {
    CreateEmpty(std::move(config), /*fill_from=*/0, out);
    return refuse(RefusalReason::kFilling, "this disk is not whole yet");
  }
  for (const Pending& pending : pending_) {
    const auto* other = std::get_if<CreateWait>(&pending.wait);
    if (other == nullptr || other->segment->config().membership.pg != request.to.pg) continue;
    if (!(other->segment->config() == config)) {
      const bool same_epoch = other->segment->config().membership.epoch == config.membership.epoch;
      return refuse(same_epoch ? RefusalReason::kBadRequest : RefusalReason::kOverloaded,
                    "this PG is being created with another shape");
    }
    if (other->segment->membership().fill() != nullptr) {
      return refuse(RefusalReason::kFilling, "this disk is not whole yet");
    }
  }
  auto segment = std::make_unique<Segment>(options_.node, std::move(config), options_.incarnation);
  CreateWait wait;
  StoreBatch batch;
  segment->PlanCreate(conn, request.to, batch, wait.then);
  wait.segment = std::move(segment);
  PersistFor(std::move(wait), std::move(batch), out);
}

// Answers to a closed stream are dropped by the host.
void NodeCore::On(const StreamClosed& closed, Instant, Effects& out) {
  Outlet outlet(*this, out);
  for (auto& [pg, segment] : segments_) {
    segment->StreamClosed(closed.conn);
    // The node may stop before its next tick.
    if (!dropping_.contains(pg)) StoreVdlOfIdleCopies(segment->timelines(), outlet);
  }
}

void NodeCore::On(const ReadAsked& asked, Instant, Effects& out) {
  Segment* segment = Find(asked.read.to.pg);
  if (segment == nullptr) {
    const auto reason = IsFormed() ? RefusalReason::kUnknownSegment : RefusalReason::kAmnesiac;
    out.push_back(CallRefused{asked.call, RefuseRequest(asked.read.to, reason, "no such segment")});
    return;
  }
  Outlet outlet(*this, out);
  segment->Read(asked.call, asked.read, outlet);
}

// --- background ----------------------------------------------------------------------------------

void NodeCore::VisitSegments(Instant now, Effects& out) {
  const SegmentCoalescing::Policy policy{.disk_low = sweeps_.disk_low(),
                                         .min_backlog_bytes = options_.coalesce_at_bytes / 2};
  std::vector<HoldLapsed> lapsed;
  Outlet outlet(*this, out);
  for (const auto& [pg, segment] : segments_) {
    const auto place = segment->timelines().place();
    if (place.has_value() && segment->config().membership.Joining(*place) != nullptr) {
      segment->holds().StartGrace(options_.hold_grace);
    }
    segment->holds().Advance(now, sweeps_.disk_low(), lapsed);
    segment->followers().Advance(now, sweeps_.disk_low(), outlet);
    segment->coalescing().SetPolicy(policy);
    segment->coalescing().unread_pages().Advance(now, options_.sweep_every, fill_share_, outlet);
    // Only the repairer knows whether a low disk still takes writes.
    if (!policy.disk_low) segment->rebuild().RequestLagging(now, outlet);
    if (segment->rebuild().has_work()) changing_.insert(pg);
  }
  for (HoldLapsed& lapse : lapsed) out.emplace_back(std::move(lapse));
}

void NodeCore::On(const Tick&, Instant now, Effects& out) {
  const bool visit = pace_.IsDue(now);
  if (visit) {
    VisitSegments(now, out);
    idle_at_bytes_.reset();
  }
  sweeps_.OnTick(now, segments_);
  TickScrub(now, out);
  if (now < gossip_due_) return;
  gossip_due_ = now + options_.gossip_every;
  if (const auto peer = summaries_.NextPeer()) out.push_back(AskSummary{*peer, options_.node});
  if (!visit) return;
  pace_.OnVisit(now);
  for (const auto& [pg, segment] : segments_) segment->timelines().MemberSince(now);
  urgent_.clear();
  for (const auto& [pg, bytes] : hot_.by_pg()) {
    if (segments_.at(pg)->coalescing().IsUrgent()) urgent_.insert(pg);
  }
  Outlet outlet(*this, out);
  // From where the last round stopped: there may be more segments than a round has questions, and
  // more of them behind than it can help.
  int asked = 0;
  auto next = segments_.upper_bound(gossiped_last_);
  for (size_t i = 0; i < segments_.size() && asked < kGossipAsksPerRound; ++i, ++next) {
    if (next == segments_.end()) next = segments_.begin();
    gossiped_last_ = next->first;
    if (dropping_.contains(next->first)) continue;
    StoreVdlOfIdleCopies(next->second->timelines(), outlet);
    asked += next->second->gossip().AskPeers(now, options_.gossip_every, prng_, outlet);
  }
}

void NodeCore::On(const SummaryAsked& asked, Instant, Effects& out) {
  silent_since_.erase(asked.asker);
  out.push_back(SummaryDone{asked.call, summaries_.SummaryFor(asked.asker)});
}

void NodeCore::On(const SummaryAnswered& answered, Instant now, Effects&) {
  if (answered.summary.has_value()) {
    silent_since_.erase(answered.peer);
  } else {
    silent_since_.try_emplace(answered.peer, now);
  }
  summaries_.OnAnswer(answered);
}

void NodeCore::On(const GossipAsked& asked, Instant, Effects& out) {
  silent_since_.erase(asked.ask.asker);
  Segment* segment = Find(asked.ask.to.pg);
  if (segment == nullptr) {
    out.push_back(CallRefused{
        asked.call,
        RefuseRequest(asked.ask.to, RefusalReason::kUnknownSegment, "no such segment")});
    return;
  }
  Outlet outlet(*this, out);
  if (asked.ask.membership.has_value())
    segment->membership().Install(*asked.ask.membership, outlet);
  segment->gossip().Answer(asked.call, asked.ask, outlet);
}

void NodeCore::On(const PeerAnswered& answered, Instant now, Effects& out) {
  if (answered.fill.has_value() || answered.refused.has_value()) {
    silent_since_.erase(answered.peer);
  } else {
    silent_since_.try_emplace(answered.peer, now);
  }
  const auto segment = segments_.find(answered.pg);
  if (segment == segments_.end()) return;
  PeerAnswered taken = answered;
  const bool goes = dropping_.contains(answered.pg);
  // As if the peer had not answered: a membership that is on its way may void what the disk holds.
  if (goes || segment->second->membership().is_installing()) taken.fill.reset();
  WithSegment(*segment->second, out, [&](Segment& s, SegmentOutlet& outlet) {
    s.gossip().Take(taken, outlet);
    if (goes || !taken.refused.has_value() || !taken.refused->membership.has_value()) return;
    s.membership().Install(*taken.refused->membership, outlet);
  });
}

void NodeCore::StartCoalescing(CoalescePlan plan, Effects& out) {
  const Ticket ticket(++last_coalescing_);
  coalescing_.emplace(ticket, plan.pg, plan.timeline, plan.up_to);
  out.push_back(Coalesce{ticket, std::move(plan)});
}

void NodeCore::On(const DiskSpaceChanged& space, Instant now, Effects&) {
  sweeps_.SetDiskLow(space.low, now);
  for (const auto& [pg, segment] : segments_) segment->timelines().ActivateAll();
}

void NodeCore::MaybeSweep(Instant now, Effects& out) {
  if (coalescing_.has_value() || reserved_) return;
  if (auto plan = sweeps_.Next(segments_, dropping_, now)) StartCoalescing(*std::move(plan), out);
}

void NodeCore::MaybeCoalesce(Effects& out) {
  if (coalescing_.has_value() || reserved_) return;
  const bool early = BUGGIFY(coalescing_starts_early);
  // A first coalescing comes earlier (SegmentCoalescing::DueAt), but with as many members not before this.
  const size_t first = options_.coalesce_at_bytes / quorum::kMaxMembers;
  if (hot_.total() < first && !early && urgent_.empty()) return;
  // Looking costs a walk over the hot segments: after one that found nothing, wait for news.
  const size_t news = std::min(kLookAgainBytes, options_.coalesce_at_bytes / 2);
  if (idle_at_bytes_.has_value() && hot_.total() < *idle_at_bytes_ + news) return;
  // Over all segments half the limit is in use: then the largest goes first, however small.
  const bool pressed = hot_.total() >= options_.hot_log_limit_bytes / 2;
  if (pressed) SOMETIMES(coalescer_is_pressed);
  const size_t due = pressed || early ? 1 : options_.coalesce_at_bytes;
  std::vector<std::pair<size_t, PgId>> by_size;
  for (const auto& [pg, bytes] : hot_.by_pg()) {
    const bool may_be_due = bytes >= due / quorum::kMaxMembers || urgent_.contains(pg);
    if (may_be_due && !dropping_.contains(pg)) by_size.emplace_back(bytes, pg);
  }
  std::sort(by_size.rbegin(), by_size.rend());
  for (const auto& [bytes, pg] : by_size) {
    SegmentCoalescing& coalescing = segments_.at(pg)->coalescing();
    const bool is_due = coalescing.IsDue(due);
    if (!is_due && !coalescing.IsUrgent()) continue;
    auto plan = coalescing.Plan(is_due ? due : 1);
    if (!plan.has_value()) continue;
    idle_at_bytes_.reset();
    sweeps_.OnCoalescing(pg, plan->timeline);
    return StartCoalescing(*std::move(plan), out);
  }
  idle_at_bytes_ = hot_.total();
  urgent_.clear();
}

void NodeCore::On(const Coalesced& coalesced, Instant now, Effects& out) {
  INVARIANT(coalescing_.has_value());
  const auto [ticket, pg, timeline, up_to] = *coalescing_;
  INVARIANT(ticket == coalesced.ticket);
  coalescing_.reset();
  if (!coalesced.swept.has_value()) coalescing_failed_ = !coalesced.status.ok();
  const auto segment = segments_.find(pg);
  INVARIANT(segment != segments_.end());  // drops wait for the coalescer
  // Named again: C++20 lets a lambda capture structured bindings, Clang 14 does not.
  WithSegment(*segment->second, out,
              [&, timeline = timeline, up_to = up_to](Segment& s, SegmentOutlet&) {
                s.coalescing().Done(timeline, up_to, coalesced);
              });
  StartWaitingDrops(now, out);
  Outlet outlet(*this, out);
  std::erase_if(waiting_for_room_, [&](PgId waiting) {
    Segment* other = Find(waiting);
    if (other == nullptr) return !dropping_.contains(waiting);
    other->gossip().GoOn(outlet);
    return !other->gossip().may_wait();
  });
}

// --- state ---------------------------------------------------------------------------------------

std::vector<SegmentDescription> NodeCore::Describe(Instant now) const {
  std::vector<SegmentDescription> all;
  for (const auto& [pg, segment] : segments_) segment->Describe(now, all);
  return all;
}

void NodeCore::CheckInvariants() const {
  Ticket last;
  for (const Pending& pending : pending_) {
    INVARIANT(pending.ticket > last);
    last = pending.ticket;
  }
  size_t hot_bytes = 0;
  for (const auto& [pg, segment] : segments_) {
    INVARIANT(segment->config().membership.pg == pg);
    segment->CheckInvariants();
    hot_bytes += segment->hot_bytes();
  }
  INVARIANT(hot_bytes == hot_.total());
}

}  // namespace hexad::storage_node
