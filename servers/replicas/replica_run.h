// One life of a replica's server, with its slot, files and processes:
//
//   PostgreSQL   hexad-mount --overlay -> hexad-keeper -> the standby, which streams through a guard
//   Redis        the server alone
//
// The processes die with the thread that calls Step, so nobody adopts or reuses them. Not thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/cache_settings.h"
#include "process/machine/identity.h"
#include "process/messages/explain.h"
#include "servers/replicas/replica_report.h"
#include "servers/replicas/replication.h"

namespace hexad::endpoint {
class Endpoint;
class Forwarder;
}  // namespace hexad::endpoint

namespace hexad::servers {

class MovingBase;

// What stays the same for all runs of a replica. Paths are absolute.
struct ReplicaPlace {
  std::string volume;
  int index = 0;  // from 1
  std::string bin_dir;
  std::string topology_file;
  std::string tls_dir = {};
  std::string secrets_dir = {};  // Serving::secrets_dir
  std::string users_dir = {};    // Serving::users_dir
  std::string state_dir;         // only for this replica; each run has a subdirectory, a or b
  std::string log_file;          // of the server and its mount
  std::function<void(const std::string& line)> log;
  std::function<std::string()> last_log_lines;
};

struct ReplicaPrimary {
  const Engine* engine = nullptr;  // PostgreSQL or Redis
  PrimaryAccess access = {};
  std::vector<std::string> options = {};  // its saved ones, secrets included
  process::CacheSettings cache = {};
  std::vector<std::string> program_dirs = {};
};

ReplicaTime ReplicaClock();

class ReplicaRun {
 public:
  // `beside` is the replica's other run, if any. A run without a primary has failed at once.
  ReplicaRun(const ReplicaPlace& place, const absl::StatusOr<ReplicaPrimary>& primary,
             uint64_t generation, const ReplicaRun* beside);
  ~ReplicaRun();  // ends it
  ReplicaRun(const ReplicaRun&) = delete;
  ReplicaRun& operator=(const ReplicaRun&) = delete;

  // Starts the server, and later measures its lag at this interval.
  void Step(ReplicaTime sample_interval);

  // Stops the server, and deletes its files and its slot. If the slot remains, it returns the means to
  // try again. Only the destructor may follow.
  std::unique_ptr<Replication> End();

  const RunObservation& observation() const { return seen_; }
  // Of kExited. FAILED_PRECONDITION if the user has to change something.
  const absl::Status& failure() const { return failure_; }
  // Why the last sample was incomplete; empty if it was not.
  const std::string& obstacle() const { return obstacle_; }
  // It has its primary's log, but cannot open yet.
  bool waits_for_transaction() const;
  // Sets the port, the process, the lag and the overlay's figures.
  void Describe(ReplicaReport& report) const;

 private:
  absl::Status Start();
  absl::StatusOr<int> StartGuard();
  std::vector<std::string> OverlayCommand() const;
  void Sample();
  void SampleStandby();
  void StepBase();
  void NoteDefect(RunDefect defect);
  void Fail(absl::Status why);
  void StopServer();

  const ReplicaPlace& place_;
  const ReplicaPrimary primary_;
  const char letter_;
  const std::string directory_;
  Serving serving_;
  std::unique_ptr<Replication> replication_;
  std::unique_ptr<MovingBase> base_;
  std::unique_ptr<endpoint::Forwarder> forwarder_;
  std::unique_ptr<endpoint::Endpoint> guard_;
  std::optional<process::ProcessIdentity> process_;
  RunObservation seen_;
  LagMeter meter_;
  std::optional<ReplicaTime> lag_;  // at the last sample
  absl::Status failure_;
  std::string obstacle_;
  bool has_opened_ = false;
  std::optional<ReplicaTime> closed_since_;  // while it streams
  ReplicaTime spawned_at_ = {};
  ReplicaTime sampled_at_ = {};
  ReplicaTime quiet_until_ = {};
};

}  // namespace hexad::servers
