// The error with which an automatic volume recovery refuses to fence a writer that is still sending
// heartbeats. Failover depends on telling it from "too few nodes respond", which is also UNAVAILABLE,
// so it carries a status payload.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"

namespace hexad::backtrack {

inline constexpr char kLiveWriterPayload[] = "hexad/live-writer";

inline absl::Status LiveWriterError(absl::string_view message) {
  absl::Status status = absl::UnavailableError(message);
  status.SetPayload(kLiveWriterPayload, absl::Cord());
  return status;
}

inline bool IsLiveWriter(const absl::Status& status) {
  return status.GetPayload(kLiveWriterPayload).has_value();
}

}  // namespace hexad::backtrack
