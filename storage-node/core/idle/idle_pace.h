// Each gossip round visits every segment. An idle node skips most of these visits, to save CPU time.
#pragma once

#include <variant>

#include "quorum/base/instant.h"
#include "storage-node/core/node_messages.h"

namespace hexad::storage_node {

class IdlePace {
 public:
  static constexpr Duration kIdleAfter = Duration::Seconds(2);
  static constexpr Duration kIdleInterval = Duration::Seconds(1);

  void OnInput(const NodeInput& input, Instant now) {
    if (!IsPeriodic(input)) idle_from_ = now + kIdleAfter;
  }

  bool IsDue(Instant now) const { return now < idle_from_ || now >= next_visit_; }
  void OnVisit(Instant now) { next_visit_ = now + kIdleInterval; }

 private:
  static bool IsPeriodic(const NodeInput& input) {
    if (const auto* received = std::get_if<RequestReceived>(&input)) {
      if (std::holds_alternative<quorum::ReadLog>(received->request)) return true;
      const auto* append = std::get_if<quorum::Append>(&received->request);
      return append != nullptr && append->boxcar.empty();
    }
    return std::holds_alternative<Tick>(input) || std::holds_alternative<SummaryAsked>(input) ||
           std::holds_alternative<SummaryAnswered>(input);
  }

  Instant idle_from_;
  Instant next_visit_;
};

}  // namespace hexad::storage_node
