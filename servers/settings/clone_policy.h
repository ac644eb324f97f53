// Which clones and restores a host may serve. It comes from the host's bundle, and a register only
// selects from it.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/servers/server_spec.h"

namespace hexad::process {
class JsonValue;
}  // namespace hexad::process

namespace hexad::servers {

inline constexpr size_t kMaxServedClones = 100;  // one manager's report lists them all

struct PortRange {
  int first = 7700;
  int last = 7999;

  bool operator==(const PortRange&) const = default;
  bool Contains(int port) const { return first <= port && port <= last; }
  bool IsValid() const { return 1024 <= first && first <= last && last <= UINT16_MAX; }
};

// Of `hexad init --bin`.
struct EnginePrograms {
  std::string engine;
  std::vector<std::string> directories = {};
};

struct ClonePolicy {
  struct Origin {
    std::string volume;
    std::string engine;
  };

  std::vector<Origin> origins = {};  // these have units of their own
  PortRange ports = {};
  std::vector<EnginePrograms> programs = {};  // also for the origins

  bool IsOrigin(const std::string& volume) const;
};

// Field lists (process/json/fields.h).
void PortRangeFields(process::JsonValue json, PortRange& ports);
void EngineProgramsFields(process::JsonValue json, EnginePrograms& programs);
void ClonePolicyFields(process::JsonValue json, ClonePolicy& policy);

// From bundle.json beside the cluster file. That of an older release permits nothing.
absl::StatusOr<ClonePolicy> LoadClonePolicy(const std::string& cluster_file);

absl::Status CheckPermitted(const ClonePolicy& policy, const std::string& volume,
                            const control::ServerSpec& spec);

}  // namespace hexad::servers
