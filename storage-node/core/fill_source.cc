#include "storage-node/core/fill_source.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/core/sweep/unread_pages.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/kept_forks.h"

namespace hexad::storage_node {
namespace {

void PlanSurvey(const SegmentTimelines& timelines, const quorum::AskSurvey& ask, FillPlan& plan) {
  size_t bytes = 0;  // as stored
  std::vector<quorum::TimelineSurvey> all;
  for (const auto& [id, timeline] : timelines) {
    if (id <= ask.after) continue;
    plan.more = bytes > plan.part_bytes;
    if (plan.more) break;
    const TimelineLog& log = timeline.log;
    all.push_back({.timeline = id,
                   .promised = timeline.promised_durably,
                   .begun = log.begun(),
                   .manifest = timeline.manifest,
                   .mark = Encode(log.Mark()),
                   .scl = log.scl(),
                   .whole_to = std::min(log.scl(), log.BranchesWholeTo()),
                   .vdl_heard = log.vdl_heard(),
                   .newest = log.newest(),
                   .dropped = timeline.dropped,
                   .damaged = log.is_damaged()});
    bytes += all.back().mark.size() + Encode(log.begun()).size();
    if (timeline.manifest.has_value()) bytes += Encode(*timeline.manifest).size();
  }
  plan.work = std::move(all);
}

// The first LSN of each interval that every reader either enters at its start, or does not see. So a
// hole there is found by all readers of the interval. Forks end intervals too, which spares their
// clones the damage that follows.
std::vector<Lsn> HoleLsns(const TimelineLog& log) {
  std::set<Lsn> lsns;
  const auto add = [&](const quorum::Path& path) {
    for (const LsnRange& range : RangesUpTo(path, log.coalesced())) {
      if (range.timeline == path.timeline()) lsns.insert(range.first);
    }
  };
  add(log.begun().path);
  for (const quorum::Branch& branch : log.begun().branches) add(branch.path);
  for (const quorum::Inherited& clone : log.clones()) {
    add(clone.history.path);
    lsns.insert(clone.end.at.Next());
  }
  for (const TruncateMark& truncate : log.Mark().truncates) lsns.insert(truncate.lsn.Next());
  return {lsns.begin(), lsns.end()};
}

// Plans the answer to a question about one timeline. OUT_OF_RANGE and UNAVAILABLE become refusals of
// their kind, all other errors a bad request.
class SourcePlanner {
 public:
  SourcePlanner(const SegmentTimelines& timelines, SegmentTimeline& timeline, FillPlan& plan)
      : timelines_(timelines), timeline_(timeline), plan_(plan) {}

  absl::Status operator()(const quorum::AskSurvey&) const { return absl::OkStatus(); }
  absl::Status operator()(const quorum::AskUnread&) const { return absl::OkStatus(); }

  absl::Status operator()(const quorum::AskVersions& ask) {
    const bool indexes = ask.first_page == kChainPage && ask.page_count == 1;
    if (!indexes && !AreOwnPages(ask.first_page, ask.page_count)) return NotOwnPages();
    if (timeline_.dropped && !ask.dropped) return absl::UnavailableError("it was dropped");
    if (timeline_.sweep.running() ||
        (ask.generation != 0 && ask.generation != timeline_.generation)) {
      return absl::UnavailableError("its versions are being rewritten");
    }
    // Of a dropped timeline only the forks count. One that ends above the asker's mark must not have
    // become an image, which would be left out.
    const Lsn last_tail = LastTail(ask.forks);
    Lsn floor = ask.dropped ? Lsn::Max() : ask.floor;
    if (last_tail > ask.coalesced) floor = std::min(floor, ask.coalesced);
    if (auto status = CheckFloor(floor); !status.ok()) return status;
    if (auto status = RequireForks(ask.forks); !status.ok()) return status;
    plan_.work = ask;
    if (ask.with_holes) plan_.hole_lsns = HoleLsns(timeline_.log);
    return AwaitCoalesced(ask.dropped ? std::min(ask.coalesced, last_tail) : ask.coalesced);
  }

  absl::Status operator()(const quorum::AskDigests& ask) {
    const TimelineLog& log = timeline_.log;
    if (!AreOwnPages(ask.first_page, ask.page_count)) return NotOwnPages();
    if (ask.forks.size() > quorum::kMaxDigestForks)
      return absl::InvalidArgumentError("too many forks");
    if (auto status = RequireForks(ask.forks); !status.ok()) return status;
    bool readable = timelines_.CheckAncestors(log.begun()).ok();
    if (!ask.only_forks) {
      if (timeline_.dropped) return absl::OutOfRangeError("it was dropped");
      if (auto status = CheckFloor(std::max(ask.floor, ask.at)); !status.ok()) return status;
      readable = readable && log.begun().path.CanForkAt(ask.at) && log.scl() >= ask.at &&
                 !log.is_damaged();
    }
    for (const quorum::ForkPoint& fork : ask.forks) {
      readable = readable && log.SclOn({*HistoryOfFork(log, fork), {}}) >= fork.tail;
    }
    if (!readable) {
      return absl::OutOfRangeError(absl::StrCat("LSN ", ask.at.value(), " cannot be read here"));
    }
    plan_.work = PlanPages(timelines_, log, plan_.envelope, ask);
    return absl::OkStatus();
  }

  absl::Status operator()(const quorum::AskLog& ask) {
    if (!ask.history.path.empty()) {
      if (auto status = CheckHistory(ask.history, plan_.envelope.timeline); !status.ok())
        return status;
    }
    LogPlan log;
    log.envelope = plan_.envelope;
    log.path = ask.history;
    log.after = ask.after;
    log.up_to = ask.up_to;
    plan_.work = std::move(log);
    plan_.floor = timeline_.backlog.deleted_to();  // tells deleted log from lost log
    return AwaitCoalesced(ask.coalesced);
  }

 private:
  bool AreOwnPages(PageNo first, uint32_t count) const {
    const SegmentConfig& config = timelines_.config();
    return count > 0 && count <= quorum::kMaxFillPages && first >= config.first_page &&
           uint64_t{first.value() - config.first_page.value()} + count <= config.page_count;
  }
  static absl::Status NotOwnPages() { return absl::InvalidArgumentError("not this PG's pages"); }

  absl::Status CheckFloor(Lsn floor) const {
    if (timeline_.log.gc_floor() <= floor) return absl::OkStatus();
    return absl::OutOfRangeError(
        absl::StrCat("versions are merged up to LSN ", timeline_.log.gc_floor().value()));
  }

  absl::Status RequireForks(const std::vector<quorum::ForkPoint>& forks) {
    plan_.forks = forks;
    return CheckForksKept(timeline_.log, forks);
  }

  absl::Status AwaitCoalesced(Lsn up_to) {
    if (timeline_.log.coalesced() >= up_to) return absl::OkStatus();
    // No more than is here: nobody makes this segment coalesce each boxcar by itself for ever.
    timeline_.awaited = std::min(up_to, timeline_.log.newest());
    return absl::OutOfRangeError(
        absl::StrCat("it has coalesced up to LSN ", timeline_.log.coalesced().value(), " only"));
  }

  const SegmentTimelines& timelines_;
  SegmentTimeline& timeline_;
  FillPlan& plan_;
};

}  // namespace

std::vector<ReadPlan> PlanPages(const SegmentTimelines& timelines, const TimelineLog& log,
                                const quorum::Envelope& to, const quorum::AskDigests& ask) {
  const TimelineLog::Ancestors ancestors = timelines.AncestorsOf(log.begun().path);
  std::vector<ReadPlan> pages;
  const auto add = [&](const quorum::Path* history, Lsn at) {
    INVARIANT(history != nullptr);
    for (uint32_t i = 0; i < ask.page_count; ++i) {
      ReadPlan& page = pages.emplace_back();
      page.envelope = to;
      page.page = PageNo(ask.first_page.value() + i);
      page.page_size = timelines.config().page_size;
      page.read_point = at;
      log.PlanRead(*history, at, page, ancestors);
    }
  };
  if (!ask.only_forks) add(&log.begun().path, ask.at);
  for (const quorum::ForkPoint& fork : ask.forks) {
    SOMETIMES(copied_pages_are_compared_at_a_fork);
    add(HistoryOfFork(log, fork), fork.tail);
  }
  return pages;
}

std::variant<FillPlan, quorum::Refused> PlanFill(SegmentTimelines& timelines,
                                                 const quorum::FillAsk& ask, size_t part_bytes) {
  using quorum::RefusalReason;
  FillPlan plan;
  plan.envelope = ask.to;
  plan.disk = timelines.disk();
  plan.part_bytes = part_bytes;
  if (const auto* survey = std::get_if<quorum::AskSurvey>(&ask.what)) {
    PlanSurvey(timelines, *survey, plan);
    return plan;
  }
  if (std::holds_alternative<quorum::AskUnread>(ask.what)) {
    plan.work = FindUnreadPages(timelines);
    return plan;
  }
  SegmentTimeline* const timeline = timelines.Here(ask.to.timeline);
  if (timeline == nullptr) {
    return timelines.Refusal(ask.to, RefusalReason::kOutOfRange, "no such timeline");
  }
  plan.floor = timeline->log.gc_floor();
  plan.generation = timeline->generation;
  const absl::Status status = std::visit(SourcePlanner(timelines, *timeline, plan), ask.what);
  if (status.ok()) return plan;
  RefusalReason reason = RefusalReason::kBadRequest;
  if (absl::IsOutOfRange(status)) reason = RefusalReason::kOutOfRange;
  if (absl::IsUnavailable(status)) reason = RefusalReason::kOverloaded;
  return timelines.Refusal(ask.to, reason, std::string(status.message()));
}

bool MayServeFill(const SegmentTimelines& timelines, const FillPlan& plan) {
  if (std::holds_alternative<std::vector<quorum::TimelineSurvey>>(plan.work)) return true;
  if (std::holds_alternative<quorum::UnreadPages>(plan.work)) return true;
  const SegmentTimeline* timeline = timelines.Find(plan.envelope.timeline);
  if (timeline == nullptr || timeline->dropping || timelines.RefuseMembership(plan.envelope))
    return false;
  if (std::holds_alternative<LogPlan>(plan.work)) return true;
  return timeline->log.gc_floor() == plan.floor && timeline->generation == plan.generation &&
         CheckForksKept(timeline->log, plan.forks).ok();
}

}  // namespace hexad::storage_node
