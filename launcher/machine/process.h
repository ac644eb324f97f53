// The launcher's names for the processes that it starts.
#pragma once

#include "control/processes.h"
#include "process/machine/identity.h"

namespace hexad::launcher {

using process::ArgumentsOf;
using process::Inspect;
using process::OwnExecutable;
using process::ProcessIdentity;
using process::ProcessState;
using process::RunningProcess;
using process::Signal;
using process::SpawnOptions;
using process::SpawnTogether;
using process::StateOf;

inline absl::StatusOr<ProcessIdentity> Spawn(const SpawnOptions& options) {
  return process::SpawnInSession(options);
}

}  // namespace hexad::launcher
