#include "servers/hosts/host_router.h"

#include <algorithm>
#include <utility>

namespace hexad::servers {

HostRouter::Decision HostRouter::Step(const Input& input, process::Millis now) {
  using Phase = ServerPhase;
  const control::ServerSpec& spec = input.spec;
  const uint64_t generation = control::ServingGeneration(spec);
  if (std::exchange(generation_, generation) != generation) {
    has_served_ = has_failed_ = false;
    wake_until_ = {};
  }
  if (input.has_waiting_client) wake_until_ = now + kWakeOutlivesClient;
  if (input.own) {
    own_epoch_ = input.own->epoch;
    own_epoch_until_ = now + kOwnEpochKeptFor;
  }
  static const std::vector<ServerReport> kNobody;
  const std::vector<ServerReport>& peers = input.peers ? *input.peers : kNobody;
  // Another host may still send us clients for our epoch. Passing them only to newer ones makes no loop.
  const ServerReport* active =
      ActiveCandidateOf(peers, now < own_epoch_until_ ? own_epoch_ + 1 : 0);
  Decision decision{.upstream = input.own};
  if (!input.own && active != nullptr && active->generation >= generation &&
      (active->phase == Phase::kServing || active->phase == Phase::kUnresponsive)) {
    const int port = active->endpoint ? active->endpoint->port : 0;
    if (port != 0) decision.upstream = Upstream{active->name, port, active->epoch};
  }
  bool peer_wants_server = false;
  for (const ServerReport& peer : peers) {
    if (peer.generation < generation || !peer.endpoint) continue;
    has_served_ = has_served_ || peer.endpoint->has_served;
    peer_wants_server = peer_wants_server || peer.endpoint->wants_server;
  }
  if (decision.upstream) {
    has_served_ = true;
    has_failed_ = false;
    wake_until_ = {};
  }
  const bool is_untried = input.peers.has_value() && !has_served_;
  decision.wants_server = !decision.upstream && (now < wake_until_ || is_untried || has_failed_);
  // The host that has the client may be unable to start the server.
  decision.may_start = spec.endpoint.pause_after_ms == 0 || decision.wants_server ||
                       (peer_wants_server && active == nullptr);
  return decision;
}

}  // namespace hexad::servers
