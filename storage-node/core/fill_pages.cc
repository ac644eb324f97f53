#include "storage-node/core/fill_pages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/marks.h"
#include "storage-node/core/fill_source.h"
#include "storage-node/core/fill_timelines.h"
#include "storage-node/core/rebuild/fork_sample.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {
namespace {

using quorum::PageDigest;
using Stage = TimelineCopy::Stage;

constexpr size_t kSourcesAtOnce = 3;
constexpr Duration kRestAfterRefusal = Duration::Seconds(1);
constexpr Duration kRestAfterSilence = Duration::Seconds(30);  // each try costs a timeout

PageNo AsPage(uint64_t number) { return PageNo(static_cast<uint32_t>(number)); }
bool IsIndex(uint64_t page) { return page == kChainPage.value(); }

// Of the members that are not left out, one of the best that do not rest; else one that does.
std::optional<NodeId> Choose(const Stretch::Copy& copy, const std::set<NodeId>& left_out,
                             size_t turn) {
  std::vector<NodeId> ready;
  std::optional<NodeId> any;
  for (const NodeId& member : copy.members) {
    if (left_out.contains(member)) continue;
    if (!any.has_value()) any = member;
    const auto rests = copy.resting.find(member);
    if (rests == copy.resting.end() || rests->second <= copy.site.turn().now)
      ready.push_back(member);
  }
  if (ready.empty()) return any;
  return ready[turn % std::min(ready.size(), kSourcesAtOnce)];
}

void Rest(const Stretch::Copy& copy, const NodeId& member, const absl::Status& why) {
  const Duration rest = absl::IsDeadlineExceeded(why) ? kRestAfterSilence : kRestAfterRefusal;
  copy.resting[member] = copy.site.turn().now + rest;
}

void DropPages(const FillSite& site, TimelineId timeline, std::pair<uint64_t, uint64_t> pages,
               StoreBatch& batch) {
  for (uint64_t page = pages.first; page < pages.second; ++page) {
    batch.ops.emplace_back(DropPage{site.timelines().pg(), AsPage(page), timeline});
  }
}

FillRecord RecordWith(const FillSite& site, TimelineId timeline, std::optional<TimelineCopy> copy) {
  FillRecord record = site.record();
  record.unfinished.erase(timeline);
  if (copy.has_value()) record.unfinished[timeline] = *copy;
  return record;
}

// A member with a higher GC floor refuses to send versions until the learner takes a new mark.
bool HasSourceWithHigherFloor(FillSite& site, const WantedTimeline& wanted) {
  const Lsn own = site.timelines().At(wanted.id).log.gc_floor();
  const auto is_higher = [own](const Holder& holder) { return holder.mark.gc_floor > own; };
  return !wanted.dropped && std::ranges::any_of(wanted.holders, is_higher);
}

}  // namespace

uint64_t EndOfPages(const SegmentTimelines& timelines, const TimelineLog& log) {
  const uint64_t first = timelines.config().first_page.value();
  return std::clamp(log.pages_seen(), first, first + timelines.config().page_count);
}

// --- one stretch ---------------------------------------------------------------------------------

absl::StatusOr<bool> Stretch::Advance(Copy& copy) {
  if (phase_ != Phase::kWaiting && phase_ != Phase::kDone) {
    auto ended = copy.site.Take(task_);
    if (!ended.has_value()) return false;
    if (auto status = Take(copy, *std::move(ended)); !status.ok()) return status;
  }
  if (phase_ == Phase::kWaiting && copy.site.MayFetch()) {
    if (auto status = Fetch(copy); !status.ok()) return status;
  }
  return phase_ == Phase::kDone;
}

absl::Status Stretch::Fetch(Copy& copy) {
  if (!source_.has_value()) source_ = Choose(copy, failed_, turn_);
  const bool accepts_loss = copy.site.record().fill_from != 0;
  if (!source_.has_value() && has_met_damage_ && accepts_loss && !with_holes_) {
    if (!timeout_.ok()) return timeout_;
    with_holes_ = true;
    failed_.clear();
    source_ = Choose(copy, failed_, turn_);
  }
  if (!source_.has_value()) return failures_;
  task_ = copy.site.Ask(*source_, copy.wanted.id, NextPart(copy));
  phase_ = Phase::kFetching;
  return absl::OkStatus();
}

absl::Status Stretch::Take(Copy& copy, FillSite::Ended ended) {
  if (phase_ == Phase::kComparing) {
    Compare(copy, ended);
    return AskWitness(copy);
  }
  if (phase_ == Phase::kFetching) {
    const uint32_t page_size = copy.site.timelines().config().page_size;
    const absl::Status status =
        ended.ok() ? CheckVersionsPart(NextPart(copy), *ended, floor_, page_size) : ended.status();
    if (status.ok()) {
      Write(copy, *ended);
    } else {
      has_met_damage_ = has_met_damage_ || absl::IsDataLoss(status);
      if (absl::IsDeadlineExceeded(status)) timeout_ = status;
      SourceFailed(copy, status);
    }
    return absl::OkStatus();
  }
  if (phase_ == Phase::kScanning && absl::IsDataLoss(ended.status())) {
    copy.site.turn().share.NoteCorruptWrite();
    // Like a full disk, this says nothing about the timeline, and the retries back off.
    return absl::ResourceExhaustedError(absl::StrCat("its own disk corrupted the pages from ",
                                                     first_, "; if this lasts, replace that disk"));
  }
  if (absl::IsResourceExhausted(ended.status())) return ended.status();
  if (!ended.ok()) return absl::UnavailableError(ended.status().message());  // this disk's fault
  if (phase_ == Phase::kWriting) {
    phase_ = Phase::kWaiting;
    if (!more_) Build(copy);
    return absl::OkStatus();
  }
  if (phase_ == Phase::kBuilding) return TakeOwnDigests(copy, ended->digests);
  BlameSource(copy);
  return absl::OkStatus();
}

// A fork may have holes. A lost page there is accepted unless a witness has it. After a lost quorum,
// lost pages are marked as damaged instead, so that a rebuild looks for them one by one.
absl::Status Stretch::TakeOwnDigests(Copy& copy, const std::vector<PageDigest>& digests) {
  unconfirmed_.assign(digests.begin(), digests.end());
  contradicted_.assign(digests.size(), false);
  for (size_t i = 0; i < digests.size(); ++i) {
    if (digests[i].state == PageDigest::State::kWhole) continue;
    const bool is_at_fork = copy.wanted.dropped || i >= count_;
    const bool is_lost = digests[i] == DigestOf(Hole::kLost);
    if (is_lost ? with_holes_ : is_at_fork && digests[i] == DigestOf(Hole::kFreed)) {
      unconfirmed_[i].reset();
      continue;
    }
    if (is_lost && is_at_fork) continue;
    Scan(copy);
    return absl::OkStatus();
  }
  return AskWitness(copy);
}

// With no LSN to return, the scan only verifies checksums, and holds no versions in memory.
void Stretch::Scan(Copy& copy) {
  FillPlan plan;
  plan.envelope = {copy.wanted.id, copy.site.timelines().pg(), EpochId::Root(), MembershipEpoch()};
  plan.work = quorum::AskVersions{.coalesced = Lsn::None(),
                                  .floor = Lsn::None(),
                                  .first_page = AsPage(first_),
                                  .page_count = count_,
                                  .up_to = Lsn::Max()};
  task_ = copy.site.Check(std::move(plan));
  phase_ = Phase::kScanning;
}

void Stretch::BlameSource(Copy& copy) {
  const bool inherits = !copy.site.timelines().At(copy.wanted.id).log.InheritedUpTo().IsNone();
  has_met_damage_ = true;
  SourceFailed(copy, inherits
                         ? absl::AbortedError("cannot build them on this node's copy of the parent")
                         : absl::DataLossError("its versions make no whole page"));
}

quorum::AskVersions Stretch::NextPart(const Copy& copy) const {
  const TimelineLog& log = copy.site.timelines().At(copy.wanted.id).log;
  const auto count = static_cast<uint32_t>(end() - page_);
  return {log.coalesced(), log.gc_floor(), copy.wanted.dropped, AsPage(page_), count,
          up_to_,          ForksOf(log),   generation_,         with_holes_};
}

quorum::AskDigests Stretch::Digests(const Copy& copy) const {
  const TimelineLog& log = copy.site.timelines().At(copy.wanted.id).log;
  return {log.scl(), log.gc_floor(), AsPage(first_), count_, forks_, copy.wanted.dropped};
}

absl::Status CheckVersionsPart(const quorum::AskVersions& ask, const quorum::FillPart& part,
                               std::optional<Lsn> floor, uint32_t page_size) {
  if ((part.floor > ask.floor && !ask.dropped) || part.floor != floor.value_or(part.floor)) {
    return absl::UnavailableError("its GC floor has moved");
  }
  if (part.more && part.versions.empty()) return absl::InvalidArgumentError("an empty part");
  uint64_t page = ask.first_page.value();
  const uint64_t end = page + ask.page_count;
  Lsn up_to = ask.up_to;
  for (const auto& [number, version] : part.versions) {
    if (number.value() > page) up_to = Lsn::Max();
    if (number.value() < page || number.value() >= end || version.lsn.IsNone() ||
        version.lsn > std::min(up_to, ask.coalesced)) {
      return absl::InvalidArgumentError("versions out of order, or not asked for");
    }
    page = number.value();
    up_to = version.lsn.Prev();
    const bool is_entry = IsIndex(page) && version.is_image;  // its reader checks its structure
    absl::Status status =
        is_entry ? CheckTransfer(version, number) : CheckVersion(version, number, page_size);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// The record that goes with the versions says which pages are checked, and which may be wrong.
void Stretch::Write(Copy& copy, const quorum::FillPart& part) {
  const bool is_first = !floor_.has_value();
  floor_ = part.floor;
  more_ = part.more;
  generation_ = part.generation;
  SampleForks(copy.site.timelines().At(copy.wanted.id), part, forks_);
  if (part.versions.empty() && !(is_first && written_)) return Build(copy);
  StoreBatch batch;
  if (is_first && written_) DropPages(copy.site, copy.wanted.id, {first_, end()}, batch);
  for (const auto& [page, version] : part.versions) {
    const VersionKind kind = KindOf(version);
    batch.ops.emplace_back(PutVersion{copy.site.timelines().pg(), page, copy.wanted.id, version.lsn,
                                      kind, std::string(version.bytes.view())});
    if (with_holes_ && page != kChainPage && HoleIn(kind, version.bytes.view()) == Hole::kLost) {
      copy.site.timelines().At(copy.wanted.id).condition.damaged_pages.insert(page);
    }
    page_ = page.value();
    up_to_ = version.lsn.Prev();
  }
  if (more_) SOMETIMES(fill_gets_pages_in_parts);
  written_ = true;
  copy.progress.touched = std::max(copy.progress.touched, end());
  task_ =
      copy.site.WriteRecord(std::move(batch), RecordWith(copy.site, copy.wanted.id, copy.progress));
  phase_ = Phase::kWriting;
}

// A dropped timeline has pages only at its forks. Those that a clone only inherits were checked with
// its ancestors.
void Stretch::Build(Copy& copy) {
  const SegmentTimelines& timelines = copy.site.timelines();
  const TimelineLog& log = timelines.Find(copy.wanted.id)->log;
  phase_ = Phase::kDone;
  if (IsIndex(first_) || (copy.wanted.dropped && forks_.empty()) ||
      (!written_ && !log.InheritedUpTo().IsNone()))
    return;
  FillPlan plan;
  plan.envelope = {copy.wanted.id, timelines.pg(), EpochId::Root(), MembershipEpoch()};
  plan.work = PlanPages(timelines, log, plan.envelope, Digests(copy));
  task_ = copy.site.Check(std::move(plan));
  phase_ = Phase::kBuilding;
}

void Stretch::Compare(Copy& copy, const FillSite::Ended& theirs) {
  if (!theirs.ok()) {
    Rest(copy, witness_, theirs.status());
    if (!absl::IsOutOfRange(theirs.status()))
      unsure_ = absl::UnavailableError(theirs.status().message());
    return;
  }
  for (size_t i = 0; i < std::min(theirs->digests.size(), unconfirmed_.size()); ++i) {
    const PageDigest& digest = theirs->digests[i];
    if (digest.state != PageDigest::State::kWhole || !unconfirmed_[i].has_value()) continue;
    contradicted_[i] = unconfirmed_[i] != digest;
    if (!contradicted_[i]) unconfirmed_[i].reset();
  }
}

// A page is right if two members agree on it, or if no second one can ever say.
absl::Status Stretch::AskWitness(Copy& copy) {
  phase_ = Phase::kDone;
  if (std::ranges::none_of(unconfirmed_, &std::optional<PageDigest>::has_value)) {
    return absl::OkStatus();
  }
  witnesses_.insert(source_.value_or(NodeId()));
  if (const auto witness = Choose(copy, witnesses_, turn_)) {
    witnesses_.insert(witness_ = *witness);
    task_ = copy.site.Ask(witness_, copy.wanted.id, Digests(copy));
    phase_ = Phase::kComparing;
    return absl::OkStatus();
  }
  const auto wrong = std::find(contradicted_.begin(), contradicted_.end(), true);
  if (wrong == contradicted_.end()) return unsure_;
  SOMETIMES(fill_finds_a_source_wrong);
  const uint64_t page = first_ + static_cast<uint64_t>(wrong - contradicted_.begin()) % count_;
  SourceFailed(copy, absl::DataLossError(absl::StrCat("other members contradict its page ", page)));
  return absl::OkStatus();
}

void Stretch::SourceFailed(Copy& copy, const absl::Status& why) {
  const NodeId source = std::exchange(source_, std::nullopt).value_or(NodeId());
  Rest(copy, source, why);
  failed_.insert(source);
  NoteFailure(failures_,
              absl::Status(why.code(), absl::StrCat("pages from ", first_, " at ", source.value(),
                                                    ": ", why.message())));
  floor_.reset();
  generation_ = 0;
  forks_.clear();
  page_ = first_;
  up_to_ = Lsn::Max();
  witnesses_.clear();
  unsure_ = absl::OkStatus();
  phase_ = Phase::kWaiting;
}

// --- all pages -----------------------------------------------------------------------------------

CopyPages::CopyPages(const WantedTimeline& wanted) : wanted_(wanted) {
  for (const Holder& holder : wanted.holders) members_.push_back(holder.node);
}

void CopyPages::Resume(FillSite& site) {
  TimelineCopy progress = site.record().unfinished.at(wanted_.id);
  next_ = progress.next;
  const uint64_t touched = std::exchange(progress.touched, next_);
  progress_ = progress;
  if (touched <= next_) return;
  SOMETIMES(fill_resumes_among_pages);
  StoreBatch batch;
  DropPages(site, wanted_.id, {next_, touched}, batch);
  write_ = site.WriteRecord(std::move(batch), RecordWith(site, wanted_.id, progress));
}

FillSite::Task CopyPages::Finish(FillSite& site) const {
  std::optional<TimelineCopy> rest;
  if (!wanted_.dropped && wanted_.lacked_after < site.timelines().At(wanted_.id).log.coalesced()) {
    rest = TimelineCopy{Stage::kOldLog, wanted_.lacked_after.value(), 0};
  }
  return site.WriteRecord({}, RecordWith(site, wanted_.id, rest));
}

absl::StatusOr<bool> CopyPages::Advance(FillSite& site) {
  if (!progress_.has_value()) Resume(site);
  if (write_.has_value()) {
    auto written = HasEnded(site, *write_);
    if (!written.ok() || !*written || finished_) return written;
    write_.reset();
  }
  Stretch::Copy copy{site, wanted_, members_, resting_, progress_.value()};
  const uint64_t end = EndOfPages(site.timelines(), site.timelines().At(wanted_.id).log);
  for (auto open = stretches_.begin();;) {
    if (open == stretches_.end()) {
      if (next_ >= end || stretches_.size() == kStretchesAtOnce) break;
      const uint64_t count =
          std::min<uint64_t>(site.turn().share.options().pages_at_once, end - next_);
      open = stretches_.try_emplace(next_, next_, static_cast<uint32_t>(count), started_++).first;
      next_ += count;
    }
    const auto done = open->second.Advance(copy);
    if (absl::IsDataLoss(done.status()) && HasSourceWithHigherFloor(site, wanted_)) {
      return absl::OutOfRangeError(done.status().message());  // so that the copy restarts
    }
    if (!done.ok()) return done.status();
    if (!*done || open != stretches_.begin()) {
      ++open;
      continue;
    }
    copy.progress.next = open->second.end();
    open = stretches_.erase(open);
  }
  if (!stretches_.empty()) return false;
  finished_ = true;
  write_ = Finish(site);
  return false;
}

// --- the mark ------------------------------------------------------------------------------------

// The highest mark lies at or above every member's floor, so each of them can be a source or a witness.
absl::Status TakeMark::Choose(FillSite& site) {
  std::vector<const Holder*> fit;
  for (const Holder& holder : wanted_.holders) {
    // A floor above the mark belongs to a coalescing that is under way.
    const bool settled = wanted_.dropped || holder.mark.gc_floor <= holder.mark.up_to;
    if (settled && holder.keeps_forks) fit.push_back(&holder);
  }
  if (fit.empty()) return absl::UnavailableError("every member is coalescing, or lacks a clone");
  // Each survey may order the holders differently, and retries must reach all of them.
  if (attempt_ > 0) std::ranges::sort(fit, {}, &Holder::member);
  const Holder& base = *fit[attempt_ % fit.size()];
  TimelineState state{wanted_.promised, wanted_.path, wanted_.manifest, base.mark, wanted_.dropped};
  for (const Holder& holder : wanted_.holders) {
    if (holder.mark.gc_floor > base.mark.up_to) continue;
    state.coalesced.gc_floor = std::max(state.coalesced.gc_floor, holder.mark.gc_floor);
  }
  const TimelineLog theirs(wanted_.id, base.told.begun, state.coalesced);
  if (!wanted_.dropped && base.told.begun.path.epoch() < wanted_.path.path.epoch() &&
      !theirs.CanAdopt(wanted_.path)) {
    return absl::UnavailableError(
        absl::StrCat(base.node.value(), " has coalesced another history"));
  }
  base_ = {base.node};
  if (base.mark.up_to > theirs.InheritedUpTo()) indexes_.emplace(kChainPage.value(), 1, 0);
  const PgId pg = site.timelines().pg();
  StoreBatch batch;
  if (site.record().unfinished.at(wanted_.id).touched != 0) {
    batch.ops.emplace_back(DropTimeline{pg, wanted_.id});
  }
  PutTimeline(pg, wanted_.id, state, batch);
  std::optional<TimelineCopy> rest;
  if (indexes_.has_value()) rest = TimelineCopy();
  write_ = site.WriteRecord(std::move(batch), RecordWith(site, wanted_.id, rest),
                            [&site, id = wanted_.id, state] {
                              site.timelines().Erase(id);
                              site.timelines().Add(id, TimelineState(state));
                              site.clones().KeepForClones();
                            });
  return absl::OkStatus();
}

absl::StatusOr<bool> TakeMark::Advance(FillSite& site) {
  if (base_.empty()) {
    if (auto status = Choose(site); !status.ok()) return status;
  }
  if (write_.has_value()) {
    auto written = HasEnded(site, *write_);
    if (!written.ok() || !*written || !indexes_.has_value()) return written;
    write_.reset();
  }
  TimelineCopy progress;
  Stretch::Copy copy{site, wanted_, base_, resting_, progress};
  auto done = indexes_.value().Advance(copy);
  if (!done.ok() || !*done) return done;
  indexes_.reset();
  const uint64_t first = site.timelines().config().first_page.value();
  write_ =
      site.WriteRecord({}, RecordWith(site, wanted_.id, TimelineCopy{Stage::kPages, first, first}));
  return false;
}

}  // namespace hexad::storage_node
