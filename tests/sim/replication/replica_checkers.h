// What a volume replica owes its readers. The replicas tell these checkers their state.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "compute/core/page_cache.h"
#include "compute/replica/core/replica.h"
#include "tests/sim/checker.h"
#include "tests/sim/replication/commit_model.h"

namespace hexad::sim {

// I27: the applied LSN is a durable commit, and each cached page is that commit's. A view reads its
// own commit's pages, and only while the applied commit descends from it.
class ReplicaChecker : public Checker {
 public:
  explicit ReplicaChecker(std::optional<int> confirming_copies = std::nullopt)
      : model_(confirming_copies) {}

  std::string name() const override { return "I27 replica"; }
  void See(const Event& event) override { model_.See(event); }

  // After each step. `pages`: of the volume.
  void OnState(Lsn applied, const compute::PageCache& cache, uint64_t pages);
  void OnPageRead(Lsn view, PageNo page, const std::string& bytes);
  // The handle's own answer: is the view on the history of the applied commit?
  void OnViewChecked(Lsn view, Lsn applied, bool is_readable);

 private:
  CommitModel model_;
};

// I28: a replica buffers a bounded amount of log, and jumps instead of applying a long backlog. The
// run's phases check that a stalled one delays no commit, and that all catch up.
class ReplicaBoundsChecker : public Checker {
 public:
  std::string name() const override { return "I28 replica bounds"; }
  void See(const Event&) override {}

  void OnState(size_t buffered_bytes, size_t backlog_bytes, const replica::ReplicaOptions& options);
};

}  // namespace hexad::sim
