// `hexad join`: installs a bundle on this host, and enables its systemd units.
//
// Each file is replaced atomically, and only if it differs. No unit is restarted: processes reload
// certificates and addresses by themselves. The manifest is written last, so repeating an
// interrupted join completes it.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"

namespace hexad::launcher {

struct JoinRequest {
  std::string bundle;     // its path
  std::string root = {};  // install below this directory, without creating users or calling systemd
  bool force = false;     // accept a bundle of another cluster or host, or an older one
  bool dry_run = false;
};

struct JoinResult {
  std::string host;
  std::string directory;               // /etc/hexad
  std::set<std::string> changed = {};  // paths in it
  std::set<std::string> units = {};    // enabled
  std::set<std::string> disabled = {};
  std::set<std::string> to_restart = {};  // these have new options, which apply at their next start
};

absl::StatusOr<JoinResult> JoinHost(const JoinRequest& request);

}  // namespace hexad::launcher
