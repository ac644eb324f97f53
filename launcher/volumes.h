// Volumes of a cluster by name, through the engine's own library (compute/engine.h): the command
// line creates and finds them as any other client does.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/server_register.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// A connection to the storage nodes of this folder's cluster; `as` a process of it, whose links may
// suffer (faults.h), or as nobody. UNAVAILABLE if none of them runs: whoever answers at their ports
// then belongs to another folder.
absl::StatusOr<std::unique_ptr<compute::Cluster>> ConnectToNodes(const ClusterDir& dir,
                                                                 const std::string& as = "");

// Where SQL's clients find the cluster. UNAVAILABLE if its compute does not run, for the same reason.
absl::StatusOr<std::string> SqlAddressOf(const ClusterDir& dir);

compute::CreateOptions WithDefaultQuorum(const ClusterRecord& record,
                                         compute::CreateOptions options);

// Creates the volume, with the cluster's default quorum, unless it exists.
absl::Status EnsureVolume(const Launcher& launcher, compute::Cluster& cluster,
                          const std::string& name, const compute::CreateOptions& options = {});

// Likewise with a server's page size, and then calls BindServer. It refuses settings that need a
// higher level than the cluster's.
absl::Status EnsureServerVolume(const Launcher& launcher, compute::Cluster& cluster,
                                const std::string& name, control::ServerSpec& before,
                                control::ServerSpec& after);

// NOT_FOUND, with the command that lists the volumes.
absl::Status UnknownVolume(const std::string& name);
absl::Status CannotFindVolume(const std::string& name, const absl::Status& cause);

// From the register on hosts, and otherwise from its local copy. NOT_FOUND if the volume has no server.
absl::StatusOr<control::ServerSpec> FindServerSpec(const Launcher& launcher,
                                                   const std::string& volume);

// The first shard of the Redis Cluster of that name, if there is one. Its spec stands for the group.
absl::StatusOr<std::optional<control::ShardSpec>> FindGroup(const Launcher& launcher,
                                                            const std::string& name);
// For a new volume, which commands would otherwise confuse with the group.
absl::Status CheckIsNoGroup(const Launcher& launcher, const std::string& name);

// The writer that this directory knows of, even if it is paused and no node hears it: "its mount",
// "its server", kCompute or kBench, the first that applies. Empty if there is none.
std::string KnownWriterOf(const Launcher& launcher, const std::string& volume);

}  // namespace hexad::launcher
