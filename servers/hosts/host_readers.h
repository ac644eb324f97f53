// The reader side of a host's endpoint: runs this host's replica if it is due one, and offers the
// replicas of all hosts. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "servers/hosts/host_replica.h"

namespace hexad::servers {

class HostReaders {
 public:
  using Hosts = std::vector<ServerReport>;  // including this one

  HostReaders(CandidateOptions options, LogRelay::Sink log)
      : options_(std::move(options)), log_(std::move(log)) {}

  // `asked_at` is as for HostReplica::NoteRead. `forwarder` outlives this object.
  void StepReplica(const control::ServerSpec& spec, process::Millis asked_at, const Hosts& hosts,
                   endpoint::Forwarder& forwarder);
  void StopReplica();
  absl::Status Offer(const control::ServerSpec& spec, const Hosts& hosts,
                     endpoint::Endpoint& endpoint);
  std::optional<CandidateReplica> report() const;

 private:
  const CandidateOptions options_;
  const LogRelay::Sink log_;
  std::unique_ptr<HostReplica> replica_;
  std::set<int> offered_;
  absl::Status offer_error_;
  process::Millis retry_at_{};
};

}  // namespace hexad::servers
