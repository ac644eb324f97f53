// The sweep's own test cluster: six nodes in three zones, in a new temporary folder and on ports of
// its own. It is removed at the end, also when Ctrl-C ends the process by force.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/interrupt.h"
#include "launcher/launcher.h"

namespace hexad::sweep {

class OwnCluster {
 public:
  // Makes the folder under $TMPDIR, or /tmp. Nothing runs yet.
  static absl::StatusOr<std::unique_ptr<OwnCluster>> Make();
  ~OwnCluster();  // removes it unless Remove() was called, as after an exception

  absl::Status Start(launcher::LauncherOptions options);
  // Kills every process of the cluster, gives its ports back and deletes the folder.
  absl::Status Remove();

  launcher::Launcher& launcher() { return *launcher_; }  // REQUIRES: started
  std::string folder() const;
  bool InMemory() const;

 private:
  explicit OwnCluster(std::string root);

  void RemoveOrSayWhyNot() const;

  const std::string root_;
  bool removed_ = false;
  const cli::BeforeForcedEnd removal_;
  std::unique_ptr<launcher::Launcher> launcher_;
};

}  // namespace hexad::sweep
