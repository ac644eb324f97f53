// The RecoveryHost of a cluster that runs in one directory of this machine.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "control/recovery/host.h"
#include "launcher/launcher.h"

namespace hexad::compute {
struct ClusterNodes;
}

namespace hexad::launcher {

using ShowProgress = std::function<void(uint64_t segments_rebuilt, uint64_t segments)>;

// Open takes the directory's lock. The caller of the other functions that change something holds it.
class LocalHost final : public control::RecoveryHost {
 public:
  static absl::StatusOr<LocalHost> Create(Launcher& launcher, ShowProgress progress = {});

  control::Deployment Describe() override;
  std::shared_ptr<compute::NodeCalls> Connect(
      ClusterId cluster, const std::vector<quorum::RosterNode>& roster) override;
  absl::StatusOr<std::string> SetDataAside(const NodeId& node) override;
  absl::Status Start(const std::vector<NodeId>& nodes) override;
  absl::Status Store(const control::Plan& plan) override;
  absl::Status Clone(const backtrack::CloneOptions& options) override;
  absl::StatusOr<Lsn> Open(const std::string& volume) override;
  void Say(const std::string& line) override { launcher_->options().say(line); }
  absl::Status Progress(uint64_t segments_rebuilt, uint64_t segments) override;

 private:
  LocalHost() = default;

  Launcher* launcher_ = nullptr;
  ShowProgress progress_;
  std::shared_ptr<const compute::ClusterNodes> nodes_;  // of the latest Connect
  ProcessNames emptied_;                                // by this object
};

}  // namespace hexad::launcher
