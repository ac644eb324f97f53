// How supervisors and commands talk to a local cluster's endpoint process: JSON messages on the Unix
// socket pids/endpoint.sock (docs/reference/formats.md). Each request gets an EndpointReport as its response.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/messages/problem.h"
#include "process/unique_fd.h"

namespace hexad::endpoint {

struct BackendOffer {
  int index = 0;               // of a replica, from 1; 0 is the primary
  uint64_t generation = 0;     // the ServerSpec::run_generation() that it was started with
  int port = 0;                // on 127.0.0.1
  std::vector<int> pids = {};  // it gets no client once one of these is dying
  bool is_retired = false;     // the replica wants no new clients, and keeps its sessions

  bool operator==(const BackendOffer&) const = default;
};

struct EndpointRequest {
  // kDrain is a withdrawal before a planned stop; with a pool, its response waits for open
  // transactions. It and kQuery reread the volume's files first.
  enum class Kind : int64_t { kQuery, kOffer, kWithdraw, kDrain };  // sent as numbers
  Kind kind = Kind::kQuery;
  std::string volume = {};
  BackendOffer offer = {};
};

struct EndpointReport {
  bool is_known = false;           // false: it does nothing for this volume
  uint64_t generation = 0;         // of the spec that it has applied
  std::string activity = {};       // running, pausing, paused or waking
  uint64_t writer_generation = 0;  // 0: no primary is offered
  std::vector<int> replicas = {};  // that get new clients
  uint32_t clients = 0;
  uint32_t waiting = 0;
  uint32_t draining = 0;  // sessions of withdrawn replicas
  uint64_t held = 0;      // clients that had to wait, so far
  // When the primary was last away: the most clients that waited at once, and the sessions that were
  // still open when a pool's drain timed out.
  uint32_t waited = 0;
  uint32_t aborted = 0;
  bool is_pooling = false;  // PgBouncer runs, and may have idle clients
  bool is_listening = false;
  process::Problem problem = {};    // why it cannot listen, wake or pause
  std::string metrics = {};         // HOST:PORT
  process::Problem objection = {};  // why the server stayed awake when it was last idle
  std::vector<int> drained = {};    // retired replicas without a client, which may stop
};

std::string EncodeEndpointRequest(const EndpointRequest& request);
std::optional<EndpointRequest> DecodeEndpointRequest(const std::string& message);
std::string EncodeEndpointReport(const EndpointReport& report);

// For the endpoint process. Returns a non-blocking socket. REQUIRES: no other one runs.
absl::StatusOr<int> ListenForLinks(const std::string& cluster_folder);
std::string EndpointSocket(const std::string& cluster_folder);
// Never blocks. Nothing if no message is ready; an empty one if the peer has closed.
std::optional<std::string> ReceiveLinkMessage(int socket);
bool SendLinkMessage(int socket, const std::string& message);

// Nothing if the endpoint process does not respond within two seconds.
std::optional<EndpointReport> QueryEndpoint(const std::string& cluster_folder,
                                            const std::string& volume);

// Tells the endpoint whether one backend is ready. No call blocks. Call one of them at every step of
// the supervisor's loop: they send changes at once, and repeat the offer each second.
// A replica is withdrawn when its link is destroyed, or not called for kOfferLifetime. A primary stays
// offered while its processes live.
class BackendLink {
 public:
  static constexpr std::chrono::seconds kOfferLifetime{5};
  static constexpr std::chrono::seconds kDrainTimeout{7};

  BackendLink(std::string cluster_folder, std::string volume);

  void Offer(const BackendOffer& offer);
  void Withdraw();
  // Withdraws before a planned stop. True once the endpoint has confirmed that, does not run, or has
  // been silent for kDrainTimeout.
  bool Drain();

  // As of the last call. Only Offer connects.
  bool is_connected() const { return socket_.is_open(); }

 private:
  void ReadResponses();
  void Send(EndpointRequest::Kind kind);
  void Disconnect();

  const std::string folder_;
  const std::string volume_;
  process::UniqueFd socket_;
  std::optional<BackendOffer> offered_;  // on this socket
  int unanswered_ = 0;
  std::chrono::steady_clock::time_point sent_;  // the last request
};

}  // namespace hexad::endpoint
