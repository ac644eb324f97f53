// ServerControl for a cluster on hosts. It reaches the candidates only through the storage nodes: it
// changes the server's register, and reads their reports. Every change needs a write quorum.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "launcher/launcher.h"
#include "servers/commands/server_control.h"
#include "servers/hosts/host_ports.h"

namespace hexad::launcher {

class HostControl final : public servers::ServerControl {
 public:
  HostControl(Launcher& launcher, std::string volume)
      : launcher_(launcher), volume_(std::move(volume)) {}

  absl::StatusOr<servers::SavedServer> Read() override;
  absl::StatusOr<servers::ServerPlan> Plan(const servers::ServerRequest& request) override;
  absl::StatusOr<bool> TryOptions(const servers::ServerRequest& request, bool restarts,
                                  servers::ServerPlan& plan) override;
  absl::Status Apply(servers::SavedServer& server, bool is_changed) override;
  absl::StatusOr<servers::ObservedServer> Observe(const servers::SavedServer& server) override;
  // Stops a server that has an endpoint, and leaves any other to be fenced.
  absl::Status Hold(servers::SavedServer& server,
                    absl::FunctionRef<bool(bool is_down)> rewrite) override;
  absl::StatusOr<int> AwaitReplicas(const servers::SavedServer& server) override;
  absl::Status Remove(const servers::SavedServer& leftover) override;

  // For the wait after the last Apply.
  void ExpectCandidates(size_t count) { expected_ = count; }

 private:
  struct PlannedClone {
    control::ServerSpec before;
    servers::ClonePorts ports;
    bool has_given_port = false;
    size_t managers = 0;  // that will start a candidate for it
  };

  absl::Status Advance(control::ServerSpec& spec);
  absl::Status LeaveSharedPorts(PlannedClone clone, control::ServerSpec& spec);
  absl::Status PrepareSuccessor(control::ServerSpec& spec);

  Launcher& launcher_;
  const std::string volume_;
  control::ServerRegister register_{launcher_.cluster(), volume_};
  std::optional<PlannedClone> clone_;  // from Plan to Apply
  size_t expected_ = 0;
  uint32_t min_epoch_ = 0;
};

// The default spec, which is stopped, if the volume has no server.
absl::StatusOr<control::ServerSpec> ReadSpecOrNone(const control::Cluster& cluster,
                                                   const std::string& volume);
// Also if the register is damaged.
absl::StatusOr<control::ServerSpec> ReadSpecToReplace(const control::Cluster& cluster,
                                                      const std::string& volume);

// On any machine. Only a server is restarted after it was fenced.
absl::Status CheckNoUserMount(const control::Cluster& cluster, const std::string& volume);

}  // namespace hexad::launcher
