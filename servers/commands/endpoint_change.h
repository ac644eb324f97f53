// How a command changes the settings of a server's endpoint and replicas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "control/server_register.h"

namespace hexad::servers {

// What is not given keeps its saved value.
struct EndpointChange {
  std::optional<int> replicas = {};
  std::optional<bool> pool = {};
  std::optional<int64_t> pause_after_ms = {};
  std::optional<int64_t> max_lag_ms = {};
  std::optional<int> pool_size = {};
  int elastic_replicas = 0;  // counts only with `replicas`
};

// What gives a new server the settings `other`, except for those in `change`.
EndpointChange ChangeFromDefaults(const control::EndpointSpec& other, EndpointChange change);

// Assigns no port.
absl::Status ApplyEndpointChange(const EndpointChange& change, control::ServerSpec& spec);
absl::Status CheckEndpointSupported(const std::string& engine, const EndpointChange& change);

// If `next` changes only what a running server need not know, its commit will not restart that.
// REQUIRES: both have the same generation, and `next` is committed as the one after it.
void SkipRestartIfPossible(const control::ServerSpec& old, control::ServerSpec& next);

}  // namespace hexad::servers
