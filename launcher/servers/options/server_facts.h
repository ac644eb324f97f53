// What commands report about a server, at any site. Nothing here starts, wakes or changes it.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

struct ServerFacts {
  control::ServerSpec spec;
  std::string version = {};  // as RecipeVersion
  std::string url = {};      // empty if it has no address
};

// NOT_FOUND if the volume has no server of this engine.
absl::StatusOr<ServerFacts> InspectServer(const Launcher& launcher, const std::string& engine,
                                          const std::string& volume);

// Whether a local server lets its superuser in without a password. Nothing if it does not run, or
// responds otherwise.
std::optional<bool> AdmitsWithoutPassword(const Launcher& launcher, const std::string& volume);

}  // namespace hexad::launcher
