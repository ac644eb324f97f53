// What each subcommand does in the administrator's directory of a cluster on hosts: it works, or it is
// refused with the command to run instead. The same table rewrites the commands that messages suggest.
#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "launcher/cluster_dir.h"

namespace hexad::cli {

// The rows of the table: "status", "node add".
std::vector<std::string> ClassifiedSubcommands();

// What to run instead of `hexad WORDS...`. Nothing if that works. REQUIRES: the cluster is on hosts.
std::optional<std::string> InsteadOnHosts(const launcher::ClusterDir& dir,
                                          const std::vector<std::string>& words);

// Refuses the parsed subcommand if it is local-only, during an unfinished recovery, or if the
// administrator's certificate is unusable.
// OK unless `directory` holds a cluster on hosts.
absl::Status CheckRunsOnHosts(const CLI::App& app, const std::string& directory);

// Makes process::Command use InsteadOnHosts, if `directory` holds a cluster on hosts.
// REQUIRES: no other thread runs yet.
void SuggestHostCommands(const std::string& directory);

}  // namespace hexad::cli
