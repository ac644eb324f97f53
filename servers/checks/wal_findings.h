// Finds what keeps WAL in a PostgreSQL's data directory, or has lost it, from the files alone.
// PostgreSQL writes its slots' files at checkpoints, so their positions are as of the last one.
#pragma once

#include <string>

#include "servers/checks/running_postgres.h"
#include "servers/core/server_report.h"

namespace hexad::servers {

// `who` names the server. Adds at most two findings, and none about the slots of Hexad's replicas.
void CheckReplicationSlots(const std::string& data_directory, const std::string& who,
                           ServerFindings& findings);
// `archiver` is the state of that process, or kOther if the server has none.
void CheckArchiver(const std::string& data_directory, PostgresProcess archiver,
                   const std::string& who, ServerFindings& findings);

}  // namespace hexad::servers
