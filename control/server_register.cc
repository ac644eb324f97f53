#include "control/server_register.h"

#include <algorithm>

#include "compute/io/register_client.h"
#include "process/status_macros.h"
#include "proto/node.pb.h"
#include "quorum/sets/membership.h"

namespace hexad::control {
namespace {

constexpr Duration kServerReadTimeout = Duration::Seconds(1);
constexpr Duration kServerWriteTimeout = Duration::Seconds(3);

void EncodeEndpointSpec(const EndpointSpec& spec, v1::ServerValue::Endpoint& wire) {
  wire.set_replicas(spec.replicas);
  wire.set_pool(spec.pool);
  wire.set_pause_after_ms(spec.pause_after_ms);
  wire.set_max_lag_ms(spec.max_lag_ms);
  wire.set_reader_port(spec.reader_port);
  wire.set_server_port(spec.server_port);
  wire.set_pooled_port(spec.pooled_port);
  wire.set_pooled_reader_port(spec.pooled_reader_port);
  wire.set_replica_port(spec.replica_port);
  if (spec.pool_size != EndpointSpec().pool_size) wire.set_pool_size(spec.pool_size);
  wire.set_elastic_replicas(spec.elastic_replicas);
}

EndpointSpec DecodeEndpointSpec(const v1::ServerValue::Endpoint& wire) {
  return {.replicas = wire.replicas(),
          .pool = wire.pool(),
          .pause_after_ms = wire.pause_after_ms(),
          .max_lag_ms = wire.max_lag_ms(),
          .reader_port = wire.reader_port(),
          .server_port = wire.server_port(),
          .pooled_port = wire.pooled_port(),
          .pooled_reader_port = wire.pooled_reader_port(),
          .replica_port = wire.replica_port(),
          .pool_size = wire.pool_size() == 0 ? EndpointSpec().pool_size : wire.pool_size(),
          .elastic_replicas = wire.elastic_replicas()};
}

void EncodeShardSpec(const ShardSpec& spec, v1::ServerValue::Shard& wire) {
  wire.set_group(spec.group);
  wire.set_group_id(spec.group_id);
  wire.set_index(spec.index);
  wire.set_count(spec.count);
  wire.set_bus_port(spec.bus_port);
  for (const uint64_t lsn : spec.backtrack_to) wire.add_backtrack_to(lsn);
  for (const uint64_t lsn : spec.clone_at) wire.add_clone_at(lsn);
  wire.set_restored_at(spec.restored_at);
}

ShardSpec DecodeShardSpec(const v1::ServerValue::Shard& wire) {
  return {.group = wire.group(),
          .group_id = wire.group_id(),
          .index = wire.index(),
          .count = wire.count(),
          .bus_port = wire.bus_port(),
          .backtrack_to = {wire.backtrack_to().begin(), wire.backtrack_to().end()},
          .clone_at = {wire.clone_at().begin(), wire.clone_at().end()},
          .restored_at = wire.restored_at()};
}

}  // namespace

std::string EncodeServerSpec(const ServerSpec& spec) {
  v1::ServerValue wire;
  wire.set_generation(spec.generation);
  wire.set_engine(spec.engine);
  wire.set_port(spec.port);
  for (const std::string& word : spec.options) wire.add_options(word);
  wire.set_stopped(spec.stopped);
  wire.set_use_reserve(spec.use_reserve);
  if (spec.endpoint != EndpointSpec()) EncodeEndpointSpec(spec.endpoint, *wire.mutable_endpoint());
  wire.set_adjusted_in(spec.adjusted_in);
  wire.set_adjusted_from(spec.adjusted_from);
  wire.set_cache_memory(spec.cache.memory);
  wire.set_cache_disk(spec.cache.disk);
  wire.set_cache_directory(spec.cache.directory);
  for (const std::string& host : spec.yielding) wire.add_yielding(host);
  wire.set_origin(spec.origin);
  wire.set_clone_id(spec.clone_id);
  wire.set_mount_port(spec.mount_port);
  for (const std::string& directory : spec.program_dirs) wire.add_program_dirs(directory);
  wire.set_upgrade_version(spec.upgrade.version);
  wire.set_upgrade_lsn(spec.upgrade.lsn);
  wire.set_has_init_sql(spec.has_init_sql);
  if (spec.shard.exists()) EncodeShardSpec(spec.shard, *wire.mutable_shard());
  wire.set_volume_id(spec.volume_id.value());
  wire.set_cloning_from(spec.cloning_from.value());
  return wire.SerializeAsString();
}

absl::StatusOr<ServerSpec> DecodeServerSpec(const std::string& key,
                                            const absl::StatusOr<std::string>& value) {
  if (!value.ok()) return value.status();
  if (value->empty()) return absl::NotFoundError("the register " + key + " is empty");
  v1::ServerValue wire;
  const bool parsed = wire.ParseFromString(*value);
  ServerSpec spec{.generation = wire.generation(),
                  .engine = wire.engine(),
                  .port = wire.port(),
                  .stopped = wire.stopped(),
                  .use_reserve = wire.use_reserve(),
                  .adjusted_in = wire.adjusted_in(),
                  .adjusted_from = wire.adjusted_from(),
                  .cache = {wire.cache_memory(), wire.cache_disk(), wire.cache_directory()},
                  .origin = wire.origin(),
                  .clone_id = wire.clone_id(),
                  .mount_port = wire.mount_port(),
                  .program_dirs = {wire.program_dirs().begin(), wire.program_dirs().end()},
                  .upgrade = {wire.upgrade_version(), wire.upgrade_lsn()},
                  .has_init_sql = wire.has_init_sql(),
                  .shard = DecodeShardSpec(wire.shard()),
                  .volume_id = compute::VolumeId(wire.volume_id()),
                  .cloning_from = compute::VolumeId(wire.cloning_from())};
  if (wire.has_endpoint()) spec.endpoint = DecodeEndpointSpec(wire.endpoint());
  spec.options.assign(wire.options().begin(), wire.options().end());
  spec.yielding.assign(wire.yielding().begin(), wire.yielding().end());
  if (parsed && spec.IsValid()) return spec;
  return absl::DataLossError("the register " + key + " is damaged");
}

absl::StatusOr<std::map<std::string, ServerSpec>> ListServerSpecs(
    std::shared_ptr<compute::NodeCalls> nodes, Duration timeout) {
  const std::string prefix = "server/";
  ASSIGN_OR_RETURN(const auto values,
                   compute::RegisterClient(std::move(nodes)).ReadAll(prefix, timeout));
  std::map<std::string, ServerSpec> specs;
  for (const auto& [key, value] : values) {
    const auto spec = DecodeServerSpec(key, value);
    if (spec.ok()) specs[key.substr(prefix.size())] = *spec;
  }
  return specs;
}

bool EndpointSpec::IsValid() const {
  constexpr int64_t kYearMs = int64_t{366} * 24 * 3'600'000;
  const auto is_port = [](int port, bool needed) {
    return port >= (needed ? 1 : 0) && port <= UINT16_MAX;
  };
  return replicas >= 0 && replicas <= kMaxReplicas && pause_after_ms >= 0 &&
         pause_after_ms <= kYearMs && max_lag_ms > 0 && max_lag_ms <= kYearMs &&
         is_port(server_port, exists()) && is_port(reader_port, replicas > 0) &&
         is_port(pooled_port, pool) && is_port(pooled_reader_port, pool && replicas > 0) &&
         is_port(replica_port, false) && pool_size > 0 && pool_size <= kMaxPoolSize &&
         elastic_replicas >= 0 && elastic_replicas <= replicas;
}

bool ShardSpec::IsValid() const {
  if (!exists()) return *this == ShardSpec();
  const auto fits = [this](const std::vector<uint64_t>& lsns) {
    return lsns.empty() || std::ssize(lsns) == count;
  };
  return index >= 1 && index <= count && count <= kMaxShards && bus_port >= 0 &&
         bus_port <= UINT16_MAX && quorum::CheckVolumeName(VolumeOf(count)).ok() &&
         fits(backtrack_to) && fits(clone_at);
}

bool ServerSpec::IsValid() const {
  return generation > 0 && generation < UINT64_MAX / 2 && !engine.empty() &&
         port >= (stopped ? 0 : 1) && port <= UINT16_MAX && endpoint.IsValid() && shard.IsValid() &&
         upgrade.version.find_first_not_of("0123456789.") == std::string::npos;
}

std::set<int> ServerSpec::Ports() const {
  std::set<int> ports = {port,
                         mount_port,
                         endpoint.reader_port,
                         endpoint.server_port,
                         endpoint.pooled_port,
                         endpoint.pooled_reader_port,
                         endpoint.replica_port,
                         shard.bus_port};
  ports.erase(0);
  return ports;
}

std::set<int> ServerSpec::PublicPorts() const {
  return {port, direct_port(), endpoint.replicas > 0 ? endpoint.reader_port : port};
}

absl::Status ServerRegister::Connect() {
  if (nodes_ != nullptr) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto nodes, connections_.ConnectNodes());
  nodes_ = std::move(nodes);
  return absl::OkStatus();
}

absl::StatusOr<ServerSpec> ServerRegister::Read() {
  RETURN_IF_ERROR(Connect());
  return DecodeServerSpec(key_, compute::RegisterClient(nodes_).Peek(key_, kServerReadTimeout));
}

absl::StatusOr<ServerSpec> ServerRegister::ReadByBallot() {
  RETURN_IF_ERROR(Connect());
  return DecodeServerSpec(key_, compute::RegisterClient(nodes_).Decide(key_, kServerReadTimeout));
}

absl::StatusOr<ServerSpec> ServerRegister::Write(const ServerSpec& spec) {
  RETURN_IF_ERROR(Connect());
  const auto replace = [&](const std::string& current) {
    const ServerSpec old = DecodeServerSpec(key_, current).value_or(ServerSpec());
    ServerSpec next = spec;
    next.generation = std::max(spec.generation, old.generation);
    if (next.generation == old.generation && next != old) ++next.generation;
    return EncodeServerSpec(next);
  };
  return DecodeServerSpec(
      key_, compute::RegisterClient(nodes_).Change(key_, kServerWriteTimeout, replace));
}

absl::StatusOr<ServerSpec> ServerRegister::Advance(ServerSpec spec) {
  RETURN_IF_ERROR(Connect());
  const uint64_t expected = spec.generation++;
  const auto replace = [&](const std::string& current) -> absl::StatusOr<std::string> {
    const ServerSpec old = DecodeServerSpec(key_, current).value_or(ServerSpec());
    if (old.generation == expected || old == spec) return EncodeServerSpec(spec);
    return absl::AbortedError("another command changed the register " + key_);
  };
  return DecodeServerSpec(
      key_, compute::RegisterClient(nodes_).Change(key_, kServerWriteTimeout, replace));
}

absl::Status ServerRegister::Remove(const std::optional<ServerSpec>& expected) {
  RETURN_IF_ERROR(Connect());
  const auto clear = [&](const std::string& current) -> absl::StatusOr<std::string> {
    if (!expected || DecodeServerSpec(key_, current).value_or(*expected) == *expected) return "";
    return absl::AbortedError("another command changed the register " + key_);
  };
  return compute::RegisterClient(nodes_).Change(key_, kServerWriteTimeout, clear).status();
}

}  // namespace hexad::control
