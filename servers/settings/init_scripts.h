// The register "init/VOLUME": the SQL that must have run on a branch before a client connects. It is
// outside the volume, so that it also applies after a backtrack.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/server_register.h"

namespace hexad::servers {

inline constexpr size_t kMaxInitSqlBytes = 50'000;

struct InitScripts {
  std::vector<std::string> inherited = {};  // of its ancestors, the oldest first
  std::string own = {};
  compute::VolumeId volume_id = {};  // as in ServerSpec

  std::vector<std::string> All() const;
};

// A usage error unless they are UTF-8, and fit into a register.
absl::Status CheckInitScripts(const InitScripts& scripts);

// Empty unless the spec has any. Then a missing register is an error.
absl::StatusOr<InitScripts> ReadInitScripts(const control::Connections& cluster,
                                            const std::string& volume,
                                            const control::ServerSpec& spec);
// ABORTED if the register has those of another volume of that name.
absl::Status WriteInitScripts(const control::Connections& cluster, const std::string& volume,
                              const InitScripts& scripts);

// Whose scripts the register has. Nothing if it is empty, and 0 if it does not say.
absl::StatusOr<std::optional<compute::VolumeId>> ReadInitScriptsOwner(
    const control::Connections& cluster, const std::string& volume);
// Leaves those of any other owner.
absl::Status RemoveInitScripts(const control::Connections& cluster, const std::string& volume,
                               compute::VolumeId owner);

}  // namespace hexad::servers
