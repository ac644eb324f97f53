#include "servers/hosts/host_readers.h"

#include "servers/replicas/replica_placement.h"
#include "servers/replicas/step_scaler.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

// By then, every endpoint has seen that a replica is retired, and sends it no more clients.
constexpr process::Millis kRetirementNotice{5'000};

}  // namespace

void HostReaders::StepScaling(const control::EndpointSpec& settings, const Hosts& hosts) {
  const ServerReport* active = ActiveCandidateOf(hosts);
  const bool decides = active != nullptr && active->name == options_.advertise;
  scaling_ = decides && scaling_ ? control::ScalingWithin(settings, scaling_)
                                 : ScalingOnHosts(hosts, settings);
  if (!decides || !scaling_) {
    scaler_ = {};
    return;
  }
  ReadLoad load;
  for (const ServerReport& host : hosts) {
    const std::optional<CandidateReplica>& replica = host.replica;
    if (replica && replica->status.streams()) load.replicas[replica->index] = replica->load;
    load.has_readers |=
        (replica && replica->is_used) || (host.endpoint && host.endpoint->wants_replica);
  }
  if (const auto line = StepScaler(scaler_, options_.volume, load, *scaling_)) log_(*line);
}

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
  const bool is_retired =
      scaling_ && target.index > scaling_->wanted && target.index <= scaling_->max;
  const process::Millis now = MonotonicMillis();
  retired_at_ = is_retired ? std::optional(retired_at_.value_or(now)) : std::nullopt;
  const ServerReport* active = ActiveCandidateOf(hosts);
  if (active != nullptr && active->phase == ServerPhase::kServing &&
      active->generation >= target.generation) {
    if (!is_retired) {
      target.index = scaling_ ? PlaceScaledReplica(hosts, options_.advertise, scaling_->wanted)
                              : PlaceReplica(hosts, options_.advertise, settings.replicas);
    }
    target.primary = active->name;
    target.epoch = active->epoch;
  }
  if (replica_ == nullptr) {
    if (target.index == 0) return;
    replica_ = std::make_unique<HostReplica>(options_, forwarder, target, spec, log_);
  }
  replica_->NoteRead(spec, asked_at);
  const bool is_drained =
      retired_at_ && now - *retired_at_ >= kRetirementNotice && !replica_->Report().is_used;
  if (replica_->target() != target || replica_->has_stopped() || is_drained) StopReplica();
}

absl::Status HostReaders::Offer(const control::ServerSpec& spec, const Hosts& hosts,
                                endpoint::Endpoint& endpoint) {
  const bool may_offer = MonotonicMillis() >= retry_at_;  // resolving a name blocks the loop
  if (may_offer) offer_error_ = absl::OkStatus();
  const ServerReport* active = ActiveCandidateOf(hosts);
  endpoint.SetScaledToZero(scaling_ && scaling_->wanted == 0);
  std::set<int> gone = std::exchange(offered_, {});
  for (const ServerReport& host : hosts) {
    const std::optional<CandidateReplica>& replica = host.replica;
    if (!replica || !replica->status.streams() || replica->index > spec.endpoint.replicas ||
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
    endpoint.SetRetired(replica->index, !replica->serves());
  }
  for (const int index : gone) endpoint.Withdraw(index);
  if (may_offer && !offer_error_.ok()) retry_at_ = MonotonicMillis() + process::Millis(1'000);
  return offer_error_;
}

std::optional<CandidateReplica> HostReaders::report() const {
  if (replica_ == nullptr) return std::nullopt;
  CandidateReplica report = replica_->Report();
  if (retired_at_ && report.serves()) report.status.state = control::ReplicaState::kRetiring;
  if (!scaling_) report.load = 0;
  return report;
}

}  // namespace hexad::servers
