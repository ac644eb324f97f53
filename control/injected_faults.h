// The faults injected into a test cluster, as data. Status reports them, and safety checks count a
// cut link before the nodes notice it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace hexad::control {

struct LinkRule {
  bool cut = false;
  uint64_t delay_us = 0;
  uint64_t jitter_us = 0;    // a further delay, at random up to this
  uint64_t bytes_per_s = 0;  // of all its connections together; 0: unlimited
  friend bool operator==(const LinkRule&, const LinkRule&) = default;
};

// From whom to whom bytes travel.
using Direction = std::pair<std::string, std::string>;

struct LinkRules {
  uint64_t version = 0;  // rises with every change: who applied it can be asked
  std::map<Direction, LinkRule> rules = {};

  LinkRule Of(const std::string& from, const std::string& to) const;
  // Bytes do not travel in at least one direction.
  bool Separate(const std::string& a, const std::string& b) const {
    return Of(a, b).cut || Of(b, a).cut;
  }
  // Forgets a direction that is neither cut nor slow.
  void Set(const Direction& direction, const LinkRule& rule);
};

inline LinkRule LinkRules::Of(const std::string& from, const std::string& to) const {
  const auto found = rules.find({from, to});
  return found == rules.end() ? LinkRule() : found->second;
}

inline void LinkRules::Set(const Direction& direction, const LinkRule& rule) {
  if (rule == LinkRule()) {
    rules.erase(direction);
  } else {
    rules[direction] = rule;
  }
}

struct DiskFault {
  std::string node;
  uint64_t sync_delay_us = 0;
  bool full = false;
  bool failing = false;  // fsync ends with an error
};
struct FaultsInForce {
  LinkRules links;
  std::vector<DiskFault> disks;  // of nodes that have one
  bool none() const { return links.rules.empty() && disks.empty(); }
};

}  // namespace hexad::control
