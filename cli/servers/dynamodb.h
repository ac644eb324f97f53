// hexad dynamodb [VOLUME]: serves DynamoDB's API, and prints the environment for its clients.
#pragma once

#include <CLI/App.hpp>

#include "cli/session.h"

namespace hexad::cli {

void AddDynamodb(CLI::App& app, Session& session);

}  // namespace hexad::cli
