#include "replication/core/log_bundler.h"

#include <utility>

#include "quorum/base/check.h"

namespace hexad::backup {

std::optional<Bundle> LogBundler::Add(const Commits& commits) {
  INVARIANT(limits_.min_objects >= 2 && limits_.max_objects >= limits_.min_objects);
  std::optional<Bundle> due = objects_ > 0 && !Fits(commits) ? Close() : std::nullopt;
  if (objects_ > 0) {
    for (const BytesRef& run : commits.records) open_.bytes.append(run.view());
    open_.name.last = commits.last.read_to;
    open_.name.to = commits.last.time;
  } else if (commits.bytes <= limits_.max_bytes / limits_.min_objects) {
    open_ = {NameOf(commits), EncodeLog(commits)};
  } else {
    return due;
  }
  last_ = commits.last;
  return ++objects_ == limits_.max_objects ? Close() : std::move(due);
}

bool LogBundler::Fits(const Commits& commits) const {
  // As unsigned numbers, because a writer's clock may say anything.
  const uint64_t span_us = static_cast<uint64_t>(commits.last.time.value()) -
                           static_cast<uint64_t>(open_.name.from.value());
  return commits.after == last_ && commits.earliest >= last_.time &&
         open_.bytes.size() + commits.bytes <= limits_.max_bytes &&
         std::cmp_less_equal(span_us, limits_.max_span.micros());
}

std::optional<Bundle> LogBundler::Close() {
  Bundle closed = std::exchange(open_, {});
  if (std::exchange(objects_, 0) < limits_.min_objects) return std::nullopt;
  INVARIANT(closed.name.is_possible());
  return closed;
}

}  // namespace hexad::backup
