#include "launcher/servers/clones/copied_directory.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/machine/ports.h"
#include "launcher/servers/clones/server_home.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/server_ports.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/secret_store.h"

namespace hexad::launcher {
namespace {

absl::Status MarkServerAsCopy(const std::string& recipe_dir) {
  std::error_code error;
  std::filesystem::create_directory(recipe_dir, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + recipe_dir);
  return process::WriteFileAtomically(recipe_dir + "/copy", absl::StrCat(RandomId(), "\n"));
}

// The cluster's own ports have moved already (taken_ports.h).
bool HasPortOfUser(const ClusterDir& dir, int port) {
  std::vector<int> blocks = ExtraPortBlocks(dir.folder());
  blocks.push_back(dir.record().port_block);
  return port != 0 &&
         std::ranges::none_of(blocks, [port](int block) { return IsInBlock(port, block); });
}

// Returns the names of those that it removed.
std::vector<std::string> RemoveOriginalsOptions(const servers::Engine& engine,
                                                std::vector<std::string>& words) {
  std::vector<std::string> removed;
  const auto is_kept = [&](const std::string& name) {
    if (std::ranges::count(engine.in_a_clone, name, &servers::Setting::name) == 0) return true;
    removed.push_back(name);
    return false;
  };
  const std::vector<std::string> references = servers::TakeReferences(words);
  for (const servers::ServerOption& option : engine.parse(std::exchange(words, {}))) {
    if (is_kept(option.name)) words.insert(words.end(), option.words.begin(), option.words.end());
  }
  for (const std::string& reference : references) {
    if (is_kept(servers::ConcealedOptionName(reference).value_or(""))) words.push_back(reference);
  }
  return removed;
}

}  // namespace

absl::Status LeaveOriginalDirectory(const LocalCluster& local, servers::SavedServer& server,
                                    absl::FunctionRef<absl::Status()> commit) {
  const ClusterDir& dir = local.dir();
  ASSIGN_OR_RETURN(const bool is_copy, IsServerCopied(dir, server.volume));
  if (!is_copy) return WriteServerHome(dir, server.volume);
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  std::vector<std::string> removed = RemoveOriginalsOptions(*engine, server.spec.options);
  if (HasPortOfUser(dir, server.spec.port)) {
    removed.push_back(absl::StrCat("--port ", std::exchange(server.spec.port, 0)));
    RETURN_IF_ERROR(AssignServerPorts(dir, server));
  }
  RETURN_IF_ERROR(commit());
  RETURN_IF_ERROR(MarkServerAsCopy(ServingOf(dir, *engine, server).recipe_dir));
  local.options().say(
      absl::StrCat(dir.shown(), " is a copy, so the server of volume ", server.volume,
                   " starts detached, as a clone does",
                   removed.empty() ? "" : "; to use these options, pass them again: ",
                   absl::StrJoin(removed, ", ")));
  return WriteServerHome(dir, server.volume);
}

}  // namespace hexad::launcher
