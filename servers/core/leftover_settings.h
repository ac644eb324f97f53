// Decides which of the server settings under a name belong to no volume, and may be deleted.
#pragma once

#include <optional>

#include "compute/core/volume_policy.h"

namespace hexad::servers {

struct StoredSettings {
  compute::VolumeId owner = {};  // 0: a release without ids wrote them, or they are damaged
  bool await_volume = false;     // an unfinished clone or reset may need them
};

// REQUIRES: `volume` was read last. Settings that were stored after their volume was created then never
// seem to lack it.
struct NameContents {
  std::optional<StoredSettings> server = {};
  std::optional<StoredSettings> scripts = {};
  std::optional<compute::VolumePolicy> volume = {};
};

struct LeftoverSettings {
  bool server = false;
  bool scripts = false;
  // Of the settings that stay for a volume or for a server that awaits one. 0 if they name none.
  compute::VolumeId owner = {};

  bool operator==(const LeftoverSettings&) const = default;
};

LeftoverSettings FindLeftoverSettings(const NameContents& name);

}  // namespace hexad::servers
