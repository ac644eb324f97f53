#include "servers/hosts/service_port.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "servers/hosts/standby_mount.h"

namespace hexad::servers {

absl::StatusOr<std::unique_ptr<ServicePort>> ServicePort::Open(const CandidateOptions& options,
                                                               const control::Connections& nodes) {
  ASSIGN_OR_RETURN(auto forwarder, endpoint::Forwarder::Start());
  auto port = std::make_unique<ServicePort>(options, nodes, std::move(forwarder));
  const std::string address = absl::StrCat(PublicListenHost(options), ":", options.forward_port);
  RETURN_IF_ERROR(port->endpoint_.Listen(endpoint::Route::kWriter, address).status());
  return port;
}

ServicePort::ServicePort(const CandidateOptions& options, const control::Connections& nodes,
                         std::unique_ptr<endpoint::Forwarder> forwarder)
    : self_{.name = options.advertise},
      port_(options.forward_port),
      watch_(nodes, options.volume),
      forwarder_(std::move(forwarder)) {}

absl::Status ServicePort::Step(const control::ServerSpec& spec, process::Millis now) {
  using Phase = ServerPhase;
  const bool is_awaited = !spec.stopped && endpoint_.state().waiting > 0;
  watch_.SetInterval(process::Millis(is_awaited ? 100 : 1'000));
  const auto hosts = watch_.latest().value_or(std::vector<ServerReport>());
  const ServerReport* host = ActiveCandidateOf(hosts);
  if (host != nullptr && host->phase != Phase::kServing && host->phase != Phase::kUnresponsive)
    host = nullptr;
  if (spec.endpoint.exists()) host = &self_;                    // which also wakes the server
  if (host == nullptr || spec.stopped || spec.port == port_) {  // the last would be a loop
    endpoint_.Withdraw(endpoint::kWriterIndex);
  } else if (now >= retry_at_) {
    const endpoint::Backend backend{.generation = host->epoch, .address = host->Address(spec.port)};
    // A lost host closes no session.
    if (std::exchange(backend_, backend).address != backend.address)
      endpoint_.Remove(endpoint::kWriterIndex);
    offered_ = endpoint_.Offer(backend);
    if (!offered_.ok()) retry_at_ = now + process::Millis(1'000);  // resolving a name blocks
  }
  return offered_;
}

}  // namespace hexad::servers
