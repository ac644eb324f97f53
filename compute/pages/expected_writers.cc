#include "compute/pages/expected_writers.h"

namespace hexad::compute {

ExpectedWriters::Ticket ExpectedWriters::Expect() {
  const absl::MutexLock lock(&mutex_);
  ++count_;
  return Ticket(this, Leave{shared_from_this()});
}

size_t ExpectedWriters::Behind(size_t waiting) {
  const absl::MutexLock lock(&mutex_);
  promised_ = waiting == 0 && count_ >= (promised_ ? kEndOfLine : kShortestLine);
  return promised_ ? count_ : waiting;
}

void ExpectedWriters::Left() {
  {
    const absl::MutexLock lock(&mutex_);
    if (--count_ > 0 || !std::exchange(promised_, false)) return;
  }
  if (const std::shared_ptr<Volume> volume = volume_.lock()) volume->LineStands();
}

}  // namespace hexad::compute
