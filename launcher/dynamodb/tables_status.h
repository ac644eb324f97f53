// Checks DynamoDB's API for `hexad status`, at each address that clients use.
#pragma once

#include <string>

#include "control/status/picture.h"
#include "launcher/cluster_dir.h"
#include "process/wait.h"

namespace hexad::launcher {

process::Problem DynamodbProblem(const ClusterRecord& record, const std::string& why);

void AddTablesStatus(const ClusterDir& dir, process::Millis timeout,
                     control::ClusterStatus& picture);

}  // namespace hexad::launcher
