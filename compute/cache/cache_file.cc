#include "compute/cache/cache_file.h"

#include <pthread.h>

#include <algorithm>
#include <string>
#include <thread>
#include <utility>

#include "compute/cache/disk_share.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute {
namespace {

constexpr int kMaxCacheReaders = 8;
constexpr size_t kCacheReadGroup = 32;
constexpr size_t kCacheWriteBytes = 256 << 10;
constexpr std::chrono::milliseconds kDiskSurveyInterval{500};

// A small database that is written for a month must not fill its whole share with old versions.
uint64_t UsefulCacheBytes(uint64_t live_bytes) {
  return std::max(8 * live_bytes, uint64_t{256} << 20);
}

// Runs stop while writes fail, so no batch may come to show that they work again.
absl::Status TryCacheWrite(const std::string& directory) {
  return CacheLog(directory).Append(std::string(kCacheWriteBytes, '\0'), kCacheWriteBytes);
}

struct ByteRange {
  uint64_t position = 0;
  uint64_t bytes = 0;
};

std::vector<ByteRange> JoinAdjacent(const std::vector<CacheSlot>& slots) {
  std::vector<ByteRange> ranges;
  for (const CacheSlot& slot : slots) {
    if (ranges.empty() || ranges.back().position + ranges.back().bytes != slot.position()) {
      ranges.push_back({slot.position()});
    }
    ranges.back().bytes += slot.bytes();
  }
  return ranges;
}

// A failure shows in the read that follows.
void LoadIntoKernel(const CacheLog& log, const std::vector<CacheSlot>& slots) {
  const std::vector<ByteRange> ranges = JoinAdjacent(slots);
  for (size_t i = 1; i < ranges.size(); ++i) log.Prefetch(ranges[i].position, ranges[i].bytes);
  for (const auto& [position, bytes] : ranges) {
    const auto scratch = std::make_unique_for_overwrite<char[]>(bytes);
    if (!log.Read(position, {scratch.get(), bytes}, CacheLog::Wait::kYes)) return;
  }
}

}  // namespace

class CacheFile::BorrowedCodec {
 public:
  explicit BorrowedCodec(CacheFile& file) : file_(file) {
    const absl::MutexLock lock(&file_.mutex_);
    if (file_.idle_codecs_.empty()) {
      codec_ = std::make_unique<CacheEntryCodec>(file_.key_, file_.page_size_);
      return;
    }
    codec_ = std::move(file_.idle_codecs_.back());
    file_.idle_codecs_.pop_back();
  }
  BorrowedCodec(const BorrowedCodec&) = delete;
  BorrowedCodec& operator=(const BorrowedCodec&) = delete;
  ~BorrowedCodec() {
    const absl::MutexLock lock(&file_.mutex_);
    file_.idle_codecs_.push_back(std::move(codec_));
  }

  CacheEntryCodec& get() const { return *codec_; }

 private:
  CacheFile& file_;
  std::unique_ptr<CacheEntryCodec> codec_;
};

CacheFile::CacheFile(CacheFileOptions options, uint32_t page_size, Listener listener)
    : options_(std::move(options)),
      page_size_(page_size),
      listener_(std::move(listener)),
      log_(options_.directory) {}

void CacheFile::StartThread(void (CacheFile::*run)()) {
  ++threads_;
  std::thread([self = shared_from_this(), run] {
    pthread_setname_np(pthread_self(), "cache-file");
    std::invoke(run, *self);
    const absl::MutexLock lock(&self->mutex_);
    --self->threads_;
    self->thread_ended_.SignalAll();
  }).detach();
}

void CacheFile::Stop(std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const absl::MutexLock lock(&mutex_);
  is_stopped_ = true;
  writer_wanted_.Signal();
  reader_wanted_.SignalAll();
  while (threads_ > 0 && thread_ended_.WaitUntil(&mutex_, deadline)) {
  }
}

bool CacheFile::IsHung() const {
  const auto long_ago = std::chrono::steady_clock::now() - std::chrono::seconds(10);
  const absl::MutexLock lock(&mutex_);
  return !is_stopped_ && writer_woke_at_.has_value() && *writer_woke_at_ < long_ago;
}

// ---- appends ------------------------------------------------------------------------------------

void CacheFile::Append(CacheBatch batch) {
  const absl::MutexLock lock(&mutex_);
  if (is_stopped_) return;
  INVARIANT(!batch_.has_value());
  batch_ = std::move(batch);
  if (threads_ == 0) StartThread(&CacheFile::RunWriter);
  writer_wanted_.Signal();
}

void CacheFile::RunWriter() {
  key_ = CacheEntryCodec::RandomKey();
  DiskShare disk_share(options_);
  absl::StatusOr<uint64_t> share;
  absl::Status written;  // of the last batch or trial
  uint64_t live_bytes = 0;
  for (auto survey_at = std::chrono::steady_clock::now();;) {
    std::optional<CacheBatch> batch;
    {
      const absl::MutexLock lock(&mutex_);
      if (!batch_.has_value() && !is_stopped_) writer_wanted_.WaitUntil(&mutex_, survey_at);
      if (is_stopped_) break;
      batch.swap(batch_);
      writer_woke_at_ = std::chrono::steady_clock::now();
    }
    if (const auto now = std::chrono::steady_clock::now(); now >= survey_at) {
      survey_at = now + kDiskSurveyInterval;
      const absl::StatusOr<CacheDisk> disk = disk_share.Survey(log_.size_bytes());
      share = disk.ok() ? CacheLimitOn(*disk, options_.limit_bytes) : disk.status();
      if (share.ok() && !written.ok()) written = TryCacheWrite(options_.directory);
    }
    if (batch.has_value()) live_bytes = batch->live_bytes;
    const uint64_t limit = std::min(share.value_or(0), UsefulCacheBytes(live_bytes));
    log_.Trim(limit);
    CacheReport report;
    if (batch.has_value()) report.batch.emplace();
    if (batch.has_value() && limit > 0) written = Store(*batch, limit, *report.batch);
    const absl::Status& problem = share.ok() ? written : share.status();
    report.oldest = log_.oldest();
    report.refresh_below = quorum::BytesAbove(log_.end(), limit / 4 * 3);
    report.has_room = problem.ok() && log_.size_bytes() < *share / 4 * 3;
    report.usage = {log_.size_bytes(), share.value_or(0), std::string(problem.message())};
    listener_.reported(std::move(report));
  }
  log_.Trim(0);
}

absl::Status CacheFile::Store(const CacheBatch& batch, uint64_t limit_bytes,
                              CacheReport::Stored& stored) {
  const BorrowedCodec codec(*this);
  std::string bytes;
  bytes.reserve(kCacheWriteBytes + size_t{2} * page_size_);
  CacheReport::Stored encoded;
  for (const CacheEntry& entry : batch.entries) {
    encoded.emplace_back(entry.page, codec.get().Encode(entry, log_.end() + bytes.size(), bytes));
    if (bytes.size() < kCacheWriteBytes && &entry != &batch.entries.back()) continue;
    RETURN_IF_ERROR(log_.Append(bytes, limit_bytes));
    stored.insert(stored.end(), encoded.begin(), encoded.end());
    bytes.clear();
    encoded.clear();
  }
  return absl::OkStatus();
}

// ---- reads --------------------------------------------------------------------------------------

// Entries that are adjacent in the file take one system call.
bool CacheFile::ReadNow(std::span<const CacheTarget> targets, Lsn read_point,
                        std::span<char> buffer) {
  const BorrowedCodec codec(*this);
  for (auto next = targets.begin(); next != targets.end();) {
    const uint64_t start = next->slot.position();
    size_t size = 0;
    auto end = next;
    for (; end != targets.end() && end->slot.position() == start + size; ++end) {
      size += end->slot.bytes();
    }
    const auto stored = std::make_unique_for_overwrite<char[]>(size);
    if (!log_.Read(start, {stored.get(), size}, CacheLog::Wait::kNo)) return false;
    for (; next != end; ++next) {
      INVARIANT(next->offset + page_size_ <= buffer.size());
      const uint64_t position = next->slot.position();
      const std::optional<Lsn> page_lsn = codec.get().DecodeInto(
          next->page, position, {&stored[position - start], next->slot.bytes()},
          buffer.subspan(next->offset, page_size_));
      if (!page_lsn.has_value() || *page_lsn > read_point) return false;
    }
  }
  return true;
}

// The caller may be a timer or a network thread, so it does a bounded part of the work.
void CacheFile::Read(const std::vector<CacheRead>& reads) {
  std::vector<CacheReadResult> results;
  std::vector<CacheRead> deferred;
  for (size_t i = 0; i < reads.size(); ++i) {
    const bool is_load = !reads[i].to_load.empty();
    CacheReadResult result{reads[i].id};
    if (i < kCacheReadGroup && !is_load) {
      result = ReadEntry(reads[i], CacheLog::Wait::kNo, BorrowedCodec(*this).get());
    }
    if (result.entry.has_value() || (is_load && log_.always_waits())) {
      results.push_back(std::move(result));
      continue;
    }
    deferred.push_back(reads[i]);
    if (deferred.size() == kCacheReadGroup) Defer(std::exchange(deferred, {}));
  }
  if (!deferred.empty()) Defer(std::move(deferred));
  if (!results.empty()) listener_.read(results);
}

void CacheFile::Defer(std::vector<CacheRead> reads) {
  const absl::MutexLock lock(&mutex_);
  if (is_stopped_) return;
  reads_.push_back(std::move(reads));
  if (reads_.size() > idle_readers_ && threads_ <= kMaxCacheReaders) {
    StartThread(&CacheFile::RunReader);
  }
  reader_wanted_.Signal();
}

void CacheFile::RunReader() {
  CacheEntryCodec codec(key_, page_size_);
  for (;;) {
    std::vector<CacheRead> reads;
    {
      const absl::MutexLock lock(&mutex_);
      ++idle_readers_;
      while (reads_.empty() && !is_stopped_) reader_wanted_.Wait(&mutex_);
      --idle_readers_;
      if (is_stopped_) return;
      reads = std::move(reads_.front());
      reads_.pop_front();
    }
    std::vector<CacheReadResult> results;
    results.reserve(reads.size());
    std::vector<CacheSlot> slots;
    slots.reserve(reads.size());
    for (const CacheRead& read : reads) slots.push_back(read.slot);
    if (slots.size() > 1) {
      for (const auto& [position, bytes] : JoinAdjacent(slots)) log_.Prefetch(position, bytes);
    }
    for (const CacheRead& read : reads) {
      LoadIntoKernel(log_, read.to_load);
      results.push_back(read.to_load.empty() ? ReadEntry(read, CacheLog::Wait::kYes, codec)
                                             : CacheReadResult{read.id});
    }
    listener_.read(results);
  }
}

CacheReadResult CacheFile::ReadEntry(const CacheRead& read, CacheLog::Wait wait,
                                     CacheEntryCodec& codec) {
  std::string stored(read.slot.bytes(), '\0');
  if (!log_.Read(read.slot.position(), stored, wait)) return {read.id};
  return {read.id, codec.Decode(read.page, read.slot.position(), stored)};
}

}  // namespace hexad::compute
