// Which write() calls the kernel may still be sending the rest of.
//
// A write() with more than one request would be torn by a crash, if an MTR were taken in between:
// those of a database's pages, too. What Linux does without the writeback cache (fuse_perform_write
// and fuse_fill_write_pages in fs/fuse/file.c, read from 5.10 to 6.18), with pages of 4 KiB:
//
//   - It copies page after page from the caller's memory, and sends what it has copied as one
//     request: so 8 or 16 KiB at a page's start arrive whole, as long as the copy is not cut short.
//   - Since 5.13 it stops behind a page that it wrote only in part and does not have in its cache. So
//     a write() that begins within a page comes as the rest of that page, and then the others.
//   - The copy is cut short by memory that is not mapped at that moment: a page of shared buffers that
//     this process has not touched, for example. If the source begins within a page as well, the
//     request ends anywhere. Kernels up to 6.13 touch the memory first, and so this is rare there.
//   - A request has at most max_write bytes and max_pages pages: 1 MiB here. Larger writes are torn.
//   - With O_DIRECT the caller's pages are pinned first: one request for each MiB.
//
// So a request may have a rest if it ends within a page, or is only the end of one page; and that rest
// may be cut again. The rest comes from the same thread, and continues where the request ended. No MTR
// is taken until the write() has returned. One of these shows that it has:
//
//   - The kernel's count of the thread's write calls has grown (write_calls.h).
//   - The thread asks for something else.
//   - Its rest arrives, and cannot have a rest itself.
//
// Where none of them comes, the write() is taken for whole after a while. Requests that end with a page
// and hold a whole one have no rest: nobody waits for the usual writes of databases.
#pragma once

#include <sys/types.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "compute/files/core/types.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

// One request of a write().
struct WritePart {
  pid_t thread = 0;
  Ino file;
  uint64_t offset = 0;
  uint64_t size = 0;
  // The thread's write calls that had returned before this one; nothing: the kernel does not tell.
  std::optional<uint64_t> calls = std::nullopt;
  bool is_whole = false;  // O_DIRECT, or a page of a memory map

  bool MayHaveRest() const {
    constexpr uint64_t kPage = 4096;  // of the kernel's cache
    return !is_whole && ((offset + size) % kPage != 0 || size < kPage);
  }
};

// Not thread-safe.
class WriteParts {
 public:
  static constexpr Duration kSilence = Duration::Millis(50);  // without a count of calls
  // With a count, which writes by io_uring do not raise.
  static constexpr Duration kLongestCall = Duration::Seconds(2);

  void Wrote(const WritePart& part, Instant now) {
    Instant until = now + (part.calls.has_value() ? kLongestCall : kSilence);
    // A thread that appends without end looks like one write(), and must not hold syncs back for ever.
    if (Continues(part, now) && open_[part.thread].until != Instant::Never()) {
      until = open_[part.thread].until;
    }
    open_.erase(part.thread);
    if (!part.MayHaveRest()) return;
    open_[part.thread] = {part.file, part.offset + part.size, part.calls, until};
  }
  // The part may be the rest of what its thread began.
  bool Continues(const WritePart& part, Instant now) const {
    const auto known = open_.find(part.thread);
    if (known == open_.end()) return false;
    const Open& open = known->second;
    const bool is_later_call = part.calls && open.calls && *part.calls != *open.calls;
    return open.file == part.file && open.end == part.offset && !is_later_call && now < open.until;
  }
  // The thread's rest has arrived and waits for pages: its write() has not returned, however long
  // that takes. REQUIRES: Continues.
  void Waits(pid_t thread) { open_.at(thread).until = Instant::Never(); }
  // Its write() has returned.
  void Heard(pid_t thread) { open_.erase(thread); }

  // Thread -> the count of calls, for each open write() that has a count.
  std::map<pid_t, uint64_t> Counted() const {
    std::map<pid_t, uint64_t> counted;
    for (const auto& [thread, open] : open_) {
      if (open.calls.has_value()) counted[thread] = *open.calls;
    }
    return counted;
  }
  // The call with this count has returned. The thread may have begun another one since.
  void Returned(pid_t thread, uint64_t calls) {
    const auto known = open_.find(thread);
    if (known != open_.end() && known->second.calls == calls) open_.erase(known);
  }

  // Every write() has arrived, as far as anybody can know.
  bool AllWhole(Instant now) {
    std::erase_if(open_, [now](const auto& open) { return open.second.until <= now; });
    return open_.empty();
  }
  bool empty() const { return open_.empty(); }
  // When to look again.
  Instant deadline(Instant now) const {
    constexpr Duration kCountAgain = Duration::Millis(1);
    Instant first = Instant::Never();
    for (const auto& [thread, open] : open_) {
      if (open.until == Instant::Never()) continue;
      first = std::min(first, open.calls.has_value() ? now + kCountAgain : open.until);
    }
    return first;
  }

 private:
  struct Open {
    Ino file;
    uint64_t end = 0;
    std::optional<uint64_t> calls;
    Instant until;
  };
  std::map<pid_t, Open> open_;
};

}  // namespace hexad::compute::files
