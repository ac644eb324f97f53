// Carries out the batches and reads of a CacheIndex on a local disk (docs/guides/caches.md). Callers never
// wait for that disk: one thread appends, and a few serve the reads that would block. They start
// when they are first needed, so there is no thread and no file until there are pages to store.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/cache/cache_log.h"
#include "compute/cache/core/cache_reads.h"
#include "compute/cache/entry_codec.h"
#include "process/cond_var.h"

namespace hexad::compute {

// Thread-safe. Held by shared_ptr, also by its threads: one may be stuck on a hung disk for ever.
class CacheFile : public std::enable_shared_from_this<CacheFile> {
 public:
  // Both are called with no lock held.
  struct Listener {
    std::function<void(CacheReport)> reported;  // always on the same thread
    std::function<void(const std::vector<CacheReadResult>&)> read;
  };

  CacheFile(CacheFileOptions options, uint32_t page_size, Listener listener);

  // REQUIRES: the previous batch has been reported.
  void Append(CacheBatch batch);
  // Results that need no wait may arrive before this returns.
  void Read(const std::vector<CacheRead>& reads);
  // False if that needs a wait, or an entry is gone, damaged or above `read_point`.
  bool ReadNow(std::span<const CacheTarget> targets, Lsn read_point, std::span<char> buffer);
  // The writer has waited for its disk for seconds, and so cannot report that.
  bool IsHung() const;
  // Frees the disk space, and ends the threads. Waits for them up to `timeout`.
  void Stop(std::chrono::milliseconds timeout);

 private:
  class BorrowedCodec;

  void StartThread(void (CacheFile::*run)()) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunWriter();
  absl::Status Store(const CacheBatch& batch, uint64_t limit_bytes, CacheReport::Stored& stored);
  void Defer(std::vector<CacheRead> reads);
  void RunReader();
  CacheReadResult ReadEntry(const CacheRead& read, CacheLog::Wait wait, CacheEntryCodec& codec);

  const CacheFileOptions options_;
  const uint32_t page_size_;
  const Listener listener_;
  CacheEntryCodec::Key key_ = {};  // set by the writer before its first report, so before any read
  CacheLog log_;

  mutable absl::Mutex mutex_;
  process::CondVar writer_wanted_;
  process::CondVar reader_wanted_;
  process::CondVar thread_ended_;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  int threads_ ABSL_GUARDED_BY(mutex_) = 0;  // the first is the writer
  std::optional<process::CondVar::Deadline> writer_woke_at_ ABSL_GUARDED_BY(mutex_);
  size_t idle_readers_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<CacheBatch> batch_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::vector<CacheRead>> reads_ ABSL_GUARDED_BY(mutex_);  // bounded by CacheReads
  // At most one for each thread that reads. A codec costs about as much to create as a page to read.
  std::vector<std::unique_ptr<CacheEntryCodec>> idle_codecs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
