// What the commands and the runner share of a deletion's guards (servers/core/deletion_guards.h): they
// turn the verdict into a refusal here.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/cluster_dir.h"
#include "servers/checks/volume_readers.h"
#include "servers/core/deletion_guards.h"

namespace hexad::launcher {

// `dir` may be null.
servers::LocalReaders ReadersIn(const ClusterDir* dir);

const char* OverrideFlagOf(servers::Guard guard);  // "--ignore-backup"

struct GuardChecks {
  absl::Status protection;
  absl::Status readers;
  absl::Status backup;
  absl::Status mirror;
};
// The refusal begins with `what`, and names each guard that blocks, and its flag.
absl::Status RefuseIfGuarded(const std::string& what, const GuardChecks& checks,
                             servers::GuardOverrides overrides);

}  // namespace hexad::launcher
