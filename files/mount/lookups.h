// Which files the kernel knows, and how many times it was told of each: until it has forgotten all
// of them, a file may be open, whether it has a name or not.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "files/core/types.h"

namespace hexad::compute::files {

// Not thread-safe.
class Lookups {
 public:
  void Add(Ino ino, std::string_view name) {
    Known& known = known_[ino];
    ++known.times;
    known.name = name;
  }
  void Rename(Ino ino, std::string_view name) {
    if (const auto known = known_.find(ino); known != known_.end()) known->second.name = name;
  }
  // The last name under which the kernel was told of it; empty if it does not know the file.
  std::string_view NameOf(Ino ino) const {
    const auto known = known_.find(ino);
    return known == known_.end() ? std::string_view() : known->second.name;
  }
  // True: the kernel does not know the file any more.
  bool Forget(Ino ino, uint64_t times) {
    const auto known = known_.find(ino);
    if (known == known_.end()) return false;
    if (known->second.times > times) {
      known->second.times -= times;
      return false;
    }
    known_.erase(known);
    return true;
  }
  bool Has(Ino ino) const { return known_.contains(ino); }
  std::vector<Ino> All() const {
    std::vector<Ino> all;
    all.reserve(known_.size());
    for (const auto& [ino, known] : known_) all.push_back(ino);
    return all;
  }

 private:
  struct Known {
    uint64_t times = 0;
    std::string name;
  };
  std::unordered_map<Ino, Known> known_;
};

}  // namespace hexad::compute::files
