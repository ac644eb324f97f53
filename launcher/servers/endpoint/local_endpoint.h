// One volume in the endpoint process: applies its spec, tracks its backends' links, and pauses and
// wakes its server on a worker thread. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <string>

#include "launcher/local_cluster.h"
#include "launcher/server_files.h"
#include "launcher/servers/endpoint/loopback_relays.h"
#include "launcher/servers/endpoint/pausing.h"
#include "process/wait.h"
#include "servers/core/replica_scaler.h"
#include "servers/endpoint/forwarder.h"
#include "servers/endpoint/link.h"
#include "servers/pool/pools.h"

namespace hexad::launcher {

// Appends a line with the time to this process's log. Thread-safe.
void EndpointLog(const std::string& line);

class LocalEndpoint {
 public:
  using LinkId = uint64_t;

  // `notify` asks for a Step soon, from any thread.
  LocalEndpoint(const LocalCluster& local, endpoint::Forwarder& forwarder, std::string volume,
                std::function<void()> notify);

  // `spec` is nothing if the volume has no server any more.
  void Apply(const std::optional<control::ServerSpec>& spec);
  void Offer(LinkId link, const endpoint::BackendOffer& offer);
  void Withdraw(LinkId link, int index);
  void NoteLinkClosed(LinkId link);
  void Step();
  // Whether a backend that withdrew at `since` may stop: its sessions have ended, or time is up.
  bool FinishDrain(int index, process::Millis since);

  bool is_finished() const { return !endpoint_ && !job_.valid(); }
  std::optional<endpoint::EndpointState> state() const;
  endpoint::EndpointReport Report() const;

 private:
  struct Offered {
    LinkId link;
    process::Millis renewed;
  };
  using Job = std::function<absl::StatusOr<PauseOutcome>(const LocalCluster&)>;

  void Open();
  absl::Status Listen(endpoint::Route route, int port);
  void ApplyRelays();
  void StepPools(const endpoint::EndpointState& state);
  void StepScaling(const endpoint::EndpointState& state);
  void PublishScaling();
  void StartJob(Job job);
  void StartPause();
  void StartWake();
  void FinishJob();
  void SetProblem(process::Problem& slot, process::Problem problem) const;

  const LocalCluster& local_;
  endpoint::Forwarder& forwarder_;
  const std::string volume_;
  const std::function<void()> notify_;
  control::ServerSpec spec_;
  std::optional<endpoint::Endpoint> endpoint_;
  servers::Pools pools_;
  LoopbackRelays relays_;
  process::Problem relay_problem_;
  pid_t server_pid_ = 0;  // of the primary's last offer; 0 if it is unknown
  bool has_writer_ = false;
  uint32_t waited_ = 0;  // see EndpointReport
  uint32_t aborted_ = 0;
  process::Problem pool_problem_;
  std::map<int, Offered> offers_;  // by index
  servers::ReplicaScaler scaler_;
  std::optional<control::ReplicaScaling> scaling_;  // nothing: the number of replicas is fixed
  std::optional<control::ReplicaScaling> saved_scaling_;
  uint64_t accepted_readers_ = 0;  // at the last step
  process::Problem scaling_problem_;
  process::Problem listen_problem_;
  process::Problem job_problem_;
  process::Problem objection_;  // to the last pause
  process::Millis retry_at_{};
  bool is_waking_ = false;  // what the job does
  std::future<absl::StatusOr<PauseOutcome>> job_;
  std::future<void> job_thread_;
};

}  // namespace hexad::launcher
