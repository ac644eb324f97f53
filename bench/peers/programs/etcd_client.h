// Puts through etcd's own gRPC service. All clients share one connection, as users of etcd's client
// library do.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "bench/peers/programs/upserts.h"

namespace hexad::peers {

// Returns when the connection stands. Values must be shorter than 128 bytes.
absl::StatusOr<std::unique_ptr<Store>> ConnectToEtcd(const std::string& address);

}  // namespace hexad::peers
