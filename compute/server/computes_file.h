// The file given to --computes: one line "ID HOST:PORT" for the writer and for each standby.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::compute {

struct ComputesFile {
  std::map<std::string, std::string> addresses;  // by id
  std::vector<std::string> warnings;             // each names the file
};

// INVALID_ARGUMENT names the file and line.
absl::StatusOr<ComputesFile> ReadComputes(const std::string& path);

}  // namespace hexad::compute
