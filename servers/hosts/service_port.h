// `hexad serve --forward-port`: one more port that leads to the active server from every host, for a
// load balancer such as a Kubernetes Service. It needs no change of the spec. Not thread-safe.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "servers/endpoint/forwarder.h"
#include "servers/hosts/candidate_options.h"
#include "servers/reports/candidate_watch.h"

namespace hexad::servers {

class ServicePort {
 public:
  static absl::StatusOr<std::unique_ptr<ServicePort>> Open(const CandidateOptions& options,
                                                           const control::Connections& nodes);
  ServicePort(const CandidateOptions& options, const control::Connections& nodes,
              std::unique_ptr<endpoint::Forwarder> forwarder);

  // Clients wait while no host serves.
  absl::Status Step(const control::ServerSpec& spec, process::Millis now);

 private:
  const ServerReport self_;
  const int port_;
  CandidateWatch watch_;
  const std::unique_ptr<endpoint::Forwarder> forwarder_;
  endpoint::Endpoint endpoint_{*forwarder_, {}};
  endpoint::Backend backend_;  // the last that got clients
  absl::Status offered_;
  process::Millis retry_at_{};
};

}  // namespace hexad::servers
