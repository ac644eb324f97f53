// For an engine that builds each MTR on the one before it, without waiting until that is durable.
//
// A writer that follows itself with a higher epoch may cut off commits that had found no write quorum.
// The next MTR of such an engine would then change pages that storage never got.
#pragma once

namespace hexad::compute {

class Gapless {
 public:
  virtual ~Gapless() = default;
  // From now on an epoch that cuts off a commit of this handle fences the handle, before any other
  // commit is ordered. An epoch that keeps all commits does not. A handle that was opened without a
  // write quorum is also fenced if the VDL changes before it can write: what it has read is stale.
  virtual void FenceAtAGap() = 0;
};

}  // namespace hexad::compute
