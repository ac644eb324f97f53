// One job that this runner has: its threads, and what they report.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "control/jobs/job.h"
#include "launcher/jobs/job_cluster.h"
#include "replication/follow/progress.h"

namespace hexad::launcher {

// Writes a line to standard error, with the time. Thread-safe.
void RunnerLog(const std::string& line);

// Its owner calls it from one thread. A subclass's destructor must call Join.
class RunningJob {
 public:
  virtual ~RunningJob() = default;

  uint64_t revision() const { return spec_.revision; }
  // Its `runner` field is empty.
  control::JobReport Report() const;
  // About every second.
  virtual void Poll() {}
  void RequestStop() { stop_.request_stop(); }
  bool is_stopping() const { return stop_.stop_requested(); }
  bool HasExited() const;

 protected:
  // Threads use only the constant members of `cluster`, which call no AdminClient.
  RunningJob(JobCluster cluster, control::JobSpec spec, control::JobReport first);

  void Spawn(std::function<void()> body);
  void Join();
  std::stop_token stop_token() const { return stop_.get_token(); }
  // False once a stop is requested.
  bool Pause(Duration pause) const;

  void Log(const std::string& line) const;
  void Change(const std::function<void(control::JobReport&)>& change);
  // These are for the thread that does the job's main work. If it calls none for long, it is stalled.
  void SetRunning();
  void SetProgress(const follow::Progress& progress);
  void SetFailing(const absl::Status& error);
  void SetEnded(const absl::Status& why);

  const JobCluster cluster_;
  const control::JobSpec spec_;

 private:
  const Instant started_at_;
  std::stop_source stop_;
  std::vector<std::thread> threads_;

  mutable absl::Mutex mutex_;
  control::JobReport report_ ABSL_GUARDED_BY(mutex_);
  Instant heard_at_ ABSL_GUARDED_BY(mutex_);
  int running_threads_ ABSL_GUARDED_BY(mutex_) = 0;
};

// `spec` has this machine's paths. A verification's scratch file goes into `state_dir`.
std::unique_ptr<RunningJob> StartBackupJob(const JobCluster& cluster, const control::JobSpec& spec,
                                           const control::JobReport& first,
                                           const std::string& state_dir);
std::unique_ptr<RunningJob> StartReplicationJob(const JobCluster& cluster,
                                                const control::JobSpec& spec,
                                                const control::JobReport& first);
std::unique_ptr<RunningJob> StartMirrorJob(const JobCluster& cluster, const control::JobSpec& spec,
                                           const control::JobReport& first);

}  // namespace hexad::launcher
