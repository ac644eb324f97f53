#include "files/mount/lease/lease_deadline.h"

#include <sys/mman.h>

#include <cerrno>
#include <new>

namespace hexad::compute::files {

absl::StatusOr<std::shared_ptr<LeaseDeadline>> LeaseDeadline::Create() {
  void* page = mmap(nullptr, sizeof(LeaseDeadline), PROT_READ | PROT_WRITE,
                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) return absl::ErrnoToStatus(errno, "cannot map the lease's deadline");
  const auto unmap = [](LeaseDeadline* deadline) { munmap(deadline, sizeof(LeaseDeadline)); };
  return std::shared_ptr<LeaseDeadline>(new (page) LeaseDeadline, unmap);
}

void LeaseDeadline::Extend(Instant deadline, Instant now) {
  if (deadline <= now) return;
  int64_t current = nanos_;
  while (current != kExpired && current < deadline.nanos()) {
    if (nanos_.compare_exchange_weak(current, deadline.nanos())) return;
  }
}

std::optional<Duration> LeaseDeadline::Remaining(Instant now) {
  int64_t current = nanos_;
  if (current == kPending) return std::nullopt;
  while (current <= now.nanos()) {
    if (nanos_.compare_exchange_weak(current, kExpired)) return Duration();
  }
  return Instant(current) - now;
}

}  // namespace hexad::compute::files
