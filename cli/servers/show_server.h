// hexad ENGINE --show: a server's saved options and its version.
#pragma once

#include <string>

#include "cli/session.h"

namespace hexad::cli {

absl::Status ShowServer(const Session& session, const launcher::Launcher& launcher,
                        const std::string& engine, const std::string& volume);

}  // namespace hexad::cli
