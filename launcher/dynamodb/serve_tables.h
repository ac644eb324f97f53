// hexad dynamodb: gives a volume tables, and has the cluster serve them.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/dynamodb/access_change.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// For advice: also false if the volume cannot be read.
bool HoldsTables(const Launcher& launcher, const std::string& volume);

// Returns the volume's URL, once a read through it has succeeded. It can be repeated after any failure.
absl::StatusOr<std::string> ServeTables(Launcher& launcher, const std::string& volume,
                                        const AccessChange& change = {});
// Fails unless the volume is served at the address of --listen, if there is one.
absl::Status CheckTablesListener(const Launcher& launcher, const std::string& volume);

}  // namespace hexad::launcher
