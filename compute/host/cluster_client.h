// A cluster as its clients use it: names, volumes, and opening them. Implements engine.h's Cluster.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/host/orphan_clones.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/health.h"
#include "process/cache_settings.h"

namespace hexad::compute {

// Thread-safe; blocking.
class ClusterClient final : public Cluster {
 public:
  // `cache` applies to every writer and replica that it opens.
  explicit ClusterClient(std::shared_ptr<const ClusterNodes> nodes,
                         std::optional<process::CacheSettings> cache = std::nullopt);

  ClusterId id() const override { return nodes_->id; }
  absl::Status Create(const std::string& name, const CreateOptions& options) override;
  absl::StatusOr<ClonedVolume> Clone(const CloneSpec& spec) override;
  absl::StatusOr<VolumeEntry> Find(const std::string& name) override;
  absl::StatusOr<int> DropOrphanClones() override;
  absl::StatusOr<std::vector<VolumeEntry>> List() override;
  absl::StatusOr<std::vector<VolumeEntry>> ListSnapshots() override;
  ClusterCondition Condition() override;
  absl::Status Drop(const std::string& name, bool force) override;
  absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string& name,
                                               const OpenOptions& options) override;
  absl::Status ReturnLease(const std::string& name, EpochId epoch) override;

 private:
  absl::StatusOr<std::vector<VolumeEntry>> ListEntries(bool snapshots);
  // What the name's register holds before a clone is made.
  absl::StatusOr<std::string> PrepareName(const CloneSpec& spec);
  absl::Status CheckNameIsFree(const std::string& name);  // ALREADY_EXISTS
  // The two steps of a creator (compute/host/volume_names.h). A refusal deletes the segments in `pgs`.
  absl::StatusOr<std::string> MarkName(const std::string& name);
  absl::Status RegisterName(const VolumeEntry& entry, const std::string& before,
                            const std::vector<quorum::Membership>& pgs);
  // Deletes what a failed creation may have left. REQUIRES: the timeline will never get the name.
  void Forget(const std::string& name, TimelineId timeline,
              const std::vector<quorum::Membership>& pgs);
  // Runs a volume recovery if only that can end the error. True: read again.
  bool FinishRecovery(const std::string& name, const absl::Status& read_error);
  // What the cluster's nodes say of themselves within `patience`.
  std::vector<v1::NodeDescription> DescribeNodes(bool with_segments, Duration patience);
  // What a placement of `copies` segments needs to know (placement.h).
  absl::StatusOr<ClusterView> ViewForPlacing(size_t copies);

  const std::optional<process::CacheSettings> cache_;
  const std::shared_ptr<const ClusterNodes> nodes_;
  const std::shared_ptr<NodeCalls> calls_;
  absl::Mutex orphans_mutex_;
  OrphanWatch orphans_ ABSL_GUARDED_BY(orphans_mutex_);
  RegisterClient registers_;
};

}  // namespace hexad::compute
