// `hexad up` on hosts. systemd starts the processes; this forms the nodes and waits for the computes.
#pragma once

#include "absl/status/status.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Forms or admits the empty nodes (form_hosts.h). Nodes that are unreachable or foreign are added to
// the launcher's troubles, also if it fails.
absl::Status FormHosts(Launcher& launcher);

// Creates the computes' default volume, and waits until one of them writes it and the clones.
absl::Status AwaitHostComputes(Launcher& launcher);

}  // namespace hexad::launcher
