// Waits until the candidates on a cluster's hosts have followed a change of a server's register.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/server_register.h"
#include "control/servers/candidates.h"
#include "process/wait.h"

namespace hexad::control {

absl::StatusOr<std::vector<proto::Caller>> ListReporters(const Cluster& cluster);
absl::StatusOr<std::vector<servers::ServerReport>> ListCandidates(const Cluster& cluster,
                                                                  const std::string& volume);

struct StartGoal {
  std::string volume;
  uint64_t generation = 0;
  uint32_t min_epoch = 0;  // a server of an earlier epoch has been fenced
  size_t candidates = 0;   // how many are expected, if that is known
  std::string engine = {};
  EndpointSpec endpoint = {};
  bool is_clone = false;  // its candidates have to be started first
};

// Decides when a start has succeeded or failed. No clock or I/O.
class StartJudge {
 public:
  static constexpr process::Millis kNoCandidateTimeout{5'000};
  static constexpr process::Millis kNoProgressTimeout{20'000};  // several leases
  static constexpr process::Millis kStandbyTimeout{3'000};

  explicit StartJudge(StartGoal goal) : goal_(std::move(goal)) {}

  // True once a server responds, and the others stand by or have had time to; or once it has
  // served and paused. `waited` starts at 0.
  //   FAILED_PRECONDITION  every candidate has failed to start this generation
  //   NOT_FOUND            there is no candidate
  //   UNAVAILABLE          none gets the volume
  absl::StatusOr<bool> Judge(const std::vector<servers::ServerReport>& candidates,
                             process::Millis waited);

 private:
  StartGoal goal_;
  process::Millis had_candidate_{0};
  process::Millis progressed_{0};
  process::Millis lacked_server_{0};
};

// Returns the candidates, the serving one first, if any. Besides StartJudge's errors: ABORTED if another
// command changes the register.
absl::StatusOr<std::vector<servers::ServerReport>> AwaitServing(const Cluster& cluster,
                                                                const StartGoal& goal);
// Until every host's reader address leads to all replicas that have a host. Returns their number.
absl::StatusOr<int> AwaitHostReplicas(const Cluster& cluster, const std::string& volume,
                                      const ServerSpec& spec);
inline constexpr process::Millis kServerStopTimeout{60'000};
// Until every candidate that is heard has released the volume. One that is cut off loses its lease.
absl::Status AwaitNoServer(const Cluster& cluster, const std::string& volume,
                           process::Millis timeout = kServerStopTimeout);
// Likewise after its register was emptied, or until a new volume of that name has a server.
absl::Status AwaitServerRemoved(const Cluster& cluster, const std::string& volume);

}  // namespace hexad::control
