#include "storage-node/core/follow/segment_followers.h"

#include <algorithm>

namespace hexad::storage_node {
namespace {

// A waiting request is about the head, whose highest record is known without a look at the disk.
bool MayHaveLog(const quorum::ReadLog& request, const TimelineLog& log) {
  const bool on_head = request.wait && request.to.epoch == log.begun().path.epoch();
  return request.after < std::min(request.up_to, on_head ? log.highest() : Lsn::Max());
}

}  // namespace

void SegmentFollowers::On(ConnId conn, const quorum::ReadLog& request, Instant now,
                          SegmentOutlet& out) {
  SegmentTimeline* const timeline = timelines_.Alive(request.to.timeline);
  if (timeline != nullptr && request.keep_log) timeline->followed.Renew(now);
  if (request.wait) waiting_.erase({conn, request.to.timeline});
  if (!MustWait(request)) return Answer(conn, request, out);
  waiting_.emplace(std::pair(conn, request.to.timeline), Waiting{request, now + kMinWait});
}

void SegmentFollowers::Advance(Instant now, bool disk_low, SegmentOutlet& out) {
  for (const auto& [id, timeline] : timelines_.active()) timeline->followed.Expire(now, disk_low);
  AnswerDue(now, out);
}

void SegmentFollowers::StreamClosed(ConnId conn) {
  std::erase_if(waiting_, [conn](const auto& entry) { return entry.first.first == conn; });
}

void SegmentFollowers::AnswerDue(Instant now, SegmentOutlet& out) {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto& [request, until] = next->second;
    if (now < until && MustWait(request)) {
      ++next;
      continue;
    }
    Answer(next->first.first, request, out);
    next = waiting_.erase(next);
  }
}

bool SegmentFollowers::MustWait(const quorum::ReadLog& request) {
  const SegmentTimeline* const timeline = timelines_.Alive(request.to.timeline);
  if (!request.wait || timeline == nullptr) return false;
  const TimelineLog& log = timeline->log;
  return request.to.epoch == log.begun().path.epoch() && log.vdl_heard() <= request.vdl &&
         !MayHaveLog(request, log);
}

void SegmentFollowers::Answer(ConnId conn, const quorum::ReadLog& request, SegmentOutlet& out) {
  if (auto refused = timelines_.RefuseMembership(request.to)) {
    return out.Emit(Reply{conn, *std::move(refused)});
  }
  const SegmentTimeline* const timeline = timelines_.Alive(request.to.timeline);
  if (timeline == nullptr) {
    return out.Emit(
        Reply{conn, timelines_.Refusal(request.to, quorum::RefusalReason::kUnknownSegment,
                                       "no such timeline")});
  }
  LogPlan plan;
  plan.envelope = request.to;
  plan.envelope.epoch = timeline->log.begun().path.epoch();
  plan.path = quorum::PgPath::Root(request.to.timeline);  // which sees every LSN
  plan.after = request.after;
  plan.up_to = request.up_to;
  plan.max_bytes = std::min<size_t>(request.max_bytes, quorum::kMaxLogPartBytes);
  plan.news = quorum::LogNews{.round = request.round, .vdl_heard = timeline->log.vdl_heard()};
  if (timeline->manifest.has_value()) {
    plan.news->pg_count = static_cast<uint32_t>(timeline->manifest->pgs.size());
  }
  if (MayHaveLog(request, timeline->log)) return out.Emit(ServeFetch{conn, std::move(plan)});
  out.Emit(Reply{conn, quorum::LogPart{plan.envelope, {}, false, plan.news}});
}

}  // namespace hexad::storage_node
