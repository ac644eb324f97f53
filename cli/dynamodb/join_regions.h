// hexad dynamodb replicate TABLE --with DIR: adds regions to a table. It can be repeated after any failure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/session.h"

namespace hexad::cli {

absl::Status JoinRegions(const Session& session, const std::string& volume,
                         const std::string& table, const std::vector<std::string>& directories);

}  // namespace hexad::cli
