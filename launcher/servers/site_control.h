// Connects the commands for database servers to a cluster, whether it is local or on hosts.
#pragma once

#include <memory>
#include <string>

#include "launcher/servers/hosts/host_control.h"
#include "launcher/servers/local_control.h"
#include "servers/commands/commands.h"

namespace hexad::launcher {

inline std::unique_ptr<servers::ServerControl> ControlOf(Launcher& launcher,
                                                         const std::string& volume) {
  if (launcher.record().on_hosts()) return std::make_unique<HostControl>(launcher, volume);
  return std::make_unique<LocalControl>(launcher, volume);
}

inline servers::CommandContext ContextOf(const Launcher& launcher, servers::ServerControl& site) {
  return {site, launcher.options().say, launcher.options().interrupted};
}

}  // namespace hexad::launcher
