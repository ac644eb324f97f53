// Measures the mean number of queries in progress on one backend, for each second.
#pragma once

#include <cstdint>

#include "quorum/base/instant.h"

namespace hexad::endpoint {

// REQUIRES: `now` never decreases.
class LoadMeter {
 public:
  static constexpr Duration kInterval = Duration::Seconds(1);

  void BeginQuery(Instant now);
  void EndQuery(Instant now);
  // Of the last complete interval, in units of control::kLoadOfOneQuery.
  uint32_t Load(Instant now) const;

 private:
  void Advance(Instant now);

  int64_t queries_ = 0;  // in progress since counted_to_
  Instant counted_to_;
  Duration current_;   // the time of all queries in the interval of counted_to_, until then
  Duration previous_;  // the same for the whole interval before that
};

}  // namespace hexad::endpoint
