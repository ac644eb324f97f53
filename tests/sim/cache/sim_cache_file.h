// A simulated process's cache file: a few pages on a disk that is slow, hangs, fails and loses them.
// The real one turns every damaged entry into a miss, so this one never returns wrong bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>

#include "absl/functional/function_ref.h"
#include "compute/core/paged_volume.h"
#include "quorum/base/prng.h"
#include "tests/sim/scheduler.h"

namespace hexad::sim {

class SimCacheFile {
 public:
  using Visitor =
      absl::FunctionRef<void(compute::PagedVolume&, Instant now, compute::PagedVolume::Effects&)>;
  struct Host {
    std::function<void(Duration, Task)> after;  // drops the task if the volume is gone by then
    std::function<void(Visitor)> visit;
  };

  SimCacheFile(Host host, uint64_t seed);

  const compute::CacheTuning& tuning() const { return tuning_; }
  // After each visit.
  void CarryOut(compute::PagedVolume& volume, const compute::PagedVolume::Effects& effects);
  // As CacheFile::ReadNow.
  bool ReadNow(const compute::DirectRead& read, uint32_t page_size, std::span<char> buffer);

 private:
  Duration DrawLatency();
  compute::CacheReport Store(const compute::CacheBatch& batch);
  compute::CacheReadResult Read(const compute::CacheRead& read, uint32_t page_size);

  const Host host_;
  Prng prng_;
  compute::CacheTuning tuning_;
  uint64_t limit_pages_ = 0;
  uint64_t usual_latency_us_ = 0;
  std::map<uint64_t, compute::CacheEntry> entries_;  // by position
  uint64_t end_ = 0;
};

}  // namespace hexad::sim
