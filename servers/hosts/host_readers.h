// The reader side of a host's endpoint: runs this host's replica if it is due one, and offers the
// replicas of all hosts. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "servers/core/replica_scaler.h"
#include "servers/hosts/host_replica.h"

namespace hexad::servers {

class HostReaders {
 public:
  using Hosts = std::vector<ServerReport>;  // including this one

  HostReaders(CandidateOptions options, LogRelay::Sink log)
      : options_(std::move(options)), log_(std::move(log)) {}

  // With a range of replicas, the active host decides their number, and the others follow its report.
  void StepScaling(const control::EndpointSpec& settings, const Hosts& hosts);
  // `asked_at` is as for HostReplica::NoteRead. `forwarder` outlives this object.
  void StepReplica(const control::ServerSpec& spec, process::Millis asked_at, const Hosts& hosts,
                   endpoint::Forwarder& forwarder);
  void StopReplica();
  absl::Status Offer(const control::ServerSpec& spec, const Hosts& hosts,
                     endpoint::Endpoint& endpoint);
  std::optional<CandidateReplica> report() const;
  const std::optional<control::ReplicaScaling>& scaling() const { return scaling_; }

 private:
  const CandidateOptions options_;
  const LogRelay::Sink log_;
  std::unique_ptr<HostReplica> replica_;
  ReplicaScaler scaler_;
  std::optional<control::ReplicaScaling> scaling_;  // nothing: their number is fixed
  std::optional<process::Millis> retired_at_;       // while replica_ is retired
  std::set<int> offered_;
  absl::Status offer_error_;
  process::Millis retry_at_{};
};

}  // namespace hexad::servers
