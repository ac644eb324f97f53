// Decides when a Log stream that gets no response is given up.
//
// An overloaded node throttles its streams. Reconnecting would only send it the same boxcars
// again, so the stream is kept for as long as the node responds to probes on another connection.
#pragma once

#include <algorithm>
#include <optional>

#include "quorum/base/instant.h"

namespace hexad::compute {

// Not thread-safe.
class SilenceWatch {
 public:
  static constexpr Duration kProbeAfter = Duration::Seconds(1);
  static constexpr Duration kNodeTimeout = Duration::Seconds(5);
  // Probes cannot tell an overloaded node from a stream whose own connection is stuck.
  static constexpr Duration kStreamTimeout = Duration::Seconds(60);

  enum class Action { kWait, kProbe, kReconnect };

  void OnSent(Instant now) { waiting_since_ = waiting_since_.value_or(now); }
  void OnReceived() { waiting_since_.reset(); }
  void OnProbeResponse(Instant now) { alive_at_ = now; }
  bool waiting() const { return waiting_since_.has_value(); }

  Action Check(Instant now) const {
    const Instant since = waiting_since_.value_or(now);
    if (now - since > kStreamTimeout || now - std::max(since, alive_at_) > kNodeTimeout) {
      return Action::kReconnect;
    }
    return now - since > kProbeAfter ? Action::kProbe : Action::kWait;
  }

 private:
  std::optional<Instant> waiting_since_;  // the first frame sent since the last one received
  Instant alive_at_;
};

}  // namespace hexad::compute
