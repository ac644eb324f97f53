// What the operator has declared with `hexad dynamodb`, for all volumes and computes of a cluster.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/record.h"

namespace hexad::dynamodb {

inline constexpr char kClusterSettingsRegister[] = "dynamodb-settings";

struct ClusterSettings {
  std::vector<std::string> allowed_hosts = {};    // in lower case, without a port
  std::vector<std::string> allowed_origins = {};  // as a browser sends them
  bool has_encrypted_disks = false;

  static auto Fields(auto& self) {
    return std::tie(self.allowed_hosts, self.allowed_origins, self.has_encrypted_disks);
  }
  static absl::StatusOr<ClusterSettings> Decode(const std::string& value) {
    return value.empty() ? ClusterSettings() : DecodeRecord<ClusterSettings>(value);
  }
};

}  // namespace hexad::dynamodb
