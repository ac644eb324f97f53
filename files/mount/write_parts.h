// Tracks write() calls of which the kernel may still send further requests. No MTR is taken while one
// is open, so that a crash cannot tear it. docs/guides/files.md states the resulting guarantee.
//
// Without the writeback cache, Linux ends a request early in these cases (fuse_fill_write_pages and
// fuse_get_user_pages in fs/fuse/file.c, 5.10 to 6.18, with 4 KiB pages):
//
//   - Buffered, since 5.13: after a partly written page that is not cached. A write() that starts
//     inside a page then arrives as the remainder of that page, followed by the other pages.
//   - Buffered: inside a page, if copying from the caller's memory faults there. This is rare up to
//     6.13, which touches the memory first.
//   - Buffered: after 256 pages of the file, which is less than 1 MiB from an unaligned offset.
//   - O_DIRECT: after 256 fragments of memory. Each page of each iovec is a fragment.
//
// The rest comes from the same thread and starts where the request ended. A call is closed when
//
//   - a rest arrives that cannot have a rest itself,
//   - the thread sends any other request,
//   - /proc shows that the thread has left the call (caller_threads.h), or
//   - it exceeds a time or size limit.
//
// Buffered writes of whole pages and small O_DIRECT writes, as databases make them, are never open.
#pragma once

#include <sys/types.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "files/core/types.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

// A thread, or all callers outside the mount's PID namespace that use one file. FUSE reports those as
// thread 0, but the inode lock serializes their writes and fsyncs.
using CallerId = int64_t;
inline CallerId CallerOf(pid_t thread, Ino file) {
  return thread != 0 ? CallerId{thread} : static_cast<CallerId>(~file.value());
}

inline constexpr uint32_t kMaxRequestBytes = 1 << 20;

// One request of a write().
struct WritePart {
  enum class Kind : uint8_t { kBuffered, kDirect, kMapped };
  static constexpr uint64_t kKernelPage = 4096;
  static constexpr uint64_t kSmallestDirectSplit = uint64_t{256} * 512;

  pid_t thread = 0;
  Ino file;
  uint64_t offset = 0;
  uint64_t size = 0;
  // The thread's write calls that had returned before this one; nothing: the kernel does not tell.
  std::optional<uint64_t> calls = std::nullopt;
  Kind kind = Kind::kBuffered;

  bool IsAligned(uint32_t page_size) const {
    return offset % page_size == 0 && size % page_size == 0;
  }
  // Write-back of a memory map belongs to no call.
  CallerId caller() const { return kind == Kind::kMapped ? 0 : CallerOf(thread, file); }
  uint64_t end() const { return offset + size; }

  // It ends where the kernel routinely splits a write().
  bool LikelyHasRest() const {
    if (kind == Kind::kMapped || size >= kMaxRequestBytes) return false;
    const bool is_full = size > kMaxRequestBytes - kKernelPage;
    if (kind == Kind::kDirect) return is_full;
    return end() % kKernelPage == 0 && (is_full || size < kKernelPage);
  }
  bool MayHaveRest() const {
    if (kind == Kind::kMapped || size >= kMaxRequestBytes) return false;
    if (kind == Kind::kDirect) return size >= kSmallestDirectSplit;
    return end() % kKernelPage != 0 || LikelyHasRest();
  }
};

// Evidence for calls that the kernel does not count, such as splice().
struct ThreadActivity {
  bool left_call = false;                             // it sleeps somewhere else
  std::optional<uint64_t> user_ticks = std::nullopt;  // CPU time in user mode, in units of 10 ms
};

// Not thread-safe.
class WriteParts {
 public:
  static constexpr Duration kSilence = Duration::Millis(50);  // without a count of calls
  static constexpr Duration kLongestCall = Duration::Seconds(2);

  // An open call, as of its latest request.
  struct Call {
    WritePart last;
    Instant arrived;
    uint64_t serial = 0;
  };

  void Wrote(const WritePart& part, Instant now) {
    const bool is_likely = part.LikelyHasRest();
    const bool is_patient =
        part.calls.has_value() && (is_likely || part.kind == WritePart::Kind::kBuffered);
    const Instant timeout = now + (is_patient ? kLongestCall : kSilence);
    Open next{{part, now, ++serial_}, part.size, timeout, timeout};
    // Uncounted appends look like one endless call, which must neither block syncs nor outgrow an MTR.
    // Close it where a real call has probably ended.
    if (Continues(part, now)) {
      const Open& before = open_.at(part.caller());
      next.bytes += before.bytes;
      if (before.until != Instant::Never()) next.first_timeout = before.first_timeout;
      if (!is_likely) next.until = next.first_timeout;
    }
    open_.erase(part.caller());
    const uint64_t max_bytes = uint64_t{kMaxRequestBytes} * (is_likely ? 4 : 1);
    if (part.MayHaveRest() && next.bytes < max_bytes) open_.emplace(part.caller(), next);
  }
  // The part may be the rest of an open call.
  bool Continues(const WritePart& part, Instant now) const {
    const auto known = open_.find(part.caller());
    if (known == open_.end()) return false;
    const WritePart& last = known->second.call.last;
    const bool is_later_call = part.calls && last.calls && *part.calls != *last.calls;
    return last.file == part.file && last.end() == part.offset && !is_later_call &&
           now < known->second.until;
  }
  // The rest has arrived and waits for pages, however long that takes. REQUIRES: Continues.
  void Waits(CallerId caller) { open_.at(caller).until = Instant::Never(); }
  // Its write() has returned.
  void Heard(CallerId caller) { open_.erase(caller); }

  // The open calls whose threads can be inspected.
  std::vector<Call> Counted() const {
    std::vector<Call> counted;
    for (const auto& [caller, open] : open_) {
      if (open.call.last.calls && open.until != Instant::Never()) counted.push_back(open.call);
    }
    return counted;
  }
  // Ignored if the thread has sent another request since Counted.
  void Observed(const Call& call, const ThreadActivity& activity) {
    constexpr uint64_t kConclusiveTicks = 3;  // the kernel only estimates the share of user mode
    const auto known = open_.find(call.last.caller());
    if (known == open_.end()) return;
    Open& open = known->second;
    if (open.call.serial != call.serial || open.until == Instant::Never()) return;
    if (!open.user_ticks.has_value()) open.user_ticks = activity.user_ticks;
    const bool ran_user_code =
        activity.user_ticks && *activity.user_ticks >= *open.user_ticks + kConclusiveTicks;
    if (activity.left_call || ran_user_code) open_.erase(known);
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
    for (const auto& [caller, open] : open_) {
      if (open.until == Instant::Never()) continue;
      first = std::min(first, open.call.last.calls.has_value() ? now + kCountAgain : open.until);
    }
    return first;
  }

 private:
  struct Open {
    Call call;
    uint64_t bytes = 0;  // of all its requests
    Instant first_timeout;
    Instant until;
    std::optional<uint64_t> user_ticks = std::nullopt;  // when first observed
  };
  std::map<CallerId, Open> open_;
  uint64_t serial_ = 0;
};

}  // namespace hexad::compute::files
