// Which files the kernel knows, and how many times it was told of each: until it has forgotten all
// of them, a file may be open, whether it has a name or not.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "files/core/types.h"

namespace hexad::compute::files {

// Not thread-safe.
class Lookups {
 public:
  void Add(Ino ino) { ++times_[ino]; }
  // True: the kernel does not know the file any more.
  bool Forget(Ino ino, uint64_t times) {
    const auto known = times_.find(ino);
    if (known == times_.end()) return false;
    if (known->second > times) {
      known->second -= times;
      return false;
    }
    times_.erase(known);
    return true;
  }
  bool Has(Ino ino) const { return times_.contains(ino); }
  std::vector<Ino> All() const {
    std::vector<Ino> all;
    all.reserve(times_.size());
    for (const auto& [ino, times] : times_) all.push_back(ino);
    return all;
  }

 private:
  std::unordered_map<Ino, uint64_t> times_;
};

}  // namespace hexad::compute::files
