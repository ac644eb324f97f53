// The flags of `hexad postgres`, `mariadb` and `redis` for endpoints and replicas.
#pragma once

#include <CLI/App.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "servers/commands/endpoint_change.h"

namespace hexad::cli {

struct EndpointFlags {
  std::optional<std::string> replicas;  // N or MIN..MAX
  std::optional<bool> pool;
  std::optional<std::string> pause_after;
  std::optional<std::string> max_lag;
  std::optional<int> pool_size;

  bool any() const { return replicas || pool.has_value() || pause_after || max_lag || pool_size; }
};

// Those that the engine lacks are hidden, so that their refusal can give the reason.
void AddEndpointFlags(CLI::App& verb, const std::string& engine, EndpointFlags& flags);
absl::StatusOr<servers::EndpointChange> ParseEndpointFlags(const EndpointFlags& flags);

nlohmann::ordered_json EndpointSettingsJson(const control::EndpointSpec& spec,
                                            const std::string& host);

}  // namespace hexad::cli
