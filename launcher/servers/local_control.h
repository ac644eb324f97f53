// ServerControl for a local cluster. A change holds the cluster's lock, and no wait does. The spec is
// stored in the cluster's directory first, so a server can be stopped without a quorum.
#pragma once

#include <optional>
#include <string>

#include "launcher/launcher.h"
#include "process/machine/file_lock.h"
#include "servers/commands/server_control.h"
#include "servers/engines/probe.h"

namespace hexad::launcher {

// A server that it starts or wakes does not pause while it lives.
class LocalControl final : public servers::ServerControl {
 public:
  LocalControl(Launcher& launcher, std::string volume);

  absl::StatusOr<servers::SavedServer> Read() override;
  absl::StatusOr<servers::ServerPlan> Plan(const servers::ServerRequest& request) override;
  absl::StatusOr<bool> TryOptions(const servers::ServerRequest& request, bool restarts,
                                  servers::ServerPlan& plan) override;
  absl::Status Apply(servers::SavedServer& server, bool is_changed) override;
  absl::StatusOr<servers::ObservedServer> Observe(const servers::SavedServer& server) override;
  absl::Status Hold(servers::SavedServer& server,
                    absl::FunctionRef<bool(bool is_down)> rewrite) override;
  absl::StatusOr<int> AwaitReplicas(const servers::SavedServer& server) override;
  absl::Status Remove(const servers::SavedServer& leftover) override;

  // The volume's mount is still the one from before this command.
  bool KeepsMount() const;

 private:
  void TryAccess(const servers::Engine& engine, const servers::SavedServer& server,
                 servers::ObservedServer& seen);

  Launcher& launcher_;
  const std::string volume_;
  const pid_t earlier_mount_;
  std::optional<DirLock> lock_;   // during a change
  servers::SavedServer read_;     // at the beginning of that
  bool repeats_options_ = false;  // the recipe is told so, but the spec is not stored yet
  process::FileLock awake_;
  std::optional<servers::ServerProbe> probe_;
};

absl::Status CheckNotMountedByUser(const ClusterDir& dir, const std::string& volume);
bool StaysPaused(const ClusterDir& dir, const servers::SavedServer& server);
// Starts whichever of its supervisors and its endpoint does not run. REQUIRES: the cluster's lock.
absl::Status EnsureProcessesUnlessPaused(const Launcher& launcher,
                                         const servers::SavedServer& server);

}  // namespace hexad::launcher
