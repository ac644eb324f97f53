// A volume's age, last use and expiry, for `hexad volume list` and status.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "control/status/picture.h"

namespace hexad::cli {

struct PolicyColumns {
  std::string age;
  std::string last_use;
  std::string expiry;
};
PolicyColumns DescribePolicy(const control::VolumePicture& volume,
                             const control::ClusterStatus& cluster, int64_t now_ms);

nlohmann::ordered_json PolicyJson(const compute::VolumePolicy& policy);

}  // namespace hexad::cli
