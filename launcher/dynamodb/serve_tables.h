// hexad dynamodb: gives a volume tables, and has the cluster serve them.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Returns the volume's URL, once a read through it has succeeded. It can be repeated after any failure.
absl::StatusOr<std::string> ServeTables(Launcher& launcher, const std::string& volume);

}  // namespace hexad::launcher
