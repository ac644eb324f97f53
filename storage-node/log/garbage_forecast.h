// Predicts, during a sweep, how far the GC floor must rise before another sweep frees much of
// what this one keeps. It only schedules sweeps, and never decides what they drop.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "quorum/base/check.h"
#include "quorum/base/types.h"

namespace hexad::storage_node {

class GarbageForecast {
 public:
  // REQUIRES: floor <= coalesced.
  GarbageForecast(Lsn floor, Lsn coalesced)
      : floor_(floor),
        coalesced_(coalesced),
        step_((coalesced.value() - floor.value()) / kSteps + 1) {
    INVARIANT(floor <= coalesced);
  }

  // A version that the sweep keeps, and that is obsolete once the floor reaches `obsolete_at`.
  // If the floor has passed that, a clone keeps the version, and a higher floor will not free it.
  void Add(uint64_t bytes, Lsn obsolete_at) {
    all_.Add({1, bytes});
    if (obsolete_at <= floor_ || obsolete_at > coalesced_) return;
    obsolete_[(obsolete_at.value() - floor_.value() - 1) / step_].Add({1, bytes});
  }

  // A floor that makes more than an eighth of the versions, or of their bytes, obsolete. Max() if
  // none does. It is at most one step too high.
  Lsn FloorWithGarbage() const {
    constexpr uint64_t kShare = 8;
    Amount sum;
    for (size_t i = 0; i < kSteps; ++i) {
      sum.Add(obsolete_[i]);
      if (sum.versions > all_.versions / kShare || sum.bytes > all_.bytes / kShare) {
        return std::min(floor_.Plus((i + 1) * step_), coalesced_);
      }
    }
    return Lsn::Max();
  }

 private:
  static constexpr size_t kSteps = 256;
  struct Amount {
    uint64_t versions = 0;
    uint64_t bytes = 0;

    void Add(const Amount& more) {
      versions += more.versions;
      bytes += more.bytes;
    }
  };

  const Lsn floor_;
  const Lsn coalesced_;
  const uint64_t step_;  // LSNs
  Amount all_;
  std::array<Amount, kSteps> obsolete_ = {};  // when the floor rises by each further step
};

}  // namespace hexad::storage_node
