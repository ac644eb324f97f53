// How long each node takes to acknowledge a volume's log, from samples of its last ack. One late ack
// says little on a busy machine, so `hexad status` compares these figures. Not thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "compute/engine.h"

namespace hexad::compute {

class AckTimes {
 public:
  static constexpr size_t kFewestSamples = 5;
  static constexpr size_t kMostSamples = 12;
  static constexpr Duration kForgottenAfter = Duration::Seconds(10);

  struct Figures {
    Duration fastest;
    Duration median;
  };

  // To be called a few times a second.
  void Look(const VolumeStatus& volume, Instant now);
  // Nothing if the segment has acknowledged too little in the last seconds.
  std::optional<Figures> Of(PgId pg, const NodeId& node) const;

 private:
  struct Sample {
    Instant at;
    Duration took;
  };
  struct Segment {
    Duration last_ack;
    std::deque<Sample> samples;  // oldest first
  };

  std::map<std::pair<PgId, NodeId>, Segment> segments_;
};

}  // namespace hexad::compute
