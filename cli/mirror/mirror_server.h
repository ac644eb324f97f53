// The database server of a mirrored volume, in both clusters.
#pragma once

#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/mirror/commands.h"
#include "cli/mirror/region.h"
#include "control/server_register.h"
#include "launcher/launcher.h"

namespace hexad::cli {

// Gives the local volume a stopped server with the primary's engine and options, so that a promotion
// needs nothing from the primary. It keeps its own port.
absl::Status CopyServerSettings(launcher::Launcher& launcher, const Region& primary,
                                const std::string& volume);

struct StartedServer {
  std::string engine;
  std::string title;  // "PostgreSQL"
  std::string address;
  std::string connect;  // a command to paste
};
// Nothing if the volume has no server, or with --no-server. Errors say that `label` is the primary.
absl::StatusOr<std::optional<StartedServer>> StartPrimaryServer(launcher::Launcher& launcher,
                                                                const MirrorArguments& arguments,
                                                                const std::string& label);
// Adds the field "server" to the session's JSON, or prints how to connect.
void ShowServer(const Session& session, const std::optional<StartedServer>& server);

// After a takeover: says what the new primary lacks, because each cluster has its own.
void ShowWhatIsMissing(const Session& session, const Region& local, const std::string& volume);

// The server in the other cluster. Its supervisors follow its register, wherever they run.
class RemoteServer {
 public:
  RemoteServer(const Region& region, const std::string& volume)
      : region_(region), volume_(volume), register_(region.jobs.cluster(), volume) {}

  // Does not wait. False if the volume has no server.
  absl::StatusOr<bool> RequestStop();
  // Returns once the volume is not mounted. Refuses a mount that is not a server's.
  absl::Status Stop();
  // Undoes RequestStop, if that changed anything. Does not wait. Any thread may call it.
  absl::Status Resume();

 private:
  absl::StatusOr<bool> IsMounted() const;

  const Region& region_;
  const std::string volume_;
  absl::Mutex mutex_;
  control::ServerRegister register_ ABSL_GUARDED_BY(mutex_);
  bool was_running_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::cli
