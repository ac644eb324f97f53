// A candidate's endpoint and pool. They exist while the spec has an endpoint and is not stopped.
// Not thread-safe.
#pragma once

#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "servers/endpoint/forwarder.h"
#include "servers/hosts/candidate_options.h"
#include "servers/hosts/host_readers.h"
#include "servers/hosts/host_router.h"
#include "servers/hosts/log_relay.h"
#include "servers/listeners.h"
#include "servers/pool/pools.h"
#include "servers/reports/candidate_watch.h"

namespace hexad::servers {

struct OwnServer {
  bool has_volume = false;
  bool is_ready = false;  // it has served, and is not recovering or exiting
  bool must_stop = false;
  bool is_exiting = false;  // the candidate itself
  std::vector<int> pids = {};
  int port = 0;
  uint32_t epoch = 0;
  ServerReport report = {};         // of the last step
  process::Millis spec_asked_at{};  // RegisterWatch::asked_at
};

class HostEndpoint {
 public:
  HostEndpoint(CandidateOptions options, control::Connections nodes, LogRelay::Sink log);

  // Call it at every step of the candidate's loop.
  void Step(const control::ServerSpec& spec, const OwnServer& own, process::Millis now);
  void NoteFailedStart() { router_.NoteFailedStart(); }
  Listeners& listeners() { return listeners_; }
  // Whether the server has been paused for a while, and no client is connected. If so, new clients
  // wait in listeners() until the next step.
  bool SuspendIfUnused(process::Millis now);

  // As of the last step.
  bool may_run() const { return may_run_; }          // false while the server pauses or is paused
  bool delays_stop() const { return delays_stop_; }  // its clients are still leaving
  const CandidateEndpoint& report() const { return report_; }
  std::optional<CandidateReplica> replica() const { return readers_.report(); }
  // Others could not reach a server on this host.
  const absl::Status& listen_error() const { return listen_error_; }
  absl::Status problem() const;
  const absl::Status& objection() const { return objection_; }  // to the last pause
  std::optional<endpoint::EndpointState> state() const;

 private:
  void Close();
  absl::Status Open(const control::ServerSpec& spec);
  absl::Status Listen(const control::ServerSpec& spec, endpoint::Route route, int port);
  void StopAccepting();
  // Returns whether any replica has clients, which the active host does not see.
  bool StepReaders(const control::ServerSpec& spec, const OwnServer& own,
                   std::vector<ServerReport> hosts);
  // Returns whether our server is idle, and has no objection to a pause.
  bool StepPause(const control::ServerSpec& spec, const OwnServer& own);
  // Returns whether our server still gets new clients.
  bool StepStop(const OwnServer& own, const std::vector<ServerReport>& peers, process::Millis now);
  void CloseLostSessions(const std::vector<ServerReport>& peers, bool has_server,
                         process::Millis now);
  void Route(const std::optional<Upstream>& upstream, const OwnServer& own, process::Millis now);
  void Report(const HostRouter::Decision& decision, bool may_pause);

  const CandidateOptions options_;
  const control::Connections nodes_;
  LogRelay pool_log_;
  Listeners listeners_;
  std::unique_ptr<endpoint::Forwarder> forwarder_;
  std::optional<endpoint::Endpoint> endpoint_;
  HostReaders readers_;
  Pools pools_;
  bool has_pool_ = false;
  std::optional<CandidateWatch> watch_;
  HostRouter router_;

  std::optional<Upstream> upstream_;
  std::string last_peer_;  // that got clients
  process::Millis last_peer_heard_{};
  process::Millis route_retry_at_{};
  std::optional<process::Millis> stop_began_;
  std::optional<process::Millis> drain_began_;
  process::Millis used_at_;
  uint64_t wakes_ = 0;
  bool may_run_ = true;
  bool delays_stop_ = false;
  CandidateEndpoint report_;
  absl::Status listen_error_;
  absl::Status route_error_;
  absl::Status reader_error_;
  std::future<absl::Status> pause_check_;
  uint32_t checked_epoch_ = 0;  // of the server that it asks
  bool has_passed_check_ = false;
  absl::Status objection_;
};

}  // namespace hexad::servers
