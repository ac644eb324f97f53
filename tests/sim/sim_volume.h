// A simulated compute process' volume as an engine holds it: the calls are those of a real process
// (compute/host/blocking_volume.h), and whoever waits gives way to the world (fiber_port.h).
#pragma once

#include <memory>

#include "compute/host/blocking_volume.h"
#include "tests/sim/cache/sim_cache_file.h"
#include "tests/sim/fiber_port.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

class SimVolume final : public compute::BlockingVolume {
 public:
  // REQUIRES: both live until Close().
  SimVolume(SimCompute& compute, FiberPort& port)
      : BlockingVolume({std::shared_ptr<void>(), &port}),
        compute_(&compute),
        page_size_(compute.page_size()) {}

  // The process has died: every call fails from now on.
  void Close() override { compute_ = nullptr; }
  uint32_t page_size() const override { return page_size_; }

  // No SQL client asks for these here.
  absl::StatusOr<backtrack::CommitsAround> Locate(const backtrack::ForkTarget&) override {
    return absl::UnimplementedError("not simulated");
  }
  absl::StatusOr<compute::Backtracked> Backtrack(const backtrack::ForkTarget&) override {
    return absl::UnimplementedError("not simulated");
  }
  compute::VolumeStatus Status() const override { return {}; }
  compute::VolumeStatistics Statistics() const override { return {}; }

 private:
  bool Visit(Visitor visitor) override {
    if (compute_ == nullptr) return false;
    compute_->Visit(visitor);
    return true;
  }
  bool Look(absl::FunctionRef<void(const compute::PagedVolume&)> looker) const override {
    if (compute_ == nullptr) return false;
    looker(compute_->volume());
    return true;
  }
  CommitTime WallClock() const override {
    return compute_ == nullptr ? CommitTime() : compute_->WallClock();
  }
  bool ReadCacheFile(const compute::DirectRead& read, std::span<char> buffer) override {
    return compute_ != nullptr && compute_->cache_file()->ReadNow(read, page_size_, buffer);
  }

  SimCompute* compute_;
  const uint32_t page_size_;
};

}  // namespace hexad::sim
