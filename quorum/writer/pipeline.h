// When a boxcar may leave although earlier ones still wait for their write quorum (decision 0005).
//
// A round has two parts. The network only delays a boxcar, so several can cross it at once. The rest
// occupies somebody: the nodes' writes, and all waiting for a disk or a CPU. The next boxcar leaves
// that rest after the last one, and so arrives when the nodes are free.
//
//   boxcar 1   |--- network ---|-- rest --|
//   boxcar 2              |--- network ---|-- rest --|
//
// If boxcars follow too closely, they queue, the rest grows, and so does the gap. A fixed gap was
// rejected: one that suits a fast disk multiplies the fsyncs of a slow one.
//
// Clients in a closed loop gain nothing from this: they return together, and share one boxcar.
// Overlap would split them into groups, so it needs commits that arrive at any time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "quorum/base/instant.h"

namespace hexad::quorum {

// The round trip to one node: the shortest recent time until an ack, less that node's write. Pure.
class NetworkTime {
 public:
  static constexpr Duration kWindow = Duration::Millis(500);

  void Add(Duration sample, Instant now);
  // Of this window and the last one with a sample. Nothing before the first.
  std::optional<Duration> shortest() const;

 private:
  Instant window_began_;
  std::optional<Duration> current_;  // the shortest sample since window_began_
  Duration previous_;                // that of the window before; set once current_ is
};

// Pure, and of one lane.
class Pipeline {
 public:
  // Without a write quorum, further commits share a boxcar.
  static constexpr size_t kMaxBoxcars = 8;

  // Overlap hides a closed loop, whose clients then seem to arrive at any time. So it pauses after so
  // many rounds. That is rare enough to stay out of the 99th percentile.
  static constexpr int kRoundsPerPause = 8192;
  static constexpr int kRoundsOfPause = 8;

  // Below `min_network`, boxcars do not overlap.
  explicit Pipeline(Duration min_network) : min_network_(min_network) {}

  void MtrArrived(size_t clients, Instant now);
  // A boxcar got its write quorum. `network`: to the farthest member that this needs, if it is known.
  void RoundEnded(Duration round, std::optional<Duration> network, Instant now);

  bool overlaps() const { return gap_.has_value(); }
  // When the next boxcar may leave behind `in_flight` others. Never(): once they have their quorum,
  // which is early enough while the CommitLine lasts until `line_ends`.
  Instant NextSlot(size_t in_flight, Instant last_sealed_at, Instant line_ends) const;

 private:
  void CloseInterval(Duration round, Instant now);
  bool ArriveAtAnyTime() const;

  Duration min_network_;
  Duration round_;  // the last one
  int rounds_ = 0;  // since the last pause began; at most kRoundsPerPause
  Instant last_quorum_;
  int64_t arrivals_ = 0;  // since last_quorum_, each once per client
  Duration delays_;       // their sum of times since last_quorum_
  // Decaying sums over recent arrivals: the time since a quorum, and the time between the two quorums
  // around it.
  Duration recent_delays_;
  Duration recent_intervals_;
  std::optional<Duration> rest_;  // of recent rounds, smoothed; nothing while the network is short
  std::optional<Duration> gap_;   // nothing unless boxcars may overlap
};

}  // namespace hexad::quorum
