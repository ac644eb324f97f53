// What `hexad serve` checks before it starts a server (servers/start_check.h).
#pragma once

#include <stop_token>
#include <string>

#include "absl/status/status.h"

namespace hexad::cli {

struct ServedVolume {
  std::string name;
  std::string cluster;  // the directory, or on a host the cluster file
  std::string tls_dir;
};

// Refuses a volume that is not a primary, and first demotes one that a peer has superseded. What cannot
// be reached counts as no objection: the runner keeps comparing terms, and reports such errors.
absl::Status CheckMayServe(const ServedVolume& volume, const std::stop_token& stop);

}  // namespace hexad::cli
