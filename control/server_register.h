// The register "server/VOLUME": which database server should run on a volume (docs/guides/databases.md).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/connections.h"
#include "control/servers/server_spec.h"

namespace hexad::control {

std::string EncodeServerSpec(const ServerSpec& spec);
// Of the register `key`. NOT_FOUND if it is empty; DATA_LOSS.
absl::StatusOr<ServerSpec> DecodeServerSpec(const std::string& key,
                                            const absl::StatusOr<std::string>& value);

// By volume, without damaged ones. It may show a value that is not decided yet.
absl::StatusOr<std::map<std::string, ServerSpec>> ListServerSpecs(
    std::shared_ptr<compute::NodeCalls> nodes, Duration timeout);

// Calls block for a few seconds at most, and return UNAVAILABLE without a quorum. Not thread-safe.
class ServerRegister {
 public:
  ServerRegister(Connections connections, const std::string& volume)
      : connections_(std::move(connections)), key_("server/" + volume) {}

  // NOT_FOUND if the volume has no server; DATA_LOSS if the value is damaged.
  absl::StatusOr<ServerSpec> Read();
  // Read, by a ballot: a response proves that a write quorum is reachable.
  absl::StatusOr<ServerSpec> ReadByBallot();
  // Returns the registered spec. Its generation is above that of any other spec that it replaced.
  absl::StatusOr<ServerSpec> Write(const ServerSpec& spec);
  // Registers `spec` as the generation after `spec.generation`, which is 0 for an empty or damaged
  // register. ABORTED if the register has another generation.
  absl::StatusOr<ServerSpec> Advance(ServerSpec spec);
  // ABORTED if `expected` is given, and the register has another spec.
  absl::Status Remove(const std::optional<ServerSpec>& expected = std::nullopt);

 private:
  absl::Status Connect();

  Connections connections_;
  std::string key_;
  std::shared_ptr<compute::NodeCalls> nodes_;
};

}  // namespace hexad::control
