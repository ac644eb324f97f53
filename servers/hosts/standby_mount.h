// Starts a candidate's mount, which waits for the volume and then runs the server under a lease.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "servers/hosts/candidate_options.h"
#include "servers/server_process.h"

namespace hexad::servers {

MountFiles MountFilesOf(const CandidateOptions& options);
process::CacheSettings CacheOnHost(const CandidateOptions& options,
                                   const control::ServerSpec& spec);
// The HOST of a listen address: all addresses, unless the candidate advertises a loopback address.
std::string PublicListenHost(const CandidateOptions& options);

// The mount gets SIGTERM when the calling thread exits. REQUIRES: the candidate's last mount has exited.
absl::StatusOr<std::unique_ptr<ServerProcess>> SpawnStandby(const CandidateOptions& options,
                                                            const control::Connections& nodes,
                                                            const control::ServerSpec& spec);
// Whether the mount has acquired the volume and its lease, now or earlier.
bool HasTakenOver(const ServerProcess& run);

// Only its volume and directories.
Serving ServingOnHost(const CandidateOptions& options);
// From the bundle, never from a register.
absl::StatusOr<std::vector<std::string>> ProgramDirsOnHost(const CandidateOptions& options,
                                                           const std::string& engine);

}  // namespace hexad::servers
