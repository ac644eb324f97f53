#include "control/server_register.h"

#include <algorithm>

#include "compute/io/register_client.h"
#include "proto/node.pb.h"

namespace hexad::control {
namespace {

constexpr Duration kServerReadTimeout = Duration::Seconds(1);
constexpr Duration kServerWriteTimeout = Duration::Seconds(3);

std::string EncodeServerSpec(const ServerSpec& spec) {
  v1::ServerValue wire;
  wire.set_generation(spec.generation);
  wire.set_engine(spec.engine);
  wire.set_port(spec.port);
  for (const std::string& word : spec.options) wire.add_options(word);
  wire.set_stopped(spec.stopped);
  wire.set_use_reserve(spec.use_reserve);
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
                  .use_reserve = wire.use_reserve()};
  spec.options.assign(wire.options().begin(), wire.options().end());
  if (parsed && spec.IsValid()) return spec;
  return absl::DataLossError("the register " + key + " is damaged");
}

}  // namespace

absl::StatusOr<std::map<std::string, ServerSpec>> ListServerSpecs(
    std::shared_ptr<compute::NodeCalls> nodes, Duration timeout) {
  const std::string prefix = "server/";
  const auto values = compute::RegisterClient(std::move(nodes)).ReadAll(prefix, timeout);
  if (!values.ok()) return values.status();
  std::map<std::string, ServerSpec> specs;
  for (const auto& [key, value] : *values) {
    const auto spec = DecodeServerSpec(key, value);
    if (spec.ok()) specs[key.substr(prefix.size())] = *spec;
  }
  return specs;
}

bool ServerSpec::IsValid() const {
  return generation > 0 && generation < UINT64_MAX / 2 && !engine.empty() &&
         port >= (stopped ? 0 : 1) && port <= UINT16_MAX;
}

absl::Status ServerRegister::Connect() {
  if (nodes_ != nullptr) return absl::OkStatus();
  auto nodes = connections_.ConnectNodes();
  if (!nodes.ok()) return nodes.status();
  nodes_ = *std::move(nodes);
  return absl::OkStatus();
}

absl::StatusOr<ServerSpec> ServerRegister::Read() {
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  return DecodeServerSpec(key_, compute::RegisterClient(nodes_).Read(key_, kServerReadTimeout));
}

absl::StatusOr<ServerSpec> ServerRegister::ReadByBallot() {
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  const auto keep = [](const std::string& current) { return current; };
  return DecodeServerSpec(key_,
                          compute::RegisterClient(nodes_).Change(key_, kServerReadTimeout, keep));
}

absl::StatusOr<ServerSpec> ServerRegister::Write(const ServerSpec& spec) {
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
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
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  const uint64_t expected = spec.generation++;
  const auto replace = [&](const std::string& current) -> absl::StatusOr<std::string> {
    const ServerSpec old = DecodeServerSpec(key_, current).value_or(ServerSpec());
    if (old.generation == expected || old == spec) return EncodeServerSpec(spec);
    return absl::AbortedError("another command changed the register " + key_);
  };
  return DecodeServerSpec(
      key_, compute::RegisterClient(nodes_).Change(key_, kServerWriteTimeout, replace));
}

absl::Status ServerRegister::Remove() {
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  const auto clear = [](const std::string& /*current*/) { return std::string(); };
  return compute::RegisterClient(nodes_).Change(key_, kServerWriteTimeout, clear).status();
}

}  // namespace hexad::control
