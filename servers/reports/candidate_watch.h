// Polls the nodes for a volume's candidates, on its own thread. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "control/connections.h"
#include "process/cond_var.h"
#include "process/wait.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

class CandidateWatch {
 public:
  CandidateWatch(control::Connections nodes, std::string volume);
  ~CandidateWatch();

  // As of the last time that a node responded; nothing before the first.
  std::optional<std::vector<ServerReport>> latest() const;
  std::vector<proto::Caller> callers() const;  // of all volumes
  void SetInterval(process::Millis interval);

 private:
  void Run();

  const control::Connections nodes_;
  const std::string volume_;
  mutable absl::Mutex mutex_;
  hexad::process::CondVar wake_;
  std::optional<std::vector<ServerReport>> latest_ ABSL_GUARDED_BY(mutex_);
  std::vector<proto::Caller> callers_ ABSL_GUARDED_BY(mutex_);
  process::Millis interval_ ABSL_GUARDED_BY(mutex_){1'000};
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace hexad::servers
