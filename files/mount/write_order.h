// The kernel sends all requests of an O_DIRECT write at once (fuse_direct_IO). WriteParts needs them in
// order, so this queues a request while the one that it may continue is unanswered.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "files/mount/write_parts.h"

namespace hexad::compute::files {

// Thread-safe.
class WriteOrder {
 public:
  using Resume = std::function<void()>;

  // True if the part may start now. Otherwise `defer()` makes the function that starts it later.
  template <class Defer>
  bool Admit(const WritePart& part, const Defer& defer) {
    if (part.kind != WritePart::Kind::kDirect) return true;
    const absl::MutexLock lock(&mutex_);
    if (part.MayHaveRest()) queued_.try_emplace(Position(part.thread, part.file, part.end()));
    const auto before = queued_.find(Position(part.thread, part.file, part.offset));
    if (before == queued_.end()) return true;
    before->second.push_back(defer());
    return false;
  }

  void Answered(const WritePart& part) {
    if (part.kind != WritePart::Kind::kDirect || !part.MayHaveRest()) return;
    absl::ReleasableMutexLock lock(&mutex_);
    const auto next = queued_.extract(Position(part.thread, part.file, part.end()));
    lock.Release();
    if (next.empty()) return;
    for (const Resume& resume : next.mapped()) resume();
  }

 private:
  using Position = std::tuple<pid_t, Ino, uint64_t>;

  absl::Mutex mutex_;
  std::map<Position, std::vector<Resume>> queued_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute::files
