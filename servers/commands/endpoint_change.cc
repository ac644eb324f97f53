#include "servers/commands/endpoint_change.h"

#include <string>

#include "process/messages/explain.h"
#include "servers/engines/engine.h"

namespace hexad::servers {

EndpointChange ChangeFromDefaults(const control::EndpointSpec& other, EndpointChange change) {
  const auto inherit = [](auto& setting, auto value, auto unset) {
    if (!setting && value != unset) setting = value;
  };
  const control::EndpointSpec defaults;
  if (!change.replicas) change.elastic_replicas = other.elastic_replicas;
  inherit(change.replicas, other.replicas, defaults.replicas);
  inherit(change.pool, other.pool, defaults.pool);
  inherit(change.pause_after_ms, other.pause_after_ms, defaults.pause_after_ms);
  if (change.replicas > 0) inherit(change.max_lag_ms, other.max_lag_ms, defaults.max_lag_ms);
  if (change.pool.value_or(false)) inherit(change.pool_size, other.pool_size, defaults.pool_size);
  return change;
}

absl::Status ApplyEndpointChange(const EndpointChange& change, control::ServerSpec& spec) {
  control::EndpointSpec& endpoint = spec.endpoint;
  endpoint.replicas = change.replicas.value_or(endpoint.replicas);
  if (change.replicas) endpoint.elastic_replicas = change.elastic_replicas;
  endpoint.pool = change.pool.value_or(endpoint.pool);
  endpoint.pause_after_ms = change.pause_after_ms.value_or(endpoint.pause_after_ms);
  endpoint.max_lag_ms = change.max_lag_ms.value_or(endpoint.max_lag_ms);
  endpoint.pool_size = change.pool_size.value_or(endpoint.pool_size);
  if (change.pool_size && !endpoint.pool)
    return process::WrongUsage({"--pool-size needs a pool", "this server has none", "add --pool"});
  if (change.max_lag_ms && endpoint.replicas == 0) {
    return process::WrongUsage(
        {"--max-lag needs replicas", "this server has none", "add --replicas N"});
  }
  return absl::OkStatus();
}

absl::Status CheckEndpointSupported(const std::string& engine, const EndpointChange& change) {
  const bool has_replicas = change.replicas.value_or(0) > 0;
  if ((engine == "mariadb" || engine == "mysql") && (has_replicas || change.max_lag_ms)) {
    return process::WrongUsage(
        {FindEngine(engine)->title + " has no read replicas",
         "its binary log would double the syncs of each commit, and a replica's pages "
         "differ from the primary's, so it could not share the volume",
         "read from a clone: " + process::Command({"clone", "VOLUME", "NAME"})});
  }
  if (engine != "postgres" && (change.pool.value_or(false) || change.pool_size)) {
    return process::WrongUsage(
        {"--pool is for PostgreSQL only", "the pool is PgBouncer", "omit --pool"});
  }
  return absl::OkStatus();
}

void SkipRestartIfPossible(const control::ServerSpec& old, control::ServerSpec& next) {
  control::ServerSpec adjusted = old;
  adjusted.endpoint = next.endpoint;
  if (adjusted != next || old.server_port() != next.server_port() ||
      old.endpoint.pool != next.endpoint.pool) {
    return;
  }
  next.yielding.clear();  // of a switchover whose command died
  next.adjusted_from = old.run_generation();
  next.adjusted_in = old.generation + 1;
}

}  // namespace hexad::servers
