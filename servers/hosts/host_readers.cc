#include "servers/hosts/host_readers.h"

#include "servers/replicas/replica_placement.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {

void HostReaders::StopReplica() {
  if (replica_ == nullptr) return;
  replica_->Stop();
  if (replica_->has_stopped()) replica_.reset();
}

void HostReaders::StepReplica(const control::ServerSpec& spec, process::Millis asked_at,
                              const Hosts& hosts, endpoint::Forwarder& forwarder) {
  const control::EndpointSpec& settings = spec.endpoint;
  const bool is_paused = settings.pause_after_ms > 0 && IsPausedEverywhere(hosts, spec.generation);
  if (settings.replicas == 0 || settings.replica_port == 0 || is_paused) return StopReplica();
  // During a failover it keeps serving, within --max-lag.
  HostReplica::Target target = replica_ == nullptr ? HostReplica::Target() : replica_->target();
  target.generation = control::ServingGeneration(spec);
  target.port = settings.replica_port;
  const ServerReport* active = ActiveCandidateOf(hosts);
  if (active != nullptr && active->phase == ServerPhase::kServing &&
      active->generation >= target.generation) {
    target.index = PlaceReplica(hosts, options_.advertise, settings.replicas);
    target.primary = active->name;
    target.epoch = active->epoch;
  }
  if (replica_ == nullptr) {
    if (target.index == 0) return;
    replica_ = std::make_unique<HostReplica>(options_, forwarder, target, spec, log_);
  }
  replica_->NoteRead(spec, asked_at);
  if (replica_->target() != target || replica_->has_stopped()) StopReplica();
}

absl::Status HostReaders::Offer(const control::ServerSpec& spec, const Hosts& hosts,
                                endpoint::Endpoint& endpoint) {
  const bool may_offer = MonotonicMillis() >= retry_at_;  // resolving a name blocks the loop
  if (may_offer) offer_error_ = absl::OkStatus();
  const ServerReport* active = ActiveCandidateOf(hosts);
  std::set<int> gone = std::exchange(offered_, {});
  for (const ServerReport& host : hosts) {
    const std::optional<CandidateReplica>& replica = host.replica;
    if (!replica || !replica->serves() || replica->index > spec.endpoint.replicas ||
        host.generation < control::ServingGeneration(spec) ||
        !offered_.insert(replica->index).second) {
      continue;
    }
    gone.erase(replica->index);
    if (!may_offer) continue;
    if (active == nullptr) endpoint.RequireGeneration(replica->epoch);
    offer_error_.Update(endpoint.Offer({.index = replica->index,
                                        .generation = replica->epoch,
                                        .address = host.Address(spec.endpoint.replica_port)}));
  }
  for (const int index : gone) endpoint.Withdraw(index);
  if (may_offer && !offer_error_.ok()) retry_at_ = MonotonicMillis() + process::Millis(1'000);
  return offer_error_;
}

std::optional<CandidateReplica> HostReaders::report() const {
  return replica_ == nullptr ? std::nullopt : std::optional(replica_->Report());
}

}  // namespace hexad::servers
