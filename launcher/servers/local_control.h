// ServerControl for a local cluster. A change holds the cluster's lock, and no wait does. The spec is
// stored in the cluster's directory first, so a server can be stopped without a quorum.
#pragma once

#include <optional>
#include <string>

#include "launcher/launcher.h"
#include "launcher/servers/file_lock.h"
#include "servers/commands/server_control.h"
#include "servers/engines/probe.h"

namespace hexad::launcher {

// A server that it starts or wakes does not pause while it lives.
class LocalControl final : public ServerControl {
 public:
  LocalControl(Launcher& launcher, std::string volume);

  absl::StatusOr<SavedServer> Read() override;
  absl::StatusOr<ServerPlan> Plan(const ServerRequest& request) override;
  absl::StatusOr<bool> TryOptions(const ServerRequest& request, bool restarts,
                                  ServerPlan& plan) override;
  absl::Status Apply(SavedServer& server, bool is_changed) override;
  absl::StatusOr<ObservedServer> Observe(const SavedServer& server) override;
  absl::Status Hold(SavedServer& server, absl::FunctionRef<bool(bool is_down)> rewrite) override;
  absl::StatusOr<int> AwaitReplicas(const SavedServer& server) override;
  absl::Status Remove(const SavedServer& leftover) override;

  // The volume's mount is still the one from before this command.
  bool KeepsMount() const;

 private:
  void TryAccess(const Engine& engine, const SavedServer& server, ObservedServer& seen);

  Launcher& launcher_;
  const std::string volume_;
  const pid_t earlier_mount_;
  std::optional<DirLock> lock_;   // during a change
  SavedServer read_;              // at the beginning of that
  bool repeats_options_ = false;  // the recipe is told so, but the spec is not stored yet
  FileLock awake_;
  std::optional<ServerProbe> probe_;
};

absl::Status CheckNotMountedByUser(const ClusterDir& dir, const std::string& volume);
bool StaysPaused(const ClusterDir& dir, const SavedServer& server);
// Starts whichever of its supervisors and its endpoint does not run. REQUIRES: the cluster's lock.
absl::Status EnsureProcessesUnlessPaused(const Launcher& launcher, const SavedServer& server);

}  // namespace hexad::launcher
