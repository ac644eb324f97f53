// What the work threads answer when they cannot do what was asked.
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "quorum/messages.h"
#include "storage-node/store/segment_store.h"

namespace hexad::storage_node {

inline quorum::Refused Refusal(const quorum::Envelope& from, quorum::RefusalReason reason,
                               std::string message) {
  quorum::Refused refused;
  refused.from = from;
  refused.reason = reason;
  refused.message = std::move(message);
  return refused;
}

inline quorum::Refused Busy(const quorum::Envelope& from) {
  return Refusal(from, quorum::RefusalReason::kOverloaded, "too many reads wait; ask again");
}

// After the store has failed: ask again, or ask another segment.
inline quorum::Refused CannotServe(const quorum::Envelope& from, const absl::Status& failure) {
  using Reason = quorum::RefusalReason;
  return Refusal(from, IsPassing(failure) ? Reason::kOverloaded : Reason::kDamaged,
                 failure.ToString());
}

}  // namespace hexad::storage_node
