#include "compute/core/volume_pages.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "compute/core/reads/read_bounds.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::compute {
namespace {

// So many pages are read ahead of one reader; of a small cache a part.
constexpr size_t kReadAheadPages = 128;
constexpr size_t kReadAheadOfCache = 16;
constexpr size_t kEmptyAhead = 16;
constexpr Duration kSnapshotFresh = Duration::Millis(50);

bool IsFenced(const absl::Status& status) { return UserErrorOf(status) == UserError::kFenced; }

}  // namespace

VolumePages::VolumePages(const VolumeCoreOptions& options, size_t cache_bytes)
    : named_(options.named),
      cache_bytes_(cache_bytes),
      only_at_(options.only_at),
      core_(options),
      storage_(~options.seed, options.zone),
      ahead_(std::min(kReadAheadPages, cache_bytes / named_.page_size / kReadAheadOfCache)) {
  INVARIANT(!options.is_replica || !only_at_.has_value());
  if (options.is_replica) storage_.sources().AssumeComplete();
}

// ---- the core -----------------------------------------------------------------------------------

void VolumePages::Step(const VolumeInput& in, Instant now, Effects& out) {
  if (closed_) return;
  LearnFrom(in);
  const size_t first = out.volume.size();
  core_.Step(in, now, out.volume);
  Follow(first, now, out);
  if (std::holds_alternative<VolumeTick>(in)) Tick(now, out);
}

// What reads learn from an input, before the core does.
void VolumePages::LearnFrom(const VolumeInput& in) {
  if (const auto* up = std::get_if<quorum::NodeUp>(&in)) {
    storage_.sources().NodeUp(up->node, up->incarnation);
  } else if (const auto* down = std::get_if<quorum::NodeDown>(&in)) {
    storage_.sources().NodeDown(down->node);
  } else if (const auto* answered = std::get_if<quorum::NodeAnswered>(&in)) {
    storage_.sources().Heard(answered->node, answered->answer);
  }
}

void VolumePages::Tick(Instant now, Effects& out) {
  PageReads::Effects reads;
  storage_.Tick(now, reads);
  Follow(std::move(reads), now, out);
  if (file_ != nullptr) {
    while (const std::optional<uint64_t> late = file_->reads.TakeLate(now)) {
      SOMETIMES(cache_file_read_is_late);
      FileMissed(*late, now, out);
    }
  }
  for (const Reader& reader : reads_) changed_ = changed_ || reader.deadline <= now;
}

// What the core's effects from `first` on mean for the pages. Effects that follow from that join
// them.
void VolumePages::Follow(size_t first, Instant now, Effects& out) {
  for (size_t i = first; i < out.volume.size(); ++i) {
    const VolumeEffect& effect = out.volume[i];
    if (const auto* moved = std::get_if<quorum::VdlMoved>(&effect)) {
      On(*moved);
    } else if (const auto* grown = std::get_if<quorum::Grown>(&effect)) {
      storage_.sources().Grown(grown->manifest);
      cache_->Grown(grown->manifest.FirstPageOf(grown->manifest.pgs.size() - 1));
    } else if (const auto* restart = std::get_if<ReadsRestart>(&effect)) {
      On(ReadsRestart(*restart), now, out);  // a copy: `out` grows
    } else if (const auto* newer = std::get_if<quorum::MembershipChanged>(&effect)) {
      storage_.sources().Adopt(newer->membership, /*has_writer=*/core_.writer() != nullptr);
      DropFetches(now, out);
      fetched_ = true;
    } else if (std::holds_alternative<BecameFenced>(effect)) {
      DropFetches(now, out);
    } else if (std::holds_alternative<Changed>(effect)) {
      changed_ = true;
    }
  }
}

void VolumePages::On(const quorum::VdlMoved& moved) {
  cache_->VdlMoved(moved.vdl);
  if (!cache_->has_truncates()) return;
  Lsn read_from = moved.vdl;
  for (const auto& [page, id] : newest_) read_from = std::min(read_from, fetches_.at(id).read_at);
  cache_->ForgetTruncatesUpTo(read_from);
}

void VolumePages::On(const ReadsRestart& restart, Instant now, Effects& out) {
  DropFetches(now, out);
  if (!restart.scls.empty()) {
    PageSources::Claim claim{restart.epoch, restart.sealed};
    claim.is_snapshot = core_.mode() == backtrack::OpenMode::kSnapshot;
    if (claim.sealed && claim.is_snapshot) claim.history = core_.history()->path;
    storage_.sources().Begin(std::move(claim), core_.manifest(), restart.scls);
  }
  INVARIANT(!only_at_.has_value() || core_.mode() == backtrack::OpenMode::kSnapshot);
  if (cache_ != nullptr && (restart.keep_cache || only_at_.has_value())) return;
  ++cache_serial_;
  ahead_.Forget();
  cache_ = std::make_unique<PageCache>(named_.page_size, cache_bytes_,
                                       only_at_.value_or(restart.vdl), file_index());
}

bool VolumePages::TryAgain(Instant now, Effects& out) {
  EndRunWaits(now, out);
  if (!std::exchange(changed_, false)) return false;
  for (auto& watcher : std::exchange(watchers_, {})) out.told.push_back(std::move(watcher));
  for (Reader& reader : std::exchange(reads_, {})) Serve(std::move(reader), now, out);
  changed_ = false;
  return true;
}

Instant VolumePages::NextDeadline(Instant now) const {
  Instant next = std::min(core_.NextDeadline(now), storage_.NextDeadline());
  if (file_ != nullptr && !closed_) next = std::min(next, file_->NextDeadline());
  for (const Reader& reader : reads_) next = std::min(next, reader.deadline);
  return next;
}

void VolumePages::Close(Instant now, Effects& out) {
  closed_ = true;
  DropFetches(now, out);
  changed_ = true;
  TryAgain(now, out);
  INVARIANT(idle());
}

void VolumePages::CheckInvariants() const {
  core_.CheckInvariants();
  storage_.CheckInvariants();
  if (file_ != nullptr) file_->index.CheckInvariants();
  INVARIANT(newest_.size() <= fetches_.size());
  for (const auto& [page, id] : newest_) {
    INVARIANT(fetches_.contains(id) && fetches_.at(id).newest && fetches_.at(id).page == page);
    INVARIANT(!cache_->Contains(page));
  }
}

// ---- a replica ----------------------------------------------------------------------------------

void VolumePages::Adopt(backtrack::OpenedReadOnly snapshot, Instant now, Effects& out) {
  const size_t first = out.volume.size();
  core_.Adopt(std::move(snapshot), now, out.volume);
  Follow(first, now, out);
}

// A fetch of the page still serves the readers that wait for it, but its result is not cached.
void VolumePages::Replay(const quorum::RecordView& record) {
  if (record.kind == quorum::RecordKind::kNop) return;
  core_.Replay(record);
  cache_->Replay(record);
  const bool truncates = record.kind == quorum::RecordKind::kTruncate;
  auto raced = newest_.lower_bound(record.page);
  while (raced != newest_.end() && (truncates || raced->first == record.page)) {
    SOMETIMES(replica_fetch_races_a_record);
    fetches_.at(raced->second).newest = false;
    raced = newest_.erase(raced);
  }
}

void VolumePages::Advance(Lsn commit, Instant now, Effects& out) {
  const size_t first = out.volume.size();
  core_.Advance(commit, now, out.volume);
  cache_->VdlMoved(commit);
  Follow(first, now, out);
}

// ---- read points --------------------------------------------------------------------------------

void VolumePages::Pin(Lsn read_point, Instant now, Effects& out) {
  core_.Pin(read_point, now, out.volume);
}

void VolumePages::Unpin(Lsn read_point, Instant now, Effects& out) {
  if (!closed_) core_.Unpin(read_point, now, out.volume);
}

absl::Status VolumePages::CheckReadPoint(Lsn read_point) const {
  if (core_.phase() == VolumeCore::Phase::kFenced) {
    return MakeUserError(UserError::kFenced, core_.reason());
  }
  if (closed_ || cache_ == nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(core_.Where(), " is not open"));
  }
  return read_point == kNewest ? absl::OkStatus() : CheckOnHistory(core_, read_point);
}

bool VolumePages::WantsRefresh(Instant now) const {
  return !closed_ && !core_.is_replica() && core_.mode() == backtrack::OpenMode::kSnapshot &&
         core_.phase() == VolumeCore::Phase::kReadOnly &&
         now - core_.snapshot_at() >= kSnapshotFresh;
}

// ---- reads --------------------------------------------------------------------------------------

absl::Status VolumePages::CheckRead(PageNo page, Lsn read_point) const {
  if (absl::Status status = CheckReadPoint(read_point); !status.ok()) return status;
  if (only_at_.has_value() && read_point != *only_at_) {
    return absl::InvalidArgumentError(
        absl::StrCat(core_.Where(), " was opened to read only at LSN ", only_at_->value()));
  }
  return CheckInVolume(core_, page);
}

std::optional<absl::StatusOr<PageSnapshot>> VolumePages::TryRead(PageNo page, Lsn read_point,
                                                                 Instant now, Effects& out) {
  return ReadCached({page, read_point, now, nullptr}, now, out);
}

std::optional<absl::StatusOr<PageSnapshot>> VolumePages::ReadCached(const Reader& reader,
                                                                    Instant now, Effects& out) {
  const Lsn read_point = reader.read_point;
  if (absl::Status status = CheckRead(reader.page, read_point); !status.ok()) return status;
  std::optional<absl::StatusOr<PageSnapshot>> snapshot;
  const KeptPage* cached = FindOrFetch(reader.page, now, out);
  if (cached != nullptr && cached->page_lsn <= read_point) {
    ++cache_hits_;
    snapshot = PageSnapshot{std::string(cached->image), cached->page_lsn};
  }
  const bool empty = snapshot.has_value() && (*snapshot)->page_lsn.IsNone();
  FetchAhead(reader, empty, now, out);  // may put `cached` out
  return snapshot;
}

void VolumePages::Read(PageNo page, Lsn read_point, Instant now, ReadDone done, Effects& out,
                       Ahead ahead) {
  Reader reader{page, read_point, now + kReadTimeout, std::move(done)};
  reader.ahead = ahead;
  Serve(std::move(reader), now, out);
}

void VolumePages::ReadDigest(PageNo page, Lsn read_point, Instant now, ReadDone done,
                             Effects& out) {
  INVARIANT(read_point != kNewest);
  Serve({page, read_point, now + kReadTimeout, std::move(done), /*digest_only=*/true}, now, out);
}

void VolumePages::Serve(Reader reader, Instant now, Effects& out) {
  std::optional<absl::StatusOr<PageSnapshot>> served;
  if (!reader.past_cache) {
    served = ReadCached(reader, now, out);
    reader.ahead = Ahead::kNo;  // counted twice, a scan would look like two
  } else if (absl::Status status = CheckRead(reader.page, reader.read_point); !status.ok()) {
    served = std::move(status);
  }
  if (served.has_value()) {
    out.told.push_back([done = std::move(reader.done), served = *std::move(served)]() mutable {
      done(std::move(served));
    });
    return;
  }
  if (now >= reader.deadline) {
    const absl::Status late = absl::UnavailableError(
        absl::StrCat(core_.Where(), ": page ", reader.page.value(), " was not answered in time"));
    out.told.push_back([done = std::move(reader.done), late] { done(late); });
    return;
  }
  if (const auto fetch = newest_.find(reader.page); fetch != newest_.end() && !reader.past_cache) {
    fetches_.at(fetch->second).readers.push_back(std::move(reader));
    return;
  }
  if (core_.between_epochs()) {  // soon
    reads_.push_back(std::move(reader));
    return;
  }
  // The newest version is too new: a segment has the one before it.
  const Lsn read_point = reader.read_point;
  const Lsn complete_to = core_.CompleteTo(core_.manifest().PgIndexOf(reader.page), read_point);
  if (complete_to.IsNone()) {
    const size_t bytes = reader.digest_only ? sizeof(uint64_t) : named_.page_size;
    const PageSnapshot zeros{std::string(bytes, '\0'), Lsn::None()};
    out.told.push_back([done = std::move(reader.done), zeros] { done(zeros); });
    return;
  }
  const For whom = reader.digest_only ? For::kDigest : For::kOneReader;
  const uint64_t older = Fetch(reader.page, read_point, whom, now, out);
  fetches_.at(older).readers.push_back(std::move(reader));
}

const KeptPage* VolumePages::FindOrFetch(PageNo page, Instant now, Effects& out, bool ahead) {
  const KeptPage* cached = cache_->Find(page);
  if (cached != nullptr || core_.between_epochs()) return cached;
  if (const auto fetch = newest_.find(page); fetch != newest_.end()) {
    if (!ahead) storage_.Await(fetch->second, now);
    return nullptr;
  }
  const Lsn read_at = CachedLsn();
  const size_t pg = core_.manifest().PgIndexOf(page);
  const Lsn complete_to = core_.CompleteTo(pg, read_at);
  if (complete_to.IsNone() || cache_->IsNew(pg, page)) {  // nobody needs to be asked
    cache_->Insert(page, {Lsn::None(), std::string(named_.page_size, '\0')}, read_at);
    return cache_->Find(page);
  }
  if (FetchFromFile(page, now, out)) return cache_->Find(page);
  ++cache_misses_;
  Fetch(page, read_at, ahead ? For::kCacheAhead : For::kCache, now, out);
  if (!ahead && file_ != nullptr) cache_misses_ += Runs().StartAround(page, now, out.asks);
  return nullptr;
}

// REQUIRES: the page's PG exists, and has log at `read_at`.
uint64_t VolumePages::Fetch(PageNo page, Lsn read_at, For whom, Instant now, Effects& out) {
  const Lsn complete_to = core_.CompleteTo(core_.manifest().PgIndexOf(page), read_at);
  auto question = storage_.sources().QuestionFor(page, read_at, complete_to);
  INVARIANT(question.has_value());
  question->digest_only = whom == For::kDigest;
  const bool for_cache = whom == For::kCache || whom == For::kCacheAhead;
  PageReads::Effects reads;
  const bool in_bulk = whom == For::kCacheAhead || whom == For::kDigest;
  const uint64_t read = storage_.Start(*question, /*awaited=*/!in_bulk, now, reads);
  Pin(read_at, now, out);
  fetches_.emplace(read, Fetching{page, read_at, now, for_cache});
  if (for_cache) newest_[page] = read;
  Follow(std::move(reads), now, out);
  return read;
}

bool VolumePages::Answered(uint64_t read, const SegmentAnswered& answered, Instant now,
                           Effects& out) {
  if (RunIds::PageOf(read)) return Runs().Answered(read, answered, now, statistics_.from_nodes);
  const bool wanted = storage_.Contains(read);  // it has not ended, nor was it of an earlier epoch
  PageReads::Effects reads;
  storage_.Answered(read, answered, now, reads);
  const bool believed = wanted && !reads.ended.empty() && reads.ended[0].page.ok();
  const auto fetch = fetches_.find(read);
  const bool for_cache = believed && fetch != fetches_.end() && fetch->second.newest;
  const PageNo page = for_cache ? fetch->second.page : PageNo();
  Follow(std::move(reads), now, out);
  const KeptPage* kept = for_cache && file_ != nullptr ? cache_->Peek(page) : nullptr;
  if (const quorum::PageRead* sent = answered.page(); kept != nullptr && sent != nullptr) {
    file_->KeepAsSent(page, kept->page_lsn, *sent);
  }
  return believed;
}

void VolumePages::Follow(PageReads::Effects reads, Instant now, Effects& out) {
  for (PageReads::Ask& ask : reads.asks) out.asks.push_back(std::move(ask));
  for (const ReadRefused& refused : reads.refused) {
    const size_t first = out.volume.size();
    core_.Step(refused, now, out.volume);
    Follow(first, now, out);
  }
  for (const PageReads::Ended& ended : reads.ended) {
    if (ended.page.ok()) CountFetch(ended.read, now, statistics_.from_nodes);
    Fetched(ended.read, ended.page, now, out);
  }
}

// The pages that follow, for who reads in order; and a few for who comes to a page that is empty in
// storage: that is the end of what was, and a database goes on from there. Not those that are known
// to be new: after a backtrack they are not, nor in a clone whose parent has grown.
void VolumePages::FetchAhead(const Reader& reader, bool empty, Instant now, Effects& out) {
  const PageNo page = reader.page;
  ReadAhead::Range range = reader.ahead == Ahead::kYes ? ahead_.Read(page) : ReadAhead::Range();
  if (empty && core_.phase() == VolumeCore::Phase::kWriting) {
    const uint64_t first = uint64_t{page.value()} + 1;
    range = {first, std::max(range.end, first + std::min(kEmptyAhead, ahead_.limit()))};
  }
  FetchRange(range, now, out);
}

void VolumePages::FetchRange(ReadAhead::Range range, Instant now, Effects& out) {
  const quorum::Manifest& manifest = core_.manifest();
  const uint64_t end = std::min(range.end, manifest.pgs.size() * uint64_t{manifest.pages_per_pg});
  for (uint64_t at = range.first; at < end; ++at) {
    const PageNo next(static_cast<uint32_t>(at));
    if (cache_->IsNew(manifest.PgIndexOf(next), next)) return;
    if (cache_->Contains(next) || (file_ != nullptr && file_->index.IsExpected(next))) continue;
    FindOrFetch(next, now, out, /*ahead=*/true);
  }
}

void VolumePages::Fetched(uint64_t read, const absl::StatusOr<quorum::PageRead>& page, Instant now,
                          Effects& out) {
  auto node = fetches_.extract(read);
  if (node.empty()) return;  // the epoch has changed
  Fetching& fetch = node.mapped();
  const PageNo number = fetch.page;
  if (fetch.newest) newest_.erase(number);
  Unpin(fetch.read_at, now, out);
  absl::Status status = page.status();
  if (page.ok() && page->page_lsn > fetch.read_at) {
    status = absl::DataLossError(absl::StrCat(core_.Where(), ": page ", number.value(),
                                              " came with LSN ", page->page_lsn.value(),
                                              " for a read at ", fetch.read_at.value()));
  }
  if (!status.ok()) {
    for (Reader& reader : fetch.readers) Failed(std::move(reader), status, now, out);
    // One that nobody can give now is asked for again by who needs it.
    const bool later = absl::IsUnavailable(status) || IsOurOwnEpoch(status);
    if (fetch.newest && !later) lost_.push_back({number, status});
  } else if (fetch.newest) {
    cache_->StorageHasSeen(core_.manifest().PgIndexOf(number), page->pages_seen);
    cache_->Insert(number, {page->page_lsn, page->page.view()}, fetch.read_at);
    if (!page->page_lsn.IsNone()) {
      pages_seen_ = std::max(pages_seen_, uint64_t{number.value()} + 1);
    }
    const uint64_t hits_before = cache_hits_;
    for (Reader& reader : fetch.readers) Serve(std::move(reader), now, out);
    hits_after_fetch_ += cache_hits_ - hits_before;
  } else {
    const PageSnapshot snapshot{std::string(page->page.view()), page->page_lsn, page->pages_seen};
    for (Reader& reader : fetch.readers) {
      if (snapshot.page_lsn > reader.read_point) {  // the fetch was for the cache (Replay)
        reader.past_cache = true;
        Serve(std::move(reader), now, out);
        continue;
      }
      out.told.push_back([done = std::move(reader.done), snapshot] { done(snapshot); });
    }
  }
  fetched_ = true;
}

// What was read under an earlier epoch or membership is asked again for those who wait for it.
void VolumePages::DropFetches(Instant now, Effects& out) {
  storage_.Forget();
  if (file_ != nullptr) file_->index.CancelExpected();
  newest_.clear();
  for (auto& [id, fetch] : std::exchange(fetches_, {})) {
    Unpin(fetch.read_at, now, out);
    for (Reader& reader : fetch.readers) reads_.push_back(std::move(reader));
  }
}

void VolumePages::Renew(PageNo page, Instant now, Effects& out) {
  const auto newest = newest_.find(page);
  if (newest == newest_.end()) return;
  SOMETIMES(page_cleared_while_it_is_read);
  auto fetch = fetches_.extract(newest->second);
  newest_.erase(newest);
  Unpin(fetch.mapped().read_at, now, out);
  for (Reader& reader : fetch.mapped().readers) reads_.push_back(std::move(reader));
  changed_ = true;
}

void VolumePages::Failed(Reader reader, const absl::Status& why, Instant now, Effects& out) {
  // A snapshot claims the epoch that it found; that a new writer has begun since is no end of it.
  const bool snapshot = core_.mode() == backtrack::OpenMode::kSnapshot;
  if (IsFenced(why) && snapshot) {
    reads_.push_back(std::move(reader));  // UNAVAILABLE at its deadline
    if (core_.is_replica()) {
      stale_epoch_ = true;
    } else if (WantsRefresh(now)) {
      Step(AskAgain{}, now, out);
    } else {
      changed_ = true;
    }
  } else if (IsOurOwnEpoch(why) && now < reader.deadline) {
    reads_.push_back(std::move(reader));
  } else {
    out.told.push_back([done = std::move(reader.done), why] { done(why); });
  }
}

// Refused because this volume itself is on its way to a higher epoch.
bool VolumePages::IsOurOwnEpoch(const absl::Status& refusal) const {
  const VolumeCore::Phase phase = core_.phase();
  const bool changing =
      phase == VolumeCore::Phase::kDraining || phase == VolumeCore::Phase::kSucceeding;
  return IsFenced(refusal) && changing;
}

// ---- direct reads -------------------------------------------------------------------------------

std::optional<DirectRead> VolumePages::StartDirectRead(const DirectRequest& request,
                                                       Lsn read_point) const {
  if (request.targets.empty() || core_.between_epochs()) return std::nullopt;
  if (!CheckRead(request.targets.front().page, read_point).ok()) return std::nullopt;
  DirectRead read{read_point};
  if (!read.Start(*cache_, file_.get(), request)) return std::nullopt;
  return read;
}

void VolumePages::Await(const DirectRead& read, RunWaits::Done done, Instant now, Effects& out) {
  if (read.missing.empty()) {
    if (closed_ || file_->reads.is_stalled()) return out.told.push_back(std::move(done));
    return out.file_reads.push_back(file_->StartLoad(read.from_file, now, std::move(done)));
  }
  if (CanFetch()) cache_misses_ += Runs().Start(read.missing, now, out.asks);
  file_->run_waits.Add(read.missing, /*load=*/0, now, std::move(done));
  EndRunWaits(now, out);
}

void VolumePages::EndRunWaits(Instant now, Effects& out) {
  if (file_ == nullptr) return;
  const auto is_in_flight = [&](PageNo page) {
    return file_->index.IsExpected(page, RunWaits::kTimeout, now) || newest_.contains(page);
  };
  file_->run_waits.End(is_in_flight, file_->reads, closed_ ? Instant::Never() : now, out.told);
}

void VolumePages::DirectReadDone(const DirectRead& read, Duration took, Instant now, Effects& out) {
  cache_hits_ += read.pages.size();
  hits_after_fetch_ += read.from_file.size() + read.pending.size();
  statistics_.from_file.pages += read.from_file.size();
  statistics_.from_file.micros += read.from_file.size() * took.micros();
  if (!CanFetch()) return;
  const bool in_runs = file_ != nullptr && file_->AcceptsRuns();
  if (in_runs) cache_misses_ += Runs().StartAhead(read.ahead, now, out.asks);
  if (in_runs && read.pages.size() >= file_->run_pages) return;  // the kernel is reading ahead
  for (const PageNo page : read.pages) {
    cache_->Find(page);  // its second chance
    const ReadAhead::Range range = ahead_.Read(page);
    if (in_runs) {
      cache_misses_ += Runs().Start(range, now, out.asks);
    } else {
      FetchRange(range, now, out);
    }
  }
}

// ---- the cache file -----------------------------------------------------------------------------

void VolumePages::UseCacheFile(const CacheTuning& tuning) {
  INVARIANT(cache_ == nullptr && file_ == nullptr);
  file_ = std::make_unique<FileTier>(tuning, named_.page_size);
}

bool VolumePages::IsCached(PageNo page) const {
  if (cache_ == nullptr || core_.between_epochs()) return false;
  return cache_->Contains(page) || (file_ != nullptr && file_->Has(page));
}

// True: the page is in memory now, or on its way. An entry is the page as of CachedLsn().
bool VolumePages::FetchFromFile(PageNo page, Instant now, Effects& out) {
  if (file_ == nullptr) return false;
  const Lsn read_at = CachedLsn();
  if (const std::optional<CacheEntry> entry = file_->ReadPending(page)) {
    cache_->Insert(page, {entry->page_lsn, entry->image.view()}, read_at);
    return true;
  }
  const std::optional<CacheSlot> slot = file_->Locate(page);
  if (!slot.has_value()) return false;
  const uint64_t read = file_->reads.Start(now);
  Pin(read_at, now, out);
  fetches_.emplace(read, Fetching{page, read_at, now});
  newest_[page] = read;
  out.file_reads.push_back({read, page, *slot});
  return true;
}

void VolumePages::FileAnswered(const CacheReadResult& result, Instant now, Effects& out) {
  file_->reads.End(result.id);
  if (!result.entry.has_value()) return FileMissed(result.id, now, out);
  CountFetch(result.id, now, statistics_.from_file);
  const quorum::PageRead page{result.entry->page_lsn, Lsn::None(), result.entry->image};
  Fetched(result.id, page, now, out);
}

// Whoever waits for the page asks again, and then reaches the nodes.
void VolumePages::FileMissed(uint64_t read, Instant now, Effects& out) {
  auto node = fetches_.extract(read);
  if (node.empty()) return;  // it was cancelled
  SOMETIMES(cache_file_read_falls_back_to_the_nodes);
  Fetching& fetch = node.mapped();
  ++statistics_.file_errors;
  if (!file_->reads.is_stalled()) file_->index.Forget(fetch.page);  // a late entry may be sound
  if (fetch.newest) newest_.erase(fetch.page);
  for (Reader& waiting : fetch.readers) Serve(std::move(waiting), now, out);
  Unpin(fetch.read_at, now, out);
  fetched_ = true;
}

void VolumePages::CountFetch(uint64_t read, Instant now, ReadStatistics::Source& source) {
  const auto fetch = fetches_.find(read);
  if (fetch == fetches_.end()) return;
  ++source.pages;
  source.micros += (now - fetch->second.since).micros();
}

ReadStatistics VolumePages::read_statistics() const {
  ReadStatistics statistics = statistics_;
  statistics.from_memory = cache_hits_ - hits_after_fetch_;
  if (file_ != nullptr) statistics.file = file_->Usage();
  return statistics;
}

}  // namespace hexad::compute
