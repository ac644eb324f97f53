// Carries a volume's scans to the nodes that its ScanDispatch chooses.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "compute/core/reads/page_scans.h"
#include "compute/core/reads/scan_dispatch.h"
#include "compute/io/cluster_nodes.h"
#include "quorum/messages.h"

namespace hexad::compute {

// Thread-safe. Held by shared_ptr; calls in flight keep it alive.
class ScanCalls : public std::enable_shared_from_this<ScanCalls> {
 public:
  explicit ScanCalls(std::shared_ptr<const ClusterNodes> nodes) : nodes_(std::move(nodes)) {}

  // Where a scan's pages are.
  struct Source {
    quorum::ReadPage question;    // for any of them
    std::vector<NodeId> members;  // that can answer it
  };
  // As PageScans::Scan.
  void Start(const PageScan& scan, Source source, PageScans::Done done);

 private:
  struct Run {
    v1::ScanRunRequest request;
    PageScans::Done done;
  };

  // Calls `step` under the mutex, and then carries out its effects.
  void Step(absl::FunctionRef<void(Instant, ScanDispatch::Effects&)> step)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void ArmTimer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Send(const ScanDispatch::Ask& ask, const Run& run);
  void Answered(const ScanDispatch::Ask& ask, absl::StatusOr<v1::ScanRunAnswer> answer);

  const std::shared_ptr<const ClusterNodes> nodes_;
  absl::Mutex mutex_;
  ScanDispatch dispatch_ ABSL_GUARDED_BY(mutex_);
  std::map<ScanDispatch::RunId, std::shared_ptr<const Run>> runs_ ABSL_GUARDED_BY(mutex_);
  ScanDispatch::RunId last_run_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<NodeId, uint16_t> node_numbers_ ABSL_GUARDED_BY(mutex_);
  absl::Status last_failure_ ABSL_GUARDED_BY(mutex_) = absl::UnavailableError("no member is up");
  Instant armed_at_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
};

}  // namespace hexad::compute
