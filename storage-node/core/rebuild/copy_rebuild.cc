#include "storage-node/core/rebuild/copy_rebuild.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/core/fill_pages.h"
#include "storage-node/core/fill_timelines.h"
#include "storage-node/core/rebuild/copy_writes.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

// False if the peers have folded the log's epoch away, so that its chain no longer attaches.
bool CanContinue(const TimelineLog& log, const quorum::PgPath& path) {
  return log.CanAdopt(path) && log.SclOn(path) >= StoredTail(path.path, log.coalesced());
}

// The condition under which a segment accepts CreateTimeline.
absl::Status PinAncestors(FillSite& site, const quorum::PgPath& clone) {
  std::vector<quorum::Inherited> pins;
  for (quorum::Inherited& from : quorum::InheritedBy(clone)) {
    // A PG that the clone added holds nothing of its ancestors.
    if (site.timelines().Find(from.timeline()) == nullptr && from.end.tail.IsNone()) continue;
    const SegmentTimeline* ancestor = site.timelines().Here(from.timeline());
    if (ancestor == nullptr || !ancestor->log.Holds(from)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "its ancestor ", absl::Hex(from.timeline().value()), " is incomplete on this node"));
    }
    pins.push_back(std::move(from));
  }
  site.clones().Pin(pins);
  return absl::OkStatus();
}

std::deque<ReplacePages::Range> JoinAdjacent(const std::deque<ReplacePages::Range>& ranges) {
  std::deque<ReplacePages::Range> joined;
  for (const ReplacePages::Range& range : ranges) {
    if (joined.empty() || joined.back().end != range.first) joined.push_back(range);
    joined.back().end = range.end;
  }
  return joined;
}

}  // namespace

CopyRebuild::CopyRebuild(WantedTimeline wanted, const Survey& survey, size_t attempt)
    : wanted_(std::move(wanted)), survey_(survey), attempt_(attempt) {
  INVARIANT(!wanted_.holders.empty());
}

absl::StatusOr<bool> CopyRebuild::Advance(FillSite& site) {
  was_stored_ = was_stored_ || site.timelines().Find(wanted_.id) != nullptr;
  const SegmentTimeline* own = site.timelines().Here(wanted_.id);
  if (was_stored_ && (own == nullptr || (own->dropped && !wanted_.dropped))) {
    return absl::CancelledError("it was dropped");
  }
  for (;;) {
    auto ended = AdvanceCurrent(site);
    if (ended.ok() && !*ended) return false;
    write_.reset();
    log_.reset();
    pages_.reset();
    absl::Status status = ended.status();
    if (!status.ok() && next_ == Next::kCaughtUp) status = AfterFailedCatchUp(site, status);
    if (!status.ok()) return status;
    if (next_ == Next::kDone) break;
    if (MustWait(site)) return false;
    if (status = StartNext(site); !status.ok()) return status;
  }
  Finish(site);
  return true;
}

absl::StatusOr<bool> CopyRebuild::AdvanceCurrent(FillSite& site) {
  if (write_.has_value()) return HasEnded(site, *write_);
  if (log_.has_value()) return log_->Advance(site);
  if (pages_.has_value()) return pages_->Advance(site);
  return true;
}

bool CopyRebuild::MustWait(FillSite& site) const {
  if (!was_stored_) return false;
  SegmentTimeline& own = site.timelines().At(wanted_.id);
  if (next_ != Next::kPrepare) return own.adopting > 0;
  own.held = true;
  own.sweep.VersionsReplaced();
  return own.adopting > 0 || !site.turn().is_at_rest();
}

absl::Status CopyRebuild::StartNext(FillSite& site) {
  switch (next_) {
    case Next::kHistory:
      AdoptHistory(site);
      break;
    case Next::kCatchUp:
      CatchUp(site);
      break;
    case Next::kCaughtUp:
      scope_ = Scope::kDamagedPages;
      next_ = site.At(wanted_.id).condition.damaged_pages.empty() ? Next::kDone : Next::kPrepare;
      break;
    case Next::kPrepare:
      return Prepare(site);
    case Next::kIndexes: {
      const ReplacePages::Range chain{kChainPage.value(), uint64_t{kChainPage.value()} + 1};
      pages_.emplace(wanted_.id, std::vector{sources_.front()}, std::deque{chain}, &indexes_);
      next_ = Next::kPages;
      break;
    }
    case Next::kPages:
      StartPages(site);
      break;
    case Next::kLog:
      log_.emplace(wanted_);
      next_ = Next::kInstall;
      break;
    case Next::kInstall:
      return Install(site);
    case Next::kDone:
      INVARIANT(false);
  }
  return absl::OkStatus();
}

// --- catching up from the log --------------------------------------------------------------------

void CopyRebuild::AdoptHistory(FillSite& site) {
  next_ = Next::kPrepare;
  if (!was_stored_) return;
  const SegmentTimeline& own = site.At(wanted_.id);
  if (!own.dropped && !CanContinue(own.log, wanted_.path)) return;
  next_ = Next::kCatchUp;
  if (!own.dropped) write_ = WriteHistory(site, wanted_);
}

void CopyRebuild::CatchUp(FillSite& site) {
  RefreshClones(site.timelines());
  const TimelineLog& log = site.At(wanted_.id).log;
  next_ = Next::kPrepare;
  // What a missed clone reads may have been collected here. A snapshot brings it back.
  if (!std::ranges::all_of(wanted_.clones, [&](const auto& clone) { return log.Keeps(clone); }))
    return;
  next_ = Next::kCaughtUp;
  log_.emplace(wanted_);
}

absl::Status CopyRebuild::AfterFailedCatchUp(FillSite& site, absl::Status why) {
  SegmentTimeline& own = site.At(wanted_.id);
  // A peer whose log is damaged cannot supply it either.
  const bool is_unusable = absl::IsDataLoss(why) || absl::IsInvalidArgument(why);
  if (!(absl::IsOutOfRange(why) || is_unusable) || own.log.whole_below().IsNone()) return why;
  if (wanted_.holders.front().mark.up_to > own.log.coalesced()) {
    next_ = Next::kPrepare;
    return absl::OkStatus();
  }
  if (is_unusable) return why;
  const size_t peers = site.timelines().config().membership.copies() - 1;
  if (static_cast<size_t>(survey_.answered.size()) >= peers) {
    own.condition.lost_boxcar = own.log.whole_below();
  }
  return why;
}

void CopyRebuild::RefreshClones(const SegmentTimelines& here) {
  for (quorum::Inherited& local : InheritedHere(here, wanted_.id)) {
    AddOnce(std::move(local), wanted_.clones);
  }
}

// --- installing a snapshot -----------------------------------------------------------------------

absl::Status CopyRebuild::CheckSources(const SegmentTimelines& here) const {
  if (was_stored_) {
    if (here.Find(wanted_.id)->log.begun().path.epoch() <= wanted_.path.path.epoch()) {
      return absl::OkStatus();
    }
    return absl::AbortedError("the volume was reopened meanwhile");
  }
  // A new copy joins read quorums, so it must not pass a damaged log off as a complete one.
  const auto partial = here.partial().find(wanted_.id);
  const int64_t needed =
      std::max<int64_t>(1, partial == here.partial().end() ? 0 : partial->second.sources);
  const auto intact =
      std::ranges::count_if(wanted_.holders, [](const Holder& peer) { return !peer.told.damaged; });
  if (intact >= needed) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("it needs ", needed, " peers with intact log, and reaches ", intact));
}

absl::Status CopyRebuild::Prepare(FillSite& site) {
  SegmentTimelines& here = site.timelines();
  if (auto status = CheckSources(here); !status.ok()) return status;
  if (auto status = PinAncestors(site, wanted_.path); !status.ok()) return status;
  RefreshClones(here);
  auto plan = PlanSnapshot(wanted_, survey_, here, attempt_);
  if (!plan.ok()) return plan.status();
  if (plan->mark.up_to < plan->needed) {
    // A peer that refuses this empty request coalesces at once.
    const quorum::AskLog request{quorum::PgPath(), Lsn::None(), Lsn::None(), plan->needed};
    for (const NodeId& source : plan->sources) site.Ask(source, wanted_.id, request);
    return absl::UnavailableError(absl::StrCat("waiting for ", plan->sources.front().value(),
                                               " to coalesce up to LSN ", plan->needed.value()));
  }
  sources_ = std::move(plan->sources);
  wanted_.clones = std::move(plan->clones);
  site.staged().emplace(wanted_.id, TimelineState{wanted_.promised, wanted_.path, std::nullopt,
                                                  plan->mark, wanted_.dropped});
  site.staged()->log.KeepFor(wanted_.clones);
  if (was_stored_) {
    next_ = scope_ == Scope::kAllPages ? Next::kIndexes : Next::kPages;
    write_ = WriteFloor(site, here.At(wanted_.id));
  } else {
    PrepareMissing(site);
  }
  return absl::OkStatus();
}

void CopyRebuild::PrepareMissing(FillSite& site) {
  const TimelineLog& log = site.staged()->log;
  const PartialCopy& partial = site.timelines().partial()[wanted_.id];
  const bool has_pages = log.coalesced() > log.InheritedUpTo();
  next_ = has_pages ? Next::kIndexes : Next::kLog;
  const auto has_log = [&](const Holder& holder) {
    return std::max(holder.told.newest, holder.mark.up_to) > log.coalesced();
  };
  if (!has_pages && std::ranges::none_of(wanted_.holders, has_log)) return;  // one write will do
  write_ = site.Write({{PutMeta{PartialKey(site.timelines().pg(), wanted_.id), Encode(partial)}}});
}

void CopyRebuild::StartPages(FillSite& site) {
  const SegmentTimelines& here = site.timelines();
  std::deque<ReplacePages::Range> ranges;
  if (scope_ == Scope::kAllPages) {
    ranges.push_back({here.config().first_page.value(), EndOfPages(here, site.staged()->log)});
    next_ = Next::kLog;
  } else {
    SOMETIMES(rebuild_replaces_damaged_pages);
    for (const PageNo page : here.Find(wanted_.id)->condition.damaged_pages) {
      ranges.push_back({page.value(), uint64_t{page.value()} + 1});
    }
    // A page that no peer has must not block the same others in every attempt.
    const auto skipped = static_cast<ptrdiff_t>(ranges.empty() ? 0 : attempt_ % ranges.size());
    std::rotate(ranges.begin(), ranges.begin() + skipped, ranges.end());
    ranges = JoinAdjacent(ranges);
    next_ = Next::kDone;
  }
  page_count_ = pages_.emplace(wanted_.id, sources_, std::move(ranges)).PagesLeft();
}

absl::Status CopyRebuild::Install(FillSite& site) {
  next_ = Next::kDone;
  if (!was_stored_) {
    write_ = WriteNewCopy(site, wanted_, std::exchange(indexes_, {}));
    return absl::OkStatus();
  }
  TimelineLog& staged = site.staged()->log;
  const quorum::PgPath& begun = site.timelines().At(wanted_.id).log.begun();
  if (begun.path.epoch() > staged.begun().path.epoch()) {
    if (!CanContinue(staged, begun)) return absl::AbortedError("its history changed meanwhile");
    staged.Adopt(begun);
  }
  write_ = WriteSnapshot(site, wanted_, std::exchange(indexes_, {}));
  return absl::OkStatus();
}

// A branch was on a write quorum, so what a read quorum lacks of it is lost for good.
void CopyRebuild::Finish(FillSite& site) const {
  SegmentTimelines& here = site.timelines();
  SegmentTimeline& own = here.At(wanted_.id);
  if (own.log.begun().path.epoch() == wanted_.path.path.epoch() &&
      here.config().membership.Quorums().read.SatisfiedBy(survey_.undamaged)) {
    own.condition.lost_branch = own.log.BranchesWholeTo();
  }
}

quorum::FillProgress CopyRebuild::Progress() const {
  quorum::FillProgress progress;
  progress.pages = page_count_;
  if (pages_.has_value()) progress.pages_left = std::min(page_count_, pages_->PagesLeft());
  return progress;
}

}  // namespace hexad::storage_node
