// Each call to a storage node names its receiver in gRPC metadata. An address can lead to another
// node, for example when an IP is reused. Without this check, one disk could count twice in a quorum.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"

namespace hexad::proto {

inline constexpr char kReceiverKey[] = "hexad-receiver";

struct Receiver {
  NodeId node;
  ClusterId cluster = {};  // 0: any
  Incarnation disk = {};   // 0: any
};

// The metadata value: "CLUSTER/DISK/NODE", with decimal numbers.
std::string EncodeReceiver(const Receiver& receiver);
absl::StatusOr<Receiver> DecodeReceiver(const std::string& value);  // INVALID_ARGUMENT

// UNAVAILABLE if they differ, because the intended node was not reached. A node that has not joined
// a cluster matches any cluster: its core rejects requests with a more specific reason.
absl::Status CheckReceiver(const Receiver& intended, const Receiver& actual);

}  // namespace hexad::proto
