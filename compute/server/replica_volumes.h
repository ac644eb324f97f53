// The volumes of `hexad-compute --replica`. It opens them read-only, so it fences nobody. A volume
// that a client asks for is followed until it has had no session for a minute.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/server/followed_volume.h"
#include "process/backtrack_file.h"
#include "process/metrics/metrics_server.h"

namespace hexad::compute {

struct ReplicaOptions {
  std::string id;
  std::vector<std::string> volumes;  // followed even without a session
  std::string backtrack_file;        // empty: none
  Duration max_lag;
  AzId zone;  // whose nodes it prefers; empty: none
};

// Thread-safe.
class ReplicaVolumes {
 public:
  static constexpr size_t kMaxFollowed = 64;

  // Tries once to open the options' volumes, then continues in the background.
  ReplicaVolumes(std::unique_ptr<Cluster> cluster, ReplicaOptions options);

  // For a new session. The errors of FollowedVolume::Admit; FAILED_PRECONDITION if the volume holds
  // files; RESOURCE_EXHAUSTED beyond kMaxFollowed.
  absl::StatusOr<std::shared_ptr<Volume>> Serve(const std::string& name);
  // For a new statement on a volume that Serve returned.
  absl::Status Admit(const Volume& volume);
  metrics::MetricsServer::Families Metrics();
  // Ends the calls that wait for storage.
  void CloseAll();

 private:
  using Followed = std::map<std::string, std::shared_ptr<FollowedVolume>>;

  Followed All();
  absl::StatusOr<std::shared_ptr<FollowedVolume>> Follow(const std::string& name);
  void Forget(const std::string& name, const FollowedVolume& followed);
  void CloseIdle(const std::string& name);
  void Maintain();
  void LogState(const std::string& name, const absl::Status& state);

  const std::unique_ptr<Cluster> cluster_;
  const ReplicaOptions options_;
  process::BacktrackFile backtracks_;
  absl::Mutex mutex_;
  Followed followed_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Instant> used_at_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, absl::Status> logged_;  // used by Maintain alone
  std::stop_source stop_;
  std::jthread maintainer_;
};

}  // namespace hexad::compute
