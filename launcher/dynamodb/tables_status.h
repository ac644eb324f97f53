// Checks DynamoDB's API for `hexad status`, at each address that clients use.
#pragma once

#include <string>

#include "control/base/wait.h"
#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

control::Story DynamodbProblem(const ClusterRecord& record, const std::string& why);

void AddTablesStatus(const ClusterDir& dir, control::Millis timeout,
                     control::ClusterPicture& picture);

}  // namespace hexad::launcher
