#include "servers/lease_return.h"

#include <optional>

#include "compute/engine.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::servers {

absl::Status LeaseReturn::Send(const control::Connections& nodes, const std::string& volume,
                               ServerProcess& run) {
  absl::Status result;
  const auto await = [&](process::Millis timeout) {
    if (pending_.valid() && pending_.wait_for(timeout) == std::future_status::ready) {
      result.Update(pending_.get());
    }
  };
  await(process::Millis(0));
  const std::optional<EpochId> epoch = run.FinishedEpoch();
  if (pending_.valid() || !epoch) return result;
  pending_ = std::async(std::launch::async, [nodes, volume, epoch = *epoch]() -> absl::Status {
    ASSIGN_OR_RETURN(const auto cluster, nodes.ConnectEngine());
    return cluster->ReturnLease(volume, epoch);
  });
  await(SupervisorCore::kStandbyDelay);
  return result;
}

}  // namespace hexad::servers
