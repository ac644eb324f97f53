// One read replica of a PostgreSQL or Redis server (docs/guides/replicas.md). It feeds ReplicaCore with what
// its runs observe, and executes the actions. It needs no cluster directory.
// Only one thread may use it, which must outlive it.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "process/wait.h"
#include "servers/replicas/replica_run.h"

namespace hexad::servers {

struct ReplicaOptions {
  ReplicaPlace place;
  std::function<absl::StatusOr<ReplicaPrimary>()> primary;  // called before each run
  // Whether the primary of the current generation accepts clients. Called while a run is wanted.
  std::function<bool()> primary_serves;
  // Called before a run that clients may be reading from is stopped. If that is planned, its data is
  // still valid, and this may wait for their transactions.
  std::function<void(bool is_planned)> withdraw;
};

class Replica {
 public:
  explicit Replica(ReplicaOptions options) : options_(std::move(options)) {}
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Returns when to call it again. It blocks for seconds only if a server hangs.
  // `generation` is the spec's run_generation().
  process::Millis Step(uint64_t generation, process::Millis max_lag);
  // Clients may read from its port if ReplicaReport::is_routed.
  ReplicaReport Report() const;

 private:
  void Execute(ReplicaCore::Action action, uint64_t generation);
  void Discard(std::unique_ptr<ReplicaRun>& run);
  process::Problem CurrentProblem() const;

  const ReplicaOptions options_;
  const std::string name_ = ReplicaName(options_.place.volume, options_.place.index);
  ReplicaCore core_;
  std::unique_ptr<ReplicaRun> current_;
  std::unique_ptr<ReplicaRun> starting_;
  std::unique_ptr<Replication>
      unreleased_;  // of a run whose slot remains; the next start drops that
  ReplicaTime release_at_ = {};
  uint64_t runs_ = 0;
  bool was_routed_ = false;
  process::Problem failure_;     // of the last run, until one is adopted
  ReplicaTime gave_up_at_ = {};  // see ReplicaReport::failed_at_ms
};

}  // namespace hexad::servers
