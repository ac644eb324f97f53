// The file of access keys: lines of "ID SECRET read|write VOLUME-PATTERN". A key may have several.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "process/line_file.h"

namespace hexad::dynamodb {

// Each includes the ones before.
enum class Permission : uint8_t { kNone, kRead, kWrite };

struct AccessKey {
  std::string secret = {};
  std::vector<std::pair<std::string, Permission>> patterns = {};

  Permission On(const std::string& volume) const;
};

using AccessKeys = std::map<std::string, AccessKey, std::less<>>;  // by id

// An error names the file and line, but quotes nothing, because any word may be a secret.
absl::StatusOr<AccessKeys> ParseAccessKeys(const process::LineFile& file);
absl::StatusOr<AccessKeys> ReadAccessKeys(const std::string& path);

}  // namespace hexad::dynamodb
