// A segment's state, the write path (receive, persist, ack), and its reads.
#include "storage-node/core/segment.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/core/idle/dormancy.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

using quorum::Envelope;
using quorum::PgPath;
using quorum::RefusalReason;
using quorum::Refused;

namespace {

constexpr char kCoalescerBehind[] = "the coalescer is behind";

const Envelope& EnvelopeOf(const quorum::SegmentRequest& request) {
  return std::visit([](const auto& r) -> const Envelope& { return r.to; }, request);
}

}  // namespace

absl::Status Segment::LoadBoxcar(TimelineId timeline, Lsn first_lsn, BytesRef bytes) {
  auto boxcar = quorum::DecodeBoxcar(std::move(bytes));
  if (!boxcar.ok()) {
    SOMETIMES(boxcar_fails_its_checksum);
    timelines_.At(timeline).log.Lose(first_lsn);
    return absl::DataLossError(boxcar.status().ToString());
  }
  if (boxcar->header.timeline != timeline || boxcar->header.pg != timelines_.pg() ||
      boxcar->header.first_lsn != first_lsn) {
    SOMETIMES(boxcar_lies_in_the_wrong_place);
    timelines_.At(timeline).log.Lose(first_lsn);
    return absl::DataLossError("a boxcar of another timeline, PG or LSN lies under this key");
  }
  // A conflict here was refused when it came, and is refused again: it was never acknowledged.
  timelines_.At(timeline).log.Load(*boxcar);
  return absl::OkStatus();
}

bool Segment::PassesMembership(ConnId conn, const quorum::SegmentRequest& request, Instant now,
                               SegmentOutlet& out) {
  const auto* install = std::get_if<quorum::Install>(&request);
  if (install != nullptr && !membership_.is_installing()) {
    membership_.Install(install->membership, out);
    return false;
  }
  if (const auto* create = std::get_if<quorum::CreateSegment>(&request)) {
    membership_.Install(create->membership, out);
  }
  if (membership_.is_installing()) {
    membership_.Defer({conn, request, now});
    return false;
  }
  auto refused = timelines_.RefuseMembership(EnvelopeOf(request));
  if (refused.has_value()) out.Emit(Reply{conn, *std::move(refused)});
  return !refused.has_value();
}

void Segment::Done(AfterRepair& then, SegmentOutlet& out) {
  then.then(/*stored=*/true);
  while (const auto waited = membership_.TakeDeferred()) {
    Handle(waited->conn, waited->request, waited->came, out);
  }
}

void Segment::StreamClosed(ConnId conn) {
  followers_.StreamClosed(conn);
  for (const auto& [id, timeline] : timelines_.active()) {
    if (timeline->writer_conn == conn) timeline->writer_conn.reset();
    if (timeline->begin_conn == conn) timeline->begin_conn.reset();
  }
}

void Segment::Handle(ConnId conn, const quorum::SegmentRequest& request, Instant now,
                     SegmentOutlet& out) {
  // A return holds under any membership, so its sender need not know the current one.
  const auto* poll = std::get_if<quorum::Poll>(&request);
  if (poll != nullptr && poll->lease == quorum::LeaseAction::kReturn) {
    SegmentTimeline* const timeline = timelines_.Alive(poll->to.timeline);
    if (timeline != nullptr) timeline->writer_lease.Return(poll->to.epoch, timeline->promised);
  }
  if (!PassesMembership(conn, request, now, out)) return;
  std::visit(
      [&](const auto& r) {
        if constexpr (requires { openings_.On(conn, r, now, out); }) {
          openings_.On(conn, r, now, out);
        } else if constexpr (requires { clones_.On(conn, r, now, out); }) {
          clones_.On(conn, r, now, out);
        } else if constexpr (requires { followers_.On(conn, r, now, out); }) {
          followers_.On(conn, r, now, out);
        } else if constexpr (requires { On(conn, r, now, out); }) {
          On(conn, r, now, out);
        }
      },
      request);
  followers_.Wake(out);
}

void Segment::OnPersisted(Continuation& then, SegmentOutlet& out) {
  std::visit(
      [&](auto& t) {
        if constexpr (requires { openings_.Done(t, out); }) {
          openings_.Done(t, out);
        } else if constexpr (requires { clones_.Done(t, out); }) {
          clones_.Done(t, out);
        } else if constexpr (requires { gossip_.Done(t, out); }) {
          gossip_.Done(t, out);
        } else {
          Done(t, out);
        }
      },
      then.then);
  followers_.Wake(out);
}

void Segment::OnNotPersisted(const Continuation& then, SegmentOutlet& out) {
  if (const auto* repair = std::get_if<AfterRepair>(&then.then)) {
    repair->then(/*stored=*/false);
    while (const auto waited = membership_.TakeDeferred()) {
      if (std::holds_alternative<quorum::Install>(waited->request)) continue;
      out.Emit(Reply{waited->conn, timelines_.Refusal(EnvelopeOf(waited->request),
                                                      RefusalReason::kDiskFull, "disk full")});
    }
    return;
  }
  const auto give_back = [&](TimelineId timeline, const std::vector<Lsn>& taken) {
    for (const Lsn first : taken) timelines_.At(timeline).log.Cancel(first);
  };
  if (const auto* append = std::get_if<AfterAppend>(&then.then)) {
    give_back(append->envelope.timeline, {append->taken});
  } else if (const auto* refill = std::get_if<AfterRefill>(&then.then)) {
    give_back(refill->envelope.timeline, refill->taken);
  } else if (const auto* gossip = std::get_if<AfterGossip>(&then.then)) {
    give_back(gossip->timeline, gossip->taken);
    SegmentTimeline& timeline = timelines_.At(gossip->timeline);
    timeline.asking = false;
    // Or a full node would fetch and discard the same log several times a second.
    timeline.gossip_due = timeline.gossip_due + Duration::Seconds(3);
    if (gossip->path.has_value()) --timeline.adopting;
    return;
  }
  if (const auto* create = std::get_if<AfterCreate>(&then.then)) {
    clones_.NotCreated(create->envelope.timeline);
  } else if (const auto* learn = std::get_if<AfterLearn>(&then.then)) {
    --timelines_.At(learn->envelope.timeline).adopting;
  } else if (const auto* begin = std::get_if<AfterBegin>(&then.then)) {
    --timelines_.At(begin->envelope.timeline).adopting;
  }
  std::visit(
      [&](const auto& t) {
        if constexpr (requires { t.conn; }) {
          out.Emit(
              Reply{t.conn, timelines_.Refusal(t.envelope, RefusalReason::kDiskFull, "disk full")});
        }
      },
      then.then);
}

// --- creation ------------------------------------------------------------------------------------

void Segment::On(ConnId conn, const quorum::CreateSegment& request, Instant, SegmentOutlet& out) {
  const SegmentConfig asked{request.membership, request.page_size, request.first_page,
                            request.page_count};
  if (!(asked == timelines_.config())) {
    out.Emit(Reply{conn, timelines_.Refusal(request.to, RefusalReason::kBadRequest,
                                            "this PG exists with another shape or membership")});
    return;
  }
  if (timelines_.Alive(request.to.timeline) != nullptr) {
    out.Emit(Reply{conn, quorum::Created{request.to}});
    return;
  }
  if (timelines_.partial().contains(request.to.timeline)) {
    out.Emit(Reply{conn, timelines_.Refusal(request.to, RefusalReason::kOverloaded,
                                            "this copy is being rebuilt")});
    return;
  }
  if (!timelines_.empty()) {
    out.Emit(Reply{conn, timelines_.Refusal(
                             request.to, RefusalReason::kBadRequest,
                             "this PG holds another timeline: a clone comes with its history")});
    return;
  }
  StoreBatch batch;
  std::unique_ptr<Continuation> then;
  PlanCreate(conn, request.to, batch, then);
  out.Persist(request.to.pg, std::move(batch), std::move(*then));
}

void Segment::PlanCreate(ConnId conn, const Envelope& to, StoreBatch& batch,
                         std::unique_ptr<Continuation>& then) const {
  batch.ops.push_back(PutMeta{ConfigKey(to.pg), Encode(timelines_.config())});
  const PgPath root = PgPath::Root(to.timeline);
  batch.ops.push_back(PutMeta{PathKey(to.pg, to.timeline), Encode(root)});
  then = std::make_unique<Continuation>(Continuation{AfterCreate{conn, to, root, std::nullopt}});
}

// --- the write path ------------------------------------------------------------------------------

void Segment::On(ConnId conn, const quorum::Append& request, Instant now, SegmentOutlet& out) {
  Refused refusal;
  SegmentTimeline* timeline = timelines_.Admit(request.to, refusal);
  if (timeline == nullptr) {
    out.Emit(Reply{conn, std::move(refusal)});
    return;
  }
  TimelineLog& log = timeline->log;
  if (request.to.epoch != log.begun().path.epoch()) {
    out.Emit(Reply{conn, timelines_.Refusal(request.to, RefusalReason::kNeedsBegin,
                                            "this epoch has not begun here")});
    return;
  }
  timeline->writer_heard = now;
  timeline->writer_conn = conn;
  timeline->in_use = request.to.epoch;
  log.HearVdl(request.to.epoch, request.vdl);
  log.HearPgmrpl(request.pgmrpl);
  if (request.boxcar.empty()) {
    out.Emit(Reply{conn, quorum::Ack{request.to, log.scl()}});
    return;
  }
  timeline->condition.pace.Offered(now);
  TakeAppend(conn, request, *timeline, out);
}

void Segment::TakeAppend(ConnId conn, const quorum::Append& request, SegmentTimeline& timeline,
                         SegmentOutlet& out) {
  TimelineLog& log = timeline.log;
  const auto refuse = [&](RefusalReason reason, std::string why) {
    out.Emit(Reply{conn, timelines_.Refusal(request.to, reason, std::move(why))});
  };
  if (!out.MayTake(/*closes_gap=*/true)) {
    SOMETIMES(overloaded_segment_refuses);
    return refuse(RefusalReason::kOverloaded, kCoalescerBehind);
  }
  const bool has_room = out.MayTake(/*closes_gap=*/false);
  auto taken = timelines_.TakeBoxcar(timeline, request.to.timeline, request.boxcar, log.begun());
  if (!taken.ok() || taken->header.epoch != request.to.epoch) {
    SOMETIMES(bad_boxcar_from_the_writer);
    if (!taken.ok()) return refuse(RefusalReason::kBadRequest, taken.status().ToString());
    if (taken->first_lsn.has_value()) log.Cancel(*taken->first_lsn);
    return refuse(RefusalReason::kBadRequest, "boxcar of another epoch than its envelope");
  }
  timeline.condition.pace.Accepted(/*committed=*/request.vdl >= taken->header.last_lsn);
  if (taken->header.last_lsn <= log.scl()) timeline.condition.pace.Stored();
  if (!taken->first_lsn.has_value()) {
    SOMETIMES(boxcar_comes_twice);
    out.Emit(Reply{conn, quorum::Ack{request.to, log.scl()}});
    return;
  }
  // What follows the chain makes room, but not while a branch holds the coalescer up.
  const auto makes_room = [&] {
    return taken->header.pg_prev == log.scl() && log.BranchToFill() == nullptr;
  };
  if (!has_room && !makes_room()) {
    SOMETIMES(overloaded_segment_takes_only_what_closes_its_gap);
    log.Cancel(*taken->first_lsn);
    return refuse(RefusalReason::kOverloaded, kCoalescerBehind);
  }
  holds_.CountLog(request.to.timeline, request.boxcar.size());
  StoreBatch batch;
  batch.ops.push_back(
      PutBoxcar{request.to.pg, request.to.timeline, *taken->first_lsn, request.boxcar});
  out.Persist(request.to.pg, std::move(batch), {AfterAppend{conn, request.to, *taken->first_lsn}});
}

void Segment::Done(AfterAppend& then, SegmentOutlet& out) {
  SegmentTimeline& timeline = timelines_.At(then.envelope.timeline);
  timeline.condition.pace.Stored();
  TimelineLog& log = timeline.log;
  log.MarkDurable(then.taken);
  out.Emit(Reply{then.conn, quorum::Ack{then.envelope, log.scl()}});
}

// --- reading -------------------------------------------------------------------------------------

void Segment::Read(CallId call, const quorum::ReadPage& read, SegmentOutlet& out) {
  if (auto refused = timelines_.RefuseMembership(read.to)) {
    return out.Emit(CallRefused{call, *std::move(refused)});
  }
  Refused refusal;
  const SegmentTimeline* timeline = timelines_.Admit(read.to, refusal);
  if (timeline == nullptr) return out.Emit(CallRefused{call, std::move(refusal)});
  const PgPath* path = HistoryOfRead(read, *timeline);
  if (path == nullptr) {
    return out.Emit(CallRefused{call, timelines_.Refusal(read.to, RefusalReason::kNeedsBegin,
                                                         "this epoch has not begun here")});
  }
  const TimelineLog& log = timeline->log;
  const Lsn scl = log.SclOn(*path);
  if (auto refused = RefuseRead(read, log, *path, scl)) {
    return out.Emit(CallRefused{call, *std::move(refused)});
  }
  ReadPlan plan;
  plan.envelope = read.to;
  plan.page = read.page;
  plan.page_size = timelines_.config().page_size;
  plan.read_point = read.read_point;
  plan.scl = scl;
  plan.pages_seen = timelines_.PagesSeen(log);
  plan.takes_any_form = read.takes_any_form && !read.digest_only;
  plan.digest_only = read.digest_only;
  log.PlanRead(path->path, read.read_point, plan, timelines_.AncestorsOf(path->path));
  // Each timeline in the plan costs a search, and a chain of dropped parents has many.
  std::erase_if(plan.visible, [&](const LsnRange& range) {
    const SegmentTimeline* ancestor = timelines_.Find(range.timeline);
    return ancestor != nullptr && !ancestor->held &&
           ancestor->sweep.FoundNoVersion(read.page, ancestor->log.coalesced());
  });
  out.Emit(ServeRead{call, std::move(plan)});
}

const PgPath* Segment::HistoryOfRead(const quorum::ReadPage& read,
                                     const SegmentTimeline& timeline) {
  const PgPath& begun = timeline.log.begun();
  if (read.to.epoch == begun.path.epoch()) return &begun;
  if (!read.sealed) return nullptr;
  if (read.to.epoch != timeline.promised || !timeline.sealed_parent.has_value()) {
    // The recovery may have died before its inventory, and a restart forgets the inventory. An
    // older history than the read point's may hold annulled records below it.
    if (!read.written_in.has_value() || begun.path.epoch() < *read.written_in) return nullptr;
    SOMETIMES(sealed_read_without_an_inventory);
    return &begun;
  }
  SOMETIMES(read_of_a_sealed_segment);
  return &*timeline.sealed_parent;
}

std::optional<Refused> Segment::RefuseRead(const quorum::ReadPage& read, const TimelineLog& log,
                                           const PgPath& path, Lsn scl) const {
  const auto refuse = [&](RefusalReason reason, std::string why) {
    return timelines_.Refusal(read.to, reason, std::move(why));
  };
  if (BUGGIFY(segment_refuses_a_read)) return refuse(RefusalReason::kOverloaded, "busy");
  const uint64_t page = read.page.value();
  const uint64_t first = timelines_.config().first_page.value();
  if (page < first || page >= first + timelines_.config().page_count) {
    return refuse(RefusalReason::kOutOfRange, absl::StrCat("page ", page, " is not in this PG"));
  }
  // Whoever asks found it on the history that the epoch continued; the epoch may have begun with a
  // backtrack since.
  if (!path.path.CanForkAt(read.read_point)) {
    return refuse(RefusalReason::kOutOfRange,
                  absl::StrCat("read point ", read.read_point.value(), " is not on the history of ",
                               "epoch ", read.to.epoch.number));
  }
  if (read.read_point < log.gc_floor()) {
    SOMETIMES(read_below_the_gc_floor);
    Refused refused = refuse(RefusalReason::kOutOfRange,
                             absl::StrCat("read point ", read.read_point.value(),
                                          " is below the GC floor ", log.gc_floor().value()));
    refused.has_expired = true;
    return refused;
  }
  if (scl < read.complete_to) {
    SOMETIMES(read_of_a_segment_that_lags);
    return refuse(RefusalReason::kOutOfRange,
                  absl::StrCat("SCL ", scl.value(), " is below ", read.complete_to.value()));
  }
  if (auto status = timelines_.CheckAncestors(path); !status.ok()) {
    return refuse(RefusalReason::kDamaged, status.ToString());
  }
  return std::nullopt;
}

bool Segment::MayServe(const ReadPlan& plan) const {
  const SegmentTimeline* timeline = timelines_.Alive(plan.envelope.timeline);
  return timeline != nullptr && timelines_.serves() && plan.read_point >= timeline->log.gc_floor();
}

// --- state ---------------------------------------------------------------------------------------

size_t Segment::hot_bytes() const {
  size_t bytes = 0;
  for (const auto& [id, timeline] : timelines_.active()) bytes += timeline->log.hot_bytes();
  return bytes;
}

std::vector<NodeCore::LogToLoad> Segment::LogsToLoad() const {
  std::vector<NodeCore::LogToLoad> logs;
  for (const auto& [id, timeline] : timelines_) {
    logs.push_back({timelines_.pg(), id, timeline.log.coalesced().Next()});
  }
  return logs;
}

void Segment::Describe(Instant now, std::vector<SegmentDescription>& out) const {
  if (!timelines_.serves()) return;  // what it holds proves nothing; its report tells of it
  for (const auto& [id, timeline] : timelines_) {
    SegmentDescription d;
    d.pg = timelines_.pg();
    d.timeline = id;
    d.begun = timeline.log.begun().path.epoch();
    d.promised = timeline.promised;
    d.membership_epoch = timelines_.config().membership.epoch;
    d.scl = timeline.log.scl();
    d.vdl_heard = timeline.log.vdl_heard();
    d.highest = timeline.log.highest();
    d.coalesced = timeline.log.coalesced();
    d.gc_floor = timeline.log.gc_floor();
    d.hot_log_bytes = timeline.log.hot_bytes();
    if (timeline.writer_heard != Instant::Never()) {
      d.writer_silent_ms = (now - timeline.writer_heard).millis();
    }
    d.first_page = timelines_.config().first_page;
    d.page_count = timelines_.config().page_count;
    d.page_size = timelines_.config().page_size;
    d.pages_seen =
        timeline.dropped ? timeline.log.pages_seen() : timelines_.PagesSeen(timeline.log);
    if (timeline.manifest.has_value()) d.name = timeline.manifest->name;
    std::vector<quorum::Inherited> inherited;
    if (!timeline.dropped) inherited = quorum::InheritedBy(timeline.log.begun());
    for (const quorum::Inherited& from : inherited) {
      d.ancestors.push_back(from.timeline());
      d.forked_at = from.end.at;
      const SegmentTimeline* ancestor = timelines_.Alive(from.timeline());
      if (ancestor == nullptr || timeline.released) continue;
      if (ancestor->manifest.has_value() && ancestor->retained == from.end.at) {
        d.held_ancestors.push_back(from.timeline());
      }
    }
    d.dropped = timeline.dropped;
    d.readers = holds_.Readers(id);
    d.read_hold = timeline.log.read_hold();
    d.pgmrpl = timeline.log.pgmrpl();
    d.is_copied = timeline.leased_until.has_value() || rebuild_.has_work() ||
                  !timelines_.config().membership.replacing.empty();
    d.is_followed = timeline.followed.is_kept();
    if (timeline.sweep.last().has_value()) d.usage = timeline.sweep.last()->usage;
    out.push_back(std::move(d));
  }
}

void Segment::CheckInvariants() const {
  for (const auto& [id, timeline] : timelines_) {
    INVARIANT(timeline.log.begun().path.epoch() <= timeline.promised_durably);
    INVARIANT(timeline.promised_durably <= timeline.promised);
    INVARIANT(timeline.dormant != timelines_.active().contains(id));
    INVARIANT(!timeline.dormant || !HasPendingWork(timelines_, timeline));
    timeline.log.CheckInvariants();
  }
}

}  // namespace hexad::storage_node
