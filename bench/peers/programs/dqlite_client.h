// The part of dqlite's wire protocol (version 1) that the bench needs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/peers/programs/upserts.h"

namespace hexad::peers {

// Upserts into the table kv of the database main. dqlite runs one writing transaction at a time
// and answers a second with "database is locked". So the clients queue for one connection, in order
// of arrival, and their wait counts as latency.
absl::StatusOr<std::unique_ptr<Store>> ConnectToDqlite(const std::string& leader);

// Adds a running member to the cluster and returns when it votes.
absl::Status AddDqliteVoter(const std::string& leader, uint64_t id, const std::string& address);

}  // namespace hexad::peers
