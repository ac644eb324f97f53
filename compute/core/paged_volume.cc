#include "compute/core/paged_volume.h"

#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "compute/core/log_limit.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::compute {

using quorum::MtrBlocked;
using quorum::MtrIssued;

namespace {

// Whether the MTR would take the space that is reserved for deletions.
bool ExceedsHeadroom(const Mtr& mtr, const quorum::Headroom& headroom) {
  if (mtr.uses_reserve() || mtr.bytes() == 0) return false;
  const uint64_t log_bytes = mtr.bytes() + mtr.changes().size() * quorum::kRecordHeaderBytes;
  return headroom.AfterLog(log_bytes).state() == quorum::SpaceState::kFull;
}

absl::Status NoSpace(std::string_view volume, const std::string& why) {
  absl::Status refused =
      MakeUserError(UserError::kReadOnly, absl::StrCat(std::string(volume), ": ", why));
  refused.SetPayload(kDiskSpacePayload, absl::Cord());
  return refused;
}

absl::Status NoSpaceForMtr(const Mtr& mtr, std::string_view volume) {
  return NoSpace(volume, absl::StrCat("the storage nodes have too little disk space for an MTR of ",
                                      mtr.bytes(), " bytes. hexad status names the nodes"));
}

}  // namespace

PagedVolume::PagedVolume(VolumeCoreOptions options, size_t cache_bytes, LogFeed* feed)
    : options_(std::move(options)),
      feed_(feed),
      pages_(options_, cache_bytes),
      redo_(options_.named.page_size, options_.named.pages_per_pg) {
  INVARIANT(options_.is_replica == (feed_ != nullptr));
}

std::optional<quorum::VolumeSpace> PagedVolume::Space() const {
  auto space = core().writer() == nullptr ? std::nullopt : core().writer()->Space();
  if (space.has_value()) space->max_pages = max_pages_;
  return space;
}

void PagedVolume::Step(const VolumeInput& in, Instant now, Effects& out) {
  Feed(in, now, out);
  if (feed_ != nullptr && !closed()) feed_->Step(in, now, pages_, out);
  TryAgain(now, out);
}

// Nobody who waits tries again yet.
void PagedVolume::Feed(const VolumeInput& in, Instant now, Effects& out) {
  const size_t first = out.volume.size();
  pages_.Step(in, now, out);
  for (size_t i = first; i < out.volume.size(); ++i) {
    if (const auto* acked = std::get_if<quorum::AckTimed>(&out.volume[i])) {
      receipts_.Acked(acked->pg, acked->node, acked->up_to, now);
    } else if (const auto* moved = std::get_if<quorum::VdlMoved>(&out.volume[i])) {
      receipts_.Durable(moved->vdl, now);
    }
  }
}

bool PagedVolume::Answered(uint64_t read, const SegmentAnswered& answered, Instant now,
                           Effects& out) {
  const bool believed = pages_.Answered(read, answered, now, out);
  TryAgain(now, out);
  return believed;
}

void PagedVolume::FileAnswered(const std::vector<CacheReadResult>& results, Instant now,
                               Effects& out) {
  for (const CacheReadResult& result : results) {
    pages_.FileAnswered(result, now, out);
    TryAgain(now, out);  // a commit must pin this page before the next one evicts it
  }
}

void PagedVolume::TryAgain(Instant now, Effects& out) {
  for (const VolumePages::Lost& lost : pages_.TakeLost()) End(lost, out);
  const bool late = !commits_.empty() && commits_.front()->since + options_.commit_timeout <= now;
  const bool fetched = pages_.TakeFetched();
  if (pages_.TryAgain(now, out) || fetched || late) TryCommits(now, out);
}

Instant PagedVolume::NextDeadline(Instant now) const {
  Instant next = pages_.NextDeadline(now);
  if (feed_ != nullptr && !closed()) next = std::min(next, feed_->NextDeadline(pages_));
  if (commits_.empty()) return next;
  return std::min(next, commits_.front()->since + options_.commit_timeout);
}

void PagedVolume::CheckInvariants() const {
  pages_.CheckInvariants();
  if (feed_ != nullptr) feed_->CheckInvariants();
  for (size_t i = 1; i < commits_.size(); ++i)
    INVARIANT(commits_[i - 1]->since <= commits_[i]->since);
}

void PagedVolume::WaitFor(Lsn lsn, Instant now, CommitQueue::Done done, Effects& out) {
  if (closed()) {
    out.volume.emplace_back(CommitsEnded{
        {{lsn, 0, now, std::move(done)}},
        MakeUserError(UserError::kCommitUnknown, absl::StrCat(core().Where(), " is closed"))});
    return;
  }
  if (feed_ != nullptr) return feed_->WaitFor(lsn, now, std::move(done), core(), out);
  pages_.core().WaitFor(lsn, now, std::move(done), out.volume);
}

void PagedVolume::Close(Instant now, Effects& out) {
  if (closed()) return;
  CommitsEnded ended;
  pages_.core().TakeAllWaiting(ended.waiters);
  if (feed_ != nullptr) feed_->TakeAllWaiting(ended.waiters);
  ended.status =
      MakeUserError(UserError::kCommitUnknown,
                    absl::StrCat(core().Where(), " was closed before a quorum confirmed it"));
  out.volume.emplace_back(std::move(ended));
  pages_.Close(now, out);
  TryCommits(now, out);
  INVARIANT(idle());
}

// ---- commits ------------------------------------------------------------------------------------

absl::Status PagedVolume::CheckMtr(const Mtr& mtr) const {
  if (mtr.empty()) return absl::InvalidArgumentError("an MTR without changes");
  if (mtr.page_size() != options_.named.page_size) {
    return absl::InvalidArgumentError(absl::StrCat("an MTR for pages of ", mtr.page_size(),
                                                   " bytes; volume ", options_.named.name, " has ",
                                                   options_.named.page_size));
  }
  return absl::OkStatus();
}

absl::Status PagedVolume::WhyNoCommit(Instant now) const {
  if (!closed()) return core().WhyNoCommit(now);
  return MakeUserError(UserError::kReadOnly, absl::StrCat(core().Where(), " is closed"));
}

std::optional<absl::StatusOr<Lsn>> PagedVolume::TryCommit(const Mtr& mtr, const Terms& terms,
                                                          Instant now, Effects& out) {
  if (absl::Status status = CheckMtr(mtr); !status.ok()) return status;
  Held held;
  const Attempt attempt = AttemptCommit(mtr, PagesOf(mtr), terms, held, now, out);
  Release(held);
  return attempt.outcome;
}

void PagedVolume::Commit(Mtr mtr, const Terms& terms, Instant now, CommitDone done, Effects& out) {
  PagesOfMtr pages = PagesOf(mtr);
  commits_.push_back(std::make_shared<Waiting>(
      Waiting{std::move(mtr), terms, std::move(pages), now, std::move(done)}));
  TryCommits(now, out);
}

// Once the writer takes no more, those behind would only be held back by it as well.
void PagedVolume::TryCommits(Instant now, Effects& out) {
  bool full = false;
  for (auto& waiting : std::exchange(commits_, {})) {
    const Instant deadline = waiting->since + options_.commit_timeout;
    Attempt attempt;
    if (!full || now >= deadline) {
      Terms terms = waiting->terms;
      terms.time = CommitTime(terms.time.value() + (now - waiting->since).micros());
      attempt = AttemptCommit(waiting->mtr, waiting->pages, terms, waiting->held, now, out);
      waiting->why = attempt.why;
      full = full || attempt.full;
    }
    if (!attempt.outcome.has_value() && now >= deadline) {
      attempt.outcome = MakeUserError(
          UserError::kRetry, absl::StrCat("volume ", options_.named.name, " held the MTR back for ",
                                          options_.commit_timeout.millis(), " ms: ", waiting->why));
    }
    if (!attempt.outcome.has_value()) {
      commits_.push_back(std::move(waiting));
      continue;
    }
    Release(waiting->held);
    out.told.push_back(
        [waiting, outcome = *std::move(attempt.outcome)] { waiting->done(outcome); });
  }
}

void PagedVolume::End(const VolumePages::Lost& lost, Effects& out) {
  for (auto& waiting : std::exchange(commits_, {})) {
    if (!std::ranges::binary_search(waiting->pages.read, lost.page)) {
      commits_.push_back(std::move(waiting));
      continue;
    }
    Release(waiting->held);
    out.told.push_back([waiting, why = lost.why] { waiting->done(why); });
  }
}

void PagedVolume::Release(Held& held) {
  if (held.cache == pages_.cache_serial()) {
    for (const PageNo page : held.pages) pages_.cache()->Unpin(page);
  }
  held.pages.clear();
}

PagedVolume::Attempt PagedVolume::AttemptCommit(const Mtr& mtr, const PagesOfMtr& pages,
                                                const Terms& terms, Held& held, Instant now,
                                                Effects& out) {
  const quorum::Manifest& manifest = core().manifest();
  const size_t pgs = pages.highest.has_value() ? manifest.PgIndexOf(*pages.highest) + 1 : 0;
  if (const absl::Status status = WhyNoCommit(now); !status.ok()) return {status};
  if (core().phase() != VolumeCore::Phase::kWriting) {
    return {std::nullopt, "the writer is following itself with a higher epoch", true};
  }
  const Lsn newest = core().writer()->last_issued();
  if (terms.after.has_value() && newest != *terms.after) {
    return {
        MakeUserError(UserError::kRetry,
                      absl::StrCat(core().Where(), " was changed after LSN ", terms.after->value(),
                                   ": its newest commit is ", newest.value()))};
  }
  if (pgs > manifest.pgs.size() + kMaxGrowthPgs) {
    return {absl::InvalidArgumentError(absl::StrCat("page ", pages.highest->value(),
                                                    " lies more than ", kMaxGrowthPgs,
                                                    " PGs beyond the end of ", core().Where()))};
  }
  if (!mtr.uses_reserve() && mtr.bytes() > 0 &&
      pages.highest->value() >= std::max(max_pages_, pages_seen())) {
    return {
        NoSpace(core().Where(), "it has reached its --max-size; hexad volume retain raises it")};
  }
  if (const auto space = Space()) {
    if (ExceedsHeadroom(mtr, space->headroom)) return {NoSpaceForMtr(mtr, core().Where())};
    if (ExceedsHeadroom(mtr, space->headroom.AfterLog(space->unacknowledged_bytes))) {
      return {std::nullopt, "the log in flight may fill the disks"};
    }
  }
  if (pgs > manifest.pgs.size()) {
    Feed(GrowTo{pgs}, now, out);
    return {std::nullopt, "the volume must grow first"};
  }
  if (held.pages.empty() && pages_.cache()->crowded()) {  // not by this MTR's own pages
    return {std::nullopt, "too many pages in memory are not durable yet"};
  }
  if (!AllCached(pages.read, held, now, out)) return {std::nullopt, "pages must be read first"};
  Attempt attempt = Submit(mtr, terms.time, now, out);
  redo_.Forget();
  return attempt;
}

// Starts reading what is missing, and pins what is there: so each round brings the MTR closer,
// however small the cache is.
bool PagedVolume::AllCached(const std::vector<PageNo>& pages, Held& held, Instant now,
                            Effects& out) {
  // Each page that arrives causes a round, so a round covers only the first incomplete group.
  constexpr size_t kGroup = 128;
  if (held.cache != pages_.cache_serial()) held = Held{pages_.cache_serial(), {}};
  size_t first = held.pages.size() / kGroup * kGroup;
  const auto cached = [&](PageNo page) { return pages_.cache()->Find(page) != nullptr; };
  if (std::ranges::all_of(std::span(pages).subspan(first), cached)) return true;
  const std::vector<PageNo> before(held.pages.begin() + static_cast<ptrdiff_t>(first),
                                   held.pages.end());
  held.pages.resize(first);
  for (; first == held.pages.size() && first < pages.size(); first += kGroup) {
    for (size_t i = first; i < std::min(first + kGroup, pages.size()); ++i) {
      if (pages_.FindOrFetch(pages[i], now, out) == nullptr) continue;
      pages_.cache()->Pin(pages[i]);
      held.pages.push_back(pages[i]);
    }
  }
  for (const PageNo page : before) pages_.cache()->Unpin(page);
  return held.pages.size() == pages.size();
}

// REQUIRES: every page whose bytes count for the MTR is cached.
PagedVolume::Attempt PagedVolume::Submit(const Mtr& mtr, CommitTime time, Instant now,
                                         Effects& out) {
  const auto changes = redo_.Generate(mtr, *pages_.cache(), core().manifest().pgs.size());
  if (changes.size() > options_.writer.lal) {
    return {absl::InvalidArgumentError(absl::StrCat("an MTR of ", changes.size(),
                                                    " records; the LSN allocation limit is ",
                                                    options_.writer.lal))};
  }
  size_t bytes = 0;
  for (const quorum::PageChange& change : changes) {
    bytes += change.payload.size();
    if (change.kind == quorum::RecordKind::kNewPage) bytes += quorum::kRecordHeaderBytes;
  }
  if (bytes > kMaxMtrBytes) return {TooMuchLog(bytes)};
  const size_t first = out.volume.size();
  const int64_t growth_bytes = mtr.growth_pages() * mtr.page_size();
  Feed(quorum::SubmitMtr{++tag_, changes, time, mtr.behind(), mtr.clients(), growth_bytes}, now,
       out);
  for (size_t i = first; i < out.volume.size(); ++i) {
    if (const auto* blocked = std::get_if<MtrBlocked>(&out.volume[i])) {
      return WhyBlocked(blocked->why);
    }
    if (const auto* issued = std::get_if<MtrIssued>(&out.volume[i])) {
      const Lsn commit = issued->commit_lsn;
      out.ordered.push_back({&mtr, time});
      Apply(changes, MtrIssued(*issued), now, out);  // which adds effects, and may move that one
      return {commit};
    }
  }
  INVARIANT(false);  // it is issued or blocked
  return {};
}

PagedVolume::Attempt PagedVolume::WhyBlocked(MtrBlocked::Why why) const {
  switch (why) {
    case MtrBlocked::Why::kFenced:
      return {MakeUserError(UserError::kFenced, core().reason())};
    case MtrBlocked::Why::kNeedsGrowth:
      return {std::nullopt, "the volume must grow first"};
    case MtrBlocked::Why::kLal:
      SOMETIMES(commit_waits_for_the_allocation_limit);
      return {std::nullopt, "the LSN allocation limit is reached", true};
    case MtrBlocked::Why::kInFlight:
      return {std::nullopt, "too many bytes are in flight without a quorum", true};
  }
  return {};
}

void PagedVolume::Apply(std::span<const quorum::PageChange> changes, const MtrIssued& issued,
                        Instant now, Effects& out) {
  INVARIANT(issued.commit_lsn.value() - issued.first_lsn.value() + 1 == changes.size());
  const quorum::Manifest& manifest = core().manifest();
  parts_.clear();
  quorum::RecordView record;
  record.lsn = issued.first_lsn;
  for (const quorum::PageChange& change : changes) {
    record.page = change.page;
    record.kind = change.kind;
    record.payload = change.payload;
    if (change.kind == quorum::RecordKind::kNewPage) pages_.Renew(change.page, now, out);
    pages_.cache()->Apply(record);
    const PgId pg = manifest.pgs[manifest.PgIndexOf(change.page)].pg;
    const auto known = std::ranges::find(parts_, pg, &CommitReceipts::Part::pg);
    if (known == parts_.end()) {
      parts_.push_back({pg, record.lsn});
    } else {
      known->last = record.lsn;
    }
    record.lsn = record.lsn.Next();
    pages_written_ = std::max(pages_written_, uint64_t{change.page.value()} + 1);
  }
  pages_.cache()->Applied();
  ++mtrs_;
  records_ += changes.size();
  receipts_.Ordered(issued.commit_lsn, core().epoch(), parts_, now);
}

}  // namespace hexad::compute
