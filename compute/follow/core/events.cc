#include "compute/follow/core/events.h"

#include <algorithm>
#include <iterator>

#include "quorum/base/check.h"

namespace hexad::follow {

void Commits::Append(Commits next) {
  INVARIANT(next.after == last);
  last = next.last;
  earliest = std::min(earliest, next.earliest);
  std::ranges::move(next.records, std::back_inserter(records));
  bytes += next.bytes;
}

const char* Describe(JumpCause cause) {
  switch (cause) {
    case JumpCause::kStart:
      return "it is the start";
    case JumpCause::kBacktrack:
      return "the volume was backtracked";
    case JumpCause::kLogGone:
      return "the nodes no longer have the log after the last position";
    case JumpCause::kOtherHistory:
      return "the last position is not in the volume's history";
    case JumpCause::kResync:
      return "the volume is a mirror that has copied an image";
    case JumpCause::kLargeCommit:
      return "a commit is too large to follow";
    case JumpCause::kBacklog:
      return "the consumer is too far behind";
  }
  return "?";
}

}  // namespace hexad::follow
