// The deadline of a command's lease, in memory that a mount shares with its keeper. A renewal costs
// no system call, and the keeper can read the deadline while the mount hangs.
//
//   [pending] --Extend--> [valid] --any reader finds the deadline passed--> [expired, for good]
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "compute/engine.h"

namespace hexad::compute::files {

// Thread-safe, and shared across fork().
class LeaseDeadline {
 public:
  static absl::StatusOr<std::shared_ptr<LeaseDeadline>> Create();

  // Ignores a deadline that has passed, or is earlier than the current one.
  void Extend(Instant deadline, Instant now = LeaseClockNow());
  // Empty while the lease is pending, and zero once it has expired.
  std::optional<Duration> Remaining(Instant now = LeaseClockNow());
  bool IsValid() { return Remaining().value_or(Duration()) > Duration(); }
  bool HasExpired() { return Remaining() == Duration(); }

 private:
  static constexpr int64_t kPending = 0;
  static constexpr int64_t kExpired = -1;

  static_assert(std::atomic<int64_t>::is_always_lock_free);
  std::atomic<int64_t> nanos_ = kPending;
};

}  // namespace hexad::compute::files
