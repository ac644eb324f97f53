#include "servers/pool/pools.h"

#include <utility>

#include "process/status_macros.h"

namespace hexad::servers {

void Pools::CloseSurplus(const control::ServerSpec& spec) {
  const control::EndpointSpec& settings = spec.endpoint;
  const auto keep_if = [&](std::unique_ptr<Pool>& pool, int port, int upstream_port) {
    if (pool && (!settings.pool || pool->options().port != port ||
                 pool->options().upstream_port != upstream_port)) {
      pool.reset();
    }
  };
  keep_if(writer_, spec.port, settings.pooled_port);
  keep_if(readers_, settings.replicas > 0 ? settings.reader_port : 0, settings.pooled_reader_port);
}

absl::Status Pools::Open(const control::ServerSpec& spec, const PoolOptions& shared) {
  const control::EndpointSpec& settings = spec.endpoint;
  if (!settings.pool) return absl::OkStatus();
  const auto start = [&](std::unique_ptr<Pool>& pool, const char* name, int port, int upstream) {
    if (!pool) {
      PoolOptions options = shared;
      options.port = port;
      options.upstream_port = upstream;
      options.directory += name;
      ASSIGN_OR_RETURN(auto started, Pool::Start(std::move(options)));
      pool = std::move(started);
    }
    pool->Tune(settings.pool_size, settings.pause_after_ms);
    return absl::OkStatus();
  };
  absl::Status status = start(writer_, "/pool", spec.port, settings.pooled_port);
  if (settings.replicas > 0) {
    status.Update(
        start(readers_, "/reader-pool", settings.reader_port, settings.pooled_reader_port));
  }
  return status;
}

void Pools::Step(const endpoint::EndpointState& endpoint, process::Millis now) {
  constexpr process::Millis kRebalanceFor{1'000};
  const bool has_writer = endpoint.writer_generation.has_value();
  if (writer_) writer_->SetDraining(!has_writer);
  // Server connections would otherwise stay with the primary, or with the older replicas.
  if (std::exchange(replicas_, endpoint.replicas) != endpoint.replicas) {
    rebalance_until_ = now + kRebalanceFor;
  }
  const bool may_use_writer = replicas_.empty() || endpoint.writer_sessions > 0;
  if (readers_) {
    readers_->SetDraining(endpoint.draining > 0 || (!has_writer && may_use_writer) ||
                          now < rebalance_until_ || (endpoint.fallbacks > 0 && !replicas_.empty()));
  }
}

PoolState Pools::state() const {
  PoolState both;
  for (const Pool* pool : {writer_.get(), readers_.get()}) {
    if (pool == nullptr) continue;
    const PoolState one = pool->state();
    both.waiting += one.waiting;
    both.is_running = both.is_running || one.is_running;
    both.problem.Update(one.problem);
  }
  return both;
}

}  // namespace hexad::servers
