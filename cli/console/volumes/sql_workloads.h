// The workloads of one console: clients that insert rows into a table of their own, over PostgreSQL's
// protocol. A volume has at most one. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/command_runner.h"
#include "cli/console/sql_reader.h"
#include "cli/console/volumes/workload.h"
#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::console {

// Where a workload connects to, or why none can start on this volume now.
absl::StatusOr<SqlReader::Login> WorkloadLogin(const control::ClusterStatus& cluster,
                                               const std::string& volume);

class SqlWorkloads {
 public:
  explicit SqlWorkloads(launcher::ClusterDir dir) : dir_(std::move(dir)) {}

  // `words` is "workload start|stop VOLUME". REQUIRES: one call at a time.
  VerbEnd Run(const std::vector<std::string>& words);
  void StopAll();

  // {running: Workload::Progress or null, refusal: why none can start, or null}.
  nlohmann::ordered_json Describe(const control::ClusterStatus& cluster,
                                  const std::string& volume) const;

 private:
  VerbEnd Start(const std::string& volume);
  // Null if none runs.
  std::shared_ptr<Workload> Find(const std::string& volume) const;

  const launcher::ClusterDir dir_;
  mutable absl::Mutex mutex_;
  std::map<std::string, std::shared_ptr<Workload>> workloads_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::console
