// The partition keys that consume the most capacity, in this minute and the last.
//
// It is Space-Saving (Metwally et al., 2005), but evicts in batches: when it is full, the lesser half
// goes, and a new key starts from the largest evicted count. It reports only what it has counted.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "compute/dynamodb/tables/consumption.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::dynamodb {

// Not thread-safe.
class HotKeys {
 public:
  // For all volumes together. A key with more than 2 / kCapacity of all units is never evicted.
  static constexpr size_t kCapacity = 32768;

  struct HotKey {
    std::string table;
    std::string index;
    bool is_write = false;
    std::string key;
    uint64_t half_units = 0;
    uint64_t requests = 0;
    Duration period;  // in which they were counted; at least a second
  };

  // Call it before a volume is used. It forgets the keys of any other timeline that had the name.
  void NoteTimeline(const std::string& volume, TimelineId timeline);
  void Count(const std::string& volume, const Consumption& consumed, Instant now);
  // The hottest first. Without a table, of all.
  std::vector<HotKey> Top(const std::string& volume, const std::string& table, size_t limit,
                          Instant now);

 private:
  struct Counter {
    uint64_t floor = 0;  // it may have had so many more before it was added
    uint64_t half_units = 0;
    uint64_t requests = 0;
  };
  using Counters = std::unordered_map<std::string, Counter>;  // by "TABLE INDEX r|w KEY"
  struct Window {
    Instant began = {};
    std::map<std::string, Counters> volumes = {};
    size_t size = 0;
    uint64_t floor = 0;
  };

  void Rotate(Instant now);
  void EvictHalf();

  Window current_;
  Window last_;
  std::map<std::string, TimelineId> timelines_;  // about kCapacity at most
};

}  // namespace hexad::dynamodb
