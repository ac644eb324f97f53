// What the page is told of the cluster as it is now, three times a second.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "cli/console/writer.h"
#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::console {

// What a single look at the cluster does not tell.
struct Course {
  Writer writer = {};
  std::map<std::string, uint64_t> fourth = {};  // boxcars that each node made durable lately
  std::optional<int64_t> rows = {};             // that the probe found
  bool holds_files = false;
  std::string endpoint = {};  // in a test cluster: whose links the writer uses
};

// What is not known is null.
nlohmann::ordered_json StateOf(const control::ClusterStatus& cluster,
                               const launcher::ClusterRecord& record, const std::string& volume,
                               const Course& course);

}  // namespace hexad::console
