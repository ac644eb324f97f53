// A volume's server, as commands pass it around.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/servers/server_spec.h"
#include "process/messages/problem.h"

namespace hexad::servers {

struct Engine;

struct SavedServer {
  std::string volume;
  control::ServerSpec spec = {};
  // Of the last command, if its start failed and it restored this spec. Only a local cluster stores it.
  process::Problem error = {};

  std::string address() const {
    return "127.0.0.1:" + std::to_string(spec.port);
  }  // if it is local
};

absl::StatusOr<const Engine*> EngineOf(const SavedServer& server);

}  // namespace hexad::servers
