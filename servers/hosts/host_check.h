// Checks each second whether this host could serve its volume. It has its own thread, because a disk
// that hangs can block the supervisor's. Thread-safe.
//
// The result is advice, and an unfit standby still tries to take over. Only a failed disk has an
// effect: once another host can serve, this one's mount is killed, which is always safe.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/cond_var.h"
#include "process/machine/identity.h"
#include "servers/engines/engine.h"
#include "servers/hosts/candidate_options.h"
#include "servers/hosts/peer_addresses.h"
#include "servers/reports/candidate_watch.h"

namespace hexad::servers {

class HostCheck {
 public:
  struct Subject {
    control::ServerSpec spec = {};
    ServerReport report = {};
    std::optional<process::ProcessIdentity> mount = {};
    pid_t server = 0;  // while it serves
  };
  struct Result {
    HostFitness fitness = {};
    std::string notice = {};
    bool disk_failed = false;
  };

  HostCheck(CandidateOptions options, const control::Connections& nodes);
  ~HostCheck();

  // Sets what the next check examines, and returns the latest result.
  Result Exchange(Subject subject);

 private:
  using Peers = std::vector<ServerReport>;

  void Run();
  Peers HeardPeers() const;
  void HandleFailedDisk(const std::string& why, int seconds) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // These use the disk, and may block. One runs at a time.
  Result Examine(const Subject& subject);
  void ExamineServer(const Engine& engine, const Subject& subject, Result& result);
  std::optional<process::Problem> FindObstacle(const Engine& engine, int bundle,
                                               const Peers& peers);
  std::string InstalledVersion(const Engine& engine);

  const CandidateOptions options_;
  CandidateWatch peers_;
  PeerAddresses shard_peers_;  // only for Examine

  // Only for Examine. The needs outlast a pause of the server, but not a change of its settings.
  ServerNeeds needs_;
  uint64_t needs_generation_ = 0;
  pid_t server_ = 0;
  absl::StatusOr<std::vector<std::string>> program_dirs_;
  std::string version_;
  std::optional<std::filesystem::file_time_type> program_written_;

  absl::Mutex mutex_;
  hexad::process::CondVar wake_;
  Subject subject_ ABSL_GUARDED_BY(mutex_);
  Result result_ ABSL_GUARDED_BY(mutex_);
  bool has_stepped_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace hexad::servers
