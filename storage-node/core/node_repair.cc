// The node during a repair: memberships that are installed, segments that fill, and what it reports.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage-node/core/fill_source.h"
#include "storage-node/core/node_core.h"
#include "storage-node/core/node_outlet.h"
#include "storage-node/core/rebuild/copy_reports.h"
#include "storage-node/core/retention/segment_expiry.h"
#include "storage-node/core/segment.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

// A lease stops sweeps and the deletion of log. So a request for deleted log takes none, which a
// stuck member repeats for ever. Nor does a learner that fetches the newest log until its
// replacement ends.
bool NeedsLease(const quorum::FillAsk& ask, const SegmentTimeline& timeline,
                const quorum::Membership& membership) {
  const auto* log = std::get_if<quorum::AskLog>(&ask.what);
  if (log == nullptr) return true;
  return log->after >= timeline.backlog.deleted_to() &&
         (membership.replacing.empty() || log->after < timeline.log.coalesced());
}

}  // namespace

void NodeCore::On(const InstallAsked& asked, Instant /*now*/, Effects& out) {
  const quorum::InstallMembership& order = asked.order;
  const quorum::Membership& membership = order.membership;
  absl::Status status = CheckCluster(order.cluster);
  if (status.ok()) status = membership.Check();
  if (status.ok() &&
      (!quorum::IsValidPageSize(order.shape.page_size) || order.shape.page_count == 0)) {
    status = absl::InvalidArgumentError("page size or page count is wrong");
  }
  out.emplace_back(OrderDone{asked.call, status});
  if (!status.ok() || dropping_.contains(membership.pg)) return;
  if (Segment* segment = Find(membership.pg)) {
    WithSegment(*segment, out, [&](Segment& s, SegmentOutlet& outlet) {
      s.membership().Install(membership, outlet, order.fill_from);
      if (order.let_go) s.membership().LetGo(membership.epoch);
      if (s.config().membership == membership) s.clones().Release(order.release);
    });
  } else if (membership.IndexOf(options_.node, options_.incarnation).has_value()) {
    CreateEmpty({membership, order.shape.page_size, order.shape.first_page, order.shape.page_count},
                order.fill_from, out);
  }
}

void NodeCore::On(const ExpireAsked& asked, Instant /*now*/, Effects& out) {
  const absl::Status status = CheckCluster(asked.order.cluster);
  out.emplace_back(OrderDone{asked.call, status});
  if (!status.ok()) return;
  ExpiringVolumes volumes;
  for (const auto& volume : asked.order.volumes) volumes[volume.first_pg.timeline] = volume;
  Outlet outlet(*this, out);
  for (const auto& [pg, segment] : segments_) {
    if (dropping_.contains(pg) || segment->membership().is_installing()) continue;
    ExpireVolumes(volumes, segment->timelines(), outlet);
  }
}

// The order that makes the segment does no more: it is repeated.
void NodeCore::On(const RebuildAsked& asked, Instant now, Effects& out) {
  const quorum::RebuildCopies& order = asked.order;
  const PgId pg = order.membership.pg;
  const auto was_dropped = [&](TimelineId id) { return fill_share_.WasDropped(pg, id); };
  Segment* segment = Find(pg);
  if (segment == nullptr && std::ranges::all_of(order.timelines, was_dropped)) {
    out.emplace_back(OrderDone{asked.call, CheckCluster(order.cluster)});
    return;
  }
  On(InstallAsked{asked.call, {order.cluster, order.membership, order.shape}}, now, out);
  if (segment == nullptr || !CheckCluster(order.cluster).ok()) return;
  segment->rebuild().Request(order.timelines, now);
  changing_.insert(pg);
}

// A member that missed the PG's creation has promised nothing, and needs no fill: it gets its timelines
// from writers, and their log from its peers.
void NodeCore::CreateEmpty(SegmentConfig config, uint32_t fill_from, Effects& out) {
  const PgId pg = config.membership.pg;
  const bool is_coming = std::ranges::any_of(pending_, [&](const Pending& pending) {
    const auto* other = std::get_if<CreateWait>(&pending.wait);
    return other != nullptr && other->segment->config().membership.pg == pg;
  });
  if (is_coming) return;
  StoreBatch batch;
  batch.ops.emplace_back(PutMeta{ConfigKey(pg), Encode(config)});
  CreateWait wait;
  wait.segment = std::make_unique<Segment>(options_.node, std::move(config), options_.incarnation);
  const int self = wait.segment->timelines().place().value_or(0);
  if (fill_from != 0 || wait.segment->config().membership.Joining(self) != nullptr) {
    const FillRecord record{.fill_from = fill_from};
    batch.ops.emplace_back(PutMeta{FillKey(pg), Encode(record)});
    wait.segment->membership().StartFill(record);
  }
  wait.then = std::make_unique<Continuation>(Continuation{AfterRepair{[](bool /*stored*/) {}}});
  PersistFor(std::move(wait), std::move(batch), out);
}

// --- as a source ---------------------------------------------------------------------------------

void NodeCore::On(const FillAsked& asked, Instant now, Effects& out) {
  using quorum::RefusalReason;
  const quorum::Envelope& to = asked.ask.to;
  const auto refuse = [&](quorum::Refused refused) {
    out.emplace_back(CallRefused{asked.call, std::move(refused)});
  };
  Segment* segment = Find(to.pg);
  if (segment == nullptr) {
    // A fresh disk does not know that the PG is gone.
    const auto reason = IsFormed() ? RefusalReason::kUnknownSegment : RefusalReason::kAmnesiac;
    return refuse(RefuseRequest(to, reason, "no such segment"));
  }
  Outlet outlet(*this, out);
  segment->membership().Install(asked.ask.membership, outlet);
  if (auto refused = segment->timelines().RefuseMembership(to)) return refuse(*std::move(refused));
  SegmentTimeline* timeline = segment->timelines().Here(to.timeline);
  if (timeline != nullptr && NeedsLease(asked.ask, *timeline, segment->config().membership)) {
    segment->timelines().Lease(*timeline, now + kSourceLease);
  }
  // Log behind a gap can fill a node for good. Two such members would wait for each other's answer.
  const bool is_busy = overloaded() && coalescing_.has_value();
  if (is_busy && !std::holds_alternative<quorum::AskSurvey>(asked.ask.what)) {
    return refuse(RefuseRequest(to, RefusalReason::kOverloaded, "the coalescer is behind"));
  }
  segment->timelines().BeginGeneration(to.timeline, now);
  auto planned = PlanFill(segment->timelines(), asked.ask, options_.fill.part_bytes);
  if (auto* plan = std::get_if<FillPlan>(&planned)) {
    out.emplace_back(ServeFill{asked.call, std::move(*plan)});
  } else {
    refuse(std::get<quorum::Refused>(std::move(planned)));
  }
}

bool NodeCore::MayServe(const FillPlan& plan) const {
  const Segment* segment = Find(plan.envelope.pg);
  return segment != nullptr && MayServeFill(segment->timelines(), plan);
}

// --- as a joining disk ---------------------------------------------------------------------------

void NodeCore::On(const FillAnswered& answered, Instant now, Effects& out) {
  for (const PgId pg : changing_) {
    Segment* segment = Find(pg);
    Fill* fill = segment == nullptr ? nullptr : segment->membership().fill();
    if (fill != nullptr) fill->Answered(answered, now, fill_share_);
    if (segment != nullptr) segment->rebuild().Answered(answered, now, fill_share_);
  }
  if (!answered.answer.has_value()) return;
  if (const auto* part = std::get_if<quorum::FillPart>(&*answered.answer)) {
    Segment* segment = Find(part->from.pg);
    if (segment != nullptr) segment->coalescing().unread_pages().Answered(answered.question, *part);
  }
  const auto* refused = std::get_if<quorum::Refused>(&*answered.answer);
  if (refused == nullptr || !refused->membership.has_value()) return;
  Outlet outlet(*this, out);
  if (Segment* segment = Find(refused->membership->pg)) {
    segment->membership().Install(*refused->membership, outlet);
  }
}

bool NodeCore::IsCreatingOrDropping(PgId pg) const {
  return std::ranges::any_of(pending_, [&](const Pending& pending) {
    if (const auto* write = std::get_if<SegmentWait>(&pending.wait)) {
      return write->pg == pg && std::holds_alternative<AfterCreate>(write->then->then);
    }
    if (const auto* drop = std::get_if<DropWait>(&pending.wait)) {
      return std::ranges::any_of(drop->parts, [&](const auto& part) { return part.first == pg; });
    }
    const auto* create = std::get_if<CreateWait>(&pending.wait);
    return create != nullptr && create->segment->timelines().pg() == pg;
  });
}

void NodeCore::AdvanceChanges(Instant now, Effects& out) {
  const auto is_copying = [&](PgId pg) {
    const Segment* segment = Find(pg);
    const Fill* fill = segment == nullptr ? nullptr : segment->membership().fill();
    return fill != nullptr && fill->is_copying();
  };
  auto rebuilds = std::ranges::count_if(
      changing_, [&](PgId pg) { return Find(pg) != nullptr && Find(pg)->rebuild().is_running(); });
  // An idle coalescer may need the missing log to make room, so only a busy or blocked one counts.
  const bool pressed =
      (coalescing_.has_value() || reserved_) && hot_.total() >= options_.hot_log_limit_bytes / 2;
  for (auto next = changing_.begin(); next != changing_.end();) {
    const PgId pg = *next++;
    Segment* segment = Find(pg);
    if (segment == nullptr || !segment->has_work()) {
      if (!dropping_.contains(pg)) changing_.erase(pg);
      const auto unused = segment == nullptr ? std::nullopt : segment->clones().UnusedAncestor();
      if (unused.has_value()) On(DropSegmentsAsked{CallId(), cluster(), *unused, {pg}}, now, out);
      continue;
    }
    const auto is_at_rest = [&] {
      return !MustWait({.call = {}, .cluster = {}, .timeline = {}, .pgs = {pg}}, now, out);
    };
    WithSegment(*segment, out, [&](Segment& s, SegmentOutlet& outlet) {
      SegmentRebuild& rebuild = s.rebuild();
      if (s.membership().is_installing() || IsCreatingOrDropping(pg)) return rebuild.Pause();
      // A running round counts against its own successor, so that waiting segments get a turn.
      FillTurn turn{now, outlet, fill_share_, rebuilds < kRebuildsAtOnce, pressed, is_at_rest};
      if (rebuild.is_running()) --rebuilds;
      rebuild.Advance(turn);
      if (rebuild.is_running()) ++rebuilds;
    });
    if (!segment->membership().has_work()) continue;
    const bool may_copy = std::ranges::count_if(changing_, is_copying) < kFillsAtOnce;
    WithSegment(*segment, out, [&](Segment& s, SegmentOutlet& outlet) {
      FillTurn turn{now, outlet, fill_share_, may_copy, pressed, is_at_rest};
      s.membership().Advance(turn);
    });
    Fill* fill = segment->membership().fill();
    if (fill == nullptr || !fill->TakeOrphaned() || !is_at_rest()) continue;
    dropping_.insert(pg);
    PersistFor(DropWait{CallId(), TimelineId(), {pg}, {}}, {{DropSegment{pg}}}, out);
  }
}

Instant NodeCore::NextDeadlineOfChanges() const {
  Instant next = Instant::Never();
  for (const PgId pg : changing_) {
    Segment* segment = Find(pg);
    // A segment that writes a membership is advanced when that is done.
    if (segment == nullptr || segment->membership().is_installing()) continue;
    next = std::min(next, segment->rebuild().NextDeadline());
    if (const Fill* fill = segment->membership().fill())
      next = std::min(next, fill->NextDeadline());
  }
  return next;
}

// --- reports -------------------------------------------------------------------------------------

quorum::DiskReport NodeCore::Report(Instant now, bool with_segments) const {
  quorum::DiskReport report;
  report.node = options_.node;
  report.az = options_.az;
  report.incarnation = options_.incarnation;
  report.cluster = identity_.cluster;
  report.roster = identity_.roster;
  report.rollback = stamps_.rollback();
  report.quarantined = report.rollback.has_value();
  report.corrupts_writes = fill_share_.corrupts_writes();
  report.votes = identity_.votes;
  report.seat = identity_.seat;
  report.voters = identity_.voters;
  report.floors = identity_.floors();
  for (const auto& [peer, since] : silent_since_) report.silent.push_back({peer, now - since});
  if (!with_segments) return report;
  for (const auto& [pg, segment] : segments_) {
    if (dropping_.contains(pg)) continue;
    report.segments.push_back(segment->membership().Report(now));
    segment->rebuild().Report(now, report.segments.back());
  }
  return report;
}

absl::StatusOr<quorum::CopiesPage> NodeCore::Copies(const quorum::CopiesAsk& ask,
                                                    Instant now) const {
  const Segment* segment = Find(ask.pg);
  if (segment == nullptr || segment->membership().fill() != nullptr) {
    return absl::NotFoundError(absl::StrCat(
        options_.node.value(), " has no complete segment of PG ", absl::Hex(ask.pg.value())));
  }
  return ListCopies(segment->timelines(), ask.after, now);
}

}  // namespace hexad::storage_node
