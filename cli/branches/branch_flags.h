// The options of `hexad clone` for branches (docs/guides/branches.md).
#pragma once

#include <string>

#include "cli/replicas/endpoint_flags.h"
#include "launcher/servers/branches.h"

namespace hexad::cli {

struct BranchFlags {
  std::string git_name;
  bool if_missing = false;
  bool reset = false;
  bool serve = false;
  std::string expire;
  std::string max_size;
  std::string init_sql;  // a path
  EndpointFlags endpoint;
  servers::GuardOverrides overrides;
};

void AddBranchFlags(CLI::App& clone, BranchFlags& flags);
// `name` is empty with --branch. The request has no target yet.
absl::StatusOr<launcher::BranchRequest> ParseBranchFlags(const std::string& parent,
                                                         const std::string& name,
                                                         const BranchFlags& flags);

}  // namespace hexad::cli
