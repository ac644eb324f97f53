#include "storage-node/core/rebuild/replace_pages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/core/fill_pages.h"
#include "storage-node/core/fill_source.h"
#include "storage-node/core/rebuild/fork_sample.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kChunkBytes = size_t{4}
                               << 20;  // a chunk ends at the last page boundary after this
constexpr Duration kChunkRetryDelay = Duration::Millis(250);
constexpr int kChunkRetries = 12;

bool IsLostVersion(const quorum::FilledVersion& filled) {
  return HoleIn(KindOf(filled.version), filled.version.bytes.view()) == Hole::kLost;
}

}  // namespace

ReplacePages::ReplacePages(TimelineId timeline, std::vector<NodeId> sources,
                           std::deque<Range> ranges, StoreBatch* indexes)
    : timeline_(timeline),
      sources_(std::move(sources)),
      ranges_(std::move(ranges)),
      indexes_(indexes) {
  INVARIANT(!sources_.empty());
  std::erase_if(ranges_, [](const Range& range) { return range.first >= range.end; });
}

absl::StatusOr<bool> ReplacePages::Advance(FillSite& site) {
  while (!ranges_.empty()) {
    absl::Status status;
    if (task_.has_value()) {
      const auto ended = site.Take(*task_);
      if (!ended.has_value()) return false;
      task_.reset();
      status = Take(site, *ended);
    } else if (site.turn().now < retry_at_) {
      site.WakeAt(retry_at_);
      return false;
    } else if (!chunk_.has_value()) {
      status = StartChunk(site);
    } else {
      INVARIANT(phase_ == Phase::kFetching);
      if (!site.MayFetch()) return false;
      task_ = site.Ask(chunk_->source, timeline_, NextVersions(site));
    }
    if (!status.ok()) return status;
  }
  return true;
}

absl::Status ReplacePages::StartChunk(FillSite& site) {
  const Range& range = ranges_.front();
  const uint64_t pages = std::min<uint64_t>(
      {chunk_pages_, site.turn().share.options().pages_at_once, range.end - range.first});
  if (const auto source = FirstExcept(failed_)) {
    chunk_.emplace(Chunk{.source = *source, .end = range.first + pages});
    phase_ = Phase::kFetching;
    return absl::OkStatus();
  }
  if (absl::IsDataLoss(failure_) && pages > 1) {
    chunk_pages_ =
        static_cast<uint32_t>(pages / 2);  // the sources may be damaged in different pages
  } else if (lost_version_ == LostVersion::kRefused && pages == 1 &&
             (!is_failure_transient_ || retries_ == kChunkRetries)) {
    lost_version_ = LostVersion::kAccepted;
  } else if (++retries_ > kChunkRetries || absl::IsDeadlineExceeded(failure_)) {
    return failure_;
  } else {
    retry_at_ = site.turn().now + kChunkRetryDelay;
  }
  failed_.clear();
  failure_ = absl::OkStatus();
  is_failure_transient_ = false;
  return absl::OkStatus();
}

absl::Status ReplacePages::Take(FillSite& site, const FillSite::Ended& ended) {
  if (phase_ >= Phase::kWriting) return ReadBack(site, ended);
  absl::Status status = ended.status();
  if (phase_ == Phase::kComparing) {
    Compare(ended);
    status = AskWitness(site);
  } else if (ended.ok()) {
    status = phase_ == Phase::kFetching ? TakeVersions(site, *ended) : TakeDigests(site, *ended);
  }
  if (status.ok()) return status;
  if (!absl::IsDataLoss(failure_)) {
    failure_ =
        absl::Status(status.code(), absl::StrCat("page ", first().value(), " from ",
                                                 chunk_->source.value(), ": ", status.message()));
  }
  if (!absl::IsDataLoss(status) && !absl::IsOutOfRange(status)) is_failure_transient_ = true;
  failed_.insert(chunk_->source);
  Demote(chunk_->source);
  chunk_.reset();
  return absl::OkStatus();
}

// --- fetching and comparing ----------------------------------------------------------------------

absl::Status ReplacePages::TakeVersions(FillSite& site, const quorum::FillPart& part) {
  Chunk& chunk = *chunk_;
  absl::Status status =
      CheckVersionsPart(NextVersions(site), part, chunk.floor, site.timelines().config().page_size);
  if (!status.ok()) return status;
  if (lost_version_ != LostVersion::kAccepted &&
      std::ranges::any_of(part.versions, IsLostVersion)) {
    lost_version_ = LostVersion::kRefused;
    return absl::DataLossError("a version of it is lost there");
  }
  chunk.floor = part.floor;
  chunk.generation = part.generation;
  SampleForks(*site.staged(), part, chunk.forks);
  chunk.bytes += CopiedBytes(part);
  chunk.versions.insert(chunk.versions.end(), part.versions.begin(), part.versions.end());
  if (part.more) {
    const PageNo unfinished = chunk.versions.back().page;
    if (chunk.bytes < kChunkBytes || unfinished == first()) return status;
    std::erase_if(chunk.versions, [&](const auto& filled) { return filled.page == unfinished; });
    chunk.end = unfinished.value();
  }
  const SegmentTimeline& staged = *site.staged();
  const bool only_inherited = chunk.versions.empty() && !staged.log.InheritedUpTo().IsNone();
  if (only_inherited && site.timelines().Find(timeline_) == nullptr) {
    FinishChunk(site);
  } else if (indexes_ != nullptr || (staged.dropped && chunk.forks.empty())) {
    Write(site);  // neither has digests
  } else {
    phase_ = Phase::kDigesting;
    task_ = site.Ask(chunk.source, timeline_, Digests(site));
  }
  return status;
}

absl::Status ReplacePages::TakeDigests(FillSite& site, const quorum::FillPart& part) {
  const size_t views = chunk_->forks.size() + (site.staged()->dropped ? 0 : 1);
  if (part.digests.size() != views * count())
    return absl::InvalidArgumentError("wrong number of digests");
  for (size_t i = 0; i < part.digests.size(); ++i) {
    const bool is_at_fork = site.staged()->dropped || i >= count();
    if (is_at_fork && part.digests[i] == DigestOf(Hole::kFreed)) continue;
    // Its clone may have replaced a lost page. Any witness that has the page contradicts the hole.
    const bool is_lost = is_at_fork && part.digests[i] == DigestOf(Hole::kLost);
    if (!is_lost && part.digests[i].state != quorum::PageDigest::State::kWhole) {
      return absl::DataLossError("it is damaged there");
    }
    chunk_->unconfirmed.insert(i);
  }
  chunk_->digests = part.digests;
  chunk_->asked = {chunk_->source};
  return AskWitness(site);
}

// A page is accepted if a second peer agrees, or if no other peer has an intact one.
absl::Status ReplacePages::AskWitness(FillSite& site) {
  Chunk& chunk = *chunk_;
  if (!chunk.unconfirmed.empty()) {
    if (const auto witness = FirstExcept(chunk.asked)) {
      chunk.witness = *witness;
      chunk.asked.insert(*witness);
      phase_ = Phase::kComparing;
      task_ = site.Ask(*witness, timeline_, Digests(site));
      return absl::OkStatus();
    }
    if (!chunk.contradicted.empty()) return absl::DataLossError("other peers have other contents");
    if (!chunk.witness_failure.ok()) return chunk.witness_failure;
  }
  Write(site);
  return absl::OkStatus();
}

void ReplacePages::Compare(const FillSite::Ended& theirs) {
  Chunk& chunk = *chunk_;
  if (!theirs.ok()) {
    Demote(chunk.witness);
    if (!absl::IsOutOfRange(theirs.status())) chunk.witness_failure = theirs.status();
    return;
  }
  for (size_t i = 0; i < theirs->digests.size(); ++i) {
    const quorum::PageDigest& digest = theirs->digests[i];
    if (digest.state != quorum::PageDigest::State::kWhole || !chunk.unconfirmed.contains(i))
      continue;
    if (digest == chunk.digests[i]) {
      chunk.unconfirmed.erase(i);
      chunk.contradicted.erase(i);
    } else {
      chunk.contradicted.insert(i);
    }
  }
}

// --- writing and reading back --------------------------------------------------------------------

void ReplacePages::Write(FillSite& site) {
  const PgId pg = site.timelines().pg();
  StoreBatch pages;
  StoreBatch& batch = indexes_ != nullptr ? *indexes_ : pages;
  if (const SegmentTimeline* own = site.timelines().Find(timeline_)) {
    site.timelines().At(timeline_).generation = 0;
    INVARIANT(own->held && !own->coalescing);
    INVARIANT(own->dropped || own->log.gc_floor() >= *chunk_->floor);
    batch.ops.emplace_back(DropPage{pg, first(), timeline_, count()});
  }
  for (const auto& [page, version] : std::exchange(chunk_->versions, {})) {
    const VersionKind kind = KindOf(version);
    batch.ops.emplace_back(
        PutVersion{pg, page, timeline_, version.lsn, kind, std::string(version.bytes.view())});
  }
  if (pages.ops.empty()) return FinishChunk(site);
  phase_ = Phase::kWriting;
  task_ = site.Write(std::move(pages));
}

// The scan finds a corrupt block under the new versions. Building the pages checks their contents.
absl::Status ReplacePages::ReadBack(FillSite& site, const FillSite::Ended& ended) {
  SegmentTimeline* own = site.timelines().Here(timeline_);
  if (phase_ == Phase::kScanning && absl::IsDataLoss(ended.status())) {
    for (uint32_t i = 0; i < count(); ++i) {
      own->condition.unwritable_pages.emplace(first().value() + i);
    }
  }
  if (!ended.ok()) return ended.status();
  if (phase_ == Phase::kBuilding && !Differences(site, ended->digests).empty()) {
    MarkDamaged(site, Differences(site, ended->digests));
    return absl::DataLossError(absl::StrCat("pages from ", first().value(),
                                            " differ from those of ", chunk_->source.value(),
                                            " after they were copied"));
  }
  FillPlan plan;
  plan.disk = site.timelines().disk();
  plan.envelope = {timeline_, site.timelines().pg(), EpochId::Root(), MembershipEpoch()};
  if (phase_ == Phase::kWriting && own != nullptr) {
    phase_ = Phase::kScanning;
    plan.work = NextVersions(site);
    plan.part_bytes = SIZE_MAX;
  } else if (phase_ != Phase::kBuilding && !chunk_->digests.empty()) {
    phase_ = Phase::kBuilding;
    plan.work = PlanPages(site.timelines(), site.staged()->log, plan.envelope, Digests(site));
  } else {
    FinishChunk(site);
    return absl::OkStatus();
  }
  task_ = site.Check(std::move(plan));
  return absl::OkStatus();
}

// Members free the pages of dropped timelines at different times.
std::set<PageNo> ReplacePages::Differences(FillSite& site,
                                           const std::vector<quorum::PageDigest>& own) const {
  using State = quorum::PageDigest::State;
  INVARIANT(own.size() == chunk_->digests.size());
  std::set<PageNo> pages;
  for (size_t i = 0; i < own.size(); ++i) {
    const quorum::PageDigest& theirs = chunk_->digests[i];
    if (own[i] == theirs || theirs.state == State::kHole) continue;
    if (own[i] == DigestOf(Hole::kFreed) && site.staged()->dropped) continue;
    pages.emplace(first().value() + static_cast<uint32_t>(i % count()));
  }
  return pages;
}

// The wrong version may be an inherited one, so the ancestors' pages are replaced as well.
void ReplacePages::MarkDamaged(FillSite& site, const std::set<PageNo>& pages) {
  for (const auto& [id, timeline] : site.timelines()) {
    if (!site.staged()->log.begun().path.Crosses(id)) continue;
    site.timelines().At(id).condition.damaged_pages.insert(pages.begin(), pages.end());
  }
}

void ReplacePages::FinishChunk(FillSite& site) {
  if (SegmentTimeline* own = site.timelines().Here(timeline_)) {
    for (uint32_t i = 0; i < count(); ++i) own->condition.MarkIntact(PageNo(first().value() + i));
  }
  ranges_.front().first = chunk_->end;
  if (chunk_->end == ranges_.front().end) ranges_.pop_front();
  chunk_.reset();
  chunk_pages_ = std::min(2 * chunk_pages_, quorum::kMaxFillPages);
  failed_.clear();
  failure_ = absl::OkStatus();
  is_failure_transient_ = false;
  lost_version_ = LostVersion::kNotSeen;
  retries_ = 0;
}

// --- requests ------------------------------------------------------------------------------------

quorum::AskVersions ReplacePages::NextVersions(FillSite& site) const {
  const SegmentTimeline& staged = *site.staged();
  quorum::AskVersions ask{
      staged.log.coalesced(), staged.log.gc_floor(), staged.dropped, first(), count(), Lsn::Max(),
      ForksOf(staged.log),    chunk_->generation};
  if (chunk_->versions.empty()) return ask;
  const quorum::FilledVersion& last = chunk_->versions.back();
  ask.first_page = last.page;
  ask.page_count = static_cast<uint32_t>(chunk_->end - last.page.value());
  ask.up_to = last.version.lsn.Prev();
  return ask;
}

quorum::AskDigests ReplacePages::Digests(FillSite& site) const {
  const TimelineLog& log = site.staged()->log;
  return {log.scl(), log.gc_floor(), first(), count(), chunk_->forks, site.staged()->dropped};
}

std::optional<NodeId> ReplacePages::FirstExcept(const std::set<NodeId>& excluded) const {
  for (const NodeId& source : sources_) {
    if (!excluded.contains(source)) return source;
  }
  return std::nullopt;
}

void ReplacePages::Demote(const NodeId& peer) {
  std::erase(sources_, peer);
  sources_.push_back(peer);
}

uint64_t ReplacePages::PagesLeft() const {
  uint64_t pages = 0;
  for (const Range& range : ranges_) pages += range.end - range.first;
  return pages;
}

}  // namespace hexad::storage_node
