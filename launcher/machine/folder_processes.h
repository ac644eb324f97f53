// Which processes work on a cluster's folder: told by what they hold open in it, never by what a
// file in it remembers. A copied folder has the pids of the original in its files, and no process.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "launcher/machine/process.h"

namespace hexad::launcher {

// The name that the folder remembers the relay by.
inline constexpr char kRelay[] = "relay";

// The name of a database server's supervisor. No volume or node can have it.
inline constexpr char kSupervisorPrefix[] = "serve:";
std::string SupervisorName(const std::string& volume, const std::string& candidate);

// Its working directory is this folder, or something in it is open there. Both follow a folder that
// is renamed, and neither is true for a copy of it, or for one that was put in its place.
bool WorksIn(pid_t pid, const std::string& folder);

// The storage node's open RocksDB lock file was deleted, as when its directory is removed.
bool HoldsDeletedStore(pid_t pid);

struct FolderProcess {
  std::string name;  // a node's id, "compute", "relay", or what a mount is called (mounts.h)
  ProcessIdentity identity;
};
// The storage nodes, computes, mounts, supervisors and relays that work in the folder, whoever started them.
std::vector<FolderProcess> ProcessesIn(const std::string& folder);

// FAILED_PRECONDITION names who has a node's data folder open. OK: it may be deleted.
absl::Status CheckNobodyUses(const std::string& data_folder);

}  // namespace hexad::launcher
