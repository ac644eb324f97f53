// Where a host keeps a job's keys, credentials and peers. The operator copies them there. A spec's own
// paths are never opened on a host, so whoever can write a register cannot choose a runner's files.
//
//   backup-VOLUME/        key, credentials, config, ca.crt
//   mirror-VOLUME/LABEL/  topology.toml, ca.crt, tls.crt, tls.key
//   replication-VOLUME/LABEL/  dynamodb.keys, ca.crt
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/jobs/job.h"

namespace hexad::launcher {

inline constexpr char kHostJobFiles[] = "/etc/hexad/jobs";

// The spec, with the paths of the files in `directory`.
control::JobSpec WithHostFiles(control::JobSpec spec, const std::string& directory);
// FAILED_PRECONDITION names the first that this machine lacks.
absl::Status CheckHostFiles(const control::JobSpec& spec, const std::string& directory);
// Shell commands, one per line, for the machine that registered the job.
std::vector<std::string> CopyCommands(const control::JobSpec& spec,
                                      const std::vector<std::string>& hosts);

}  // namespace hexad::launcher
