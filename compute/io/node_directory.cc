#include "compute/io/node_directory.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"

namespace hexad::compute {

NodeDirectory::NodeDirectory(const topology::Topology& topology,
                             const proto::tls::Credentials* credentials)
    : file_(topology.file), credentials_(credentials), listed_(topology.nodes) {
  const absl::MutexLock lock(&mutex_);
  UpdateChannels();
}

void NodeDirectory::UpdateChannels() {
  const auto cluster = [id = cluster_] { return ClusterId(id->load()); };
  const Channels known = std::exchange(channels_, {});
  for (const topology::TopologyNode& node : listed_) {
    const auto old = known.find(node.id);
    const bool keep = old != known.end() && old->second->address() == node.address &&
                      old->second->az() == node.az && !old->second->NeedsReplacement();
    channels_[node.id] =
        keep ? old->second
             : std::make_shared<NodeChannel>(node.id, node.az, node.address, cluster, credentials_);
  }
  next_refresh_ = MonotonicNow() + kRefreshInterval;
}

void NodeDirectory::ReadFile() {
  const absl::MutexLock one_at_a_time(&reading_);
  if (!file_.empty()) {
    const auto topology = topology::LoadTopology(file_);
    const absl::MutexLock lock(&mutex_);
    unreadable_ = topology.status();
    if (topology.ok()) listed_ = topology->nodes;
  }
  const absl::MutexLock lock(&mutex_);
  UpdateChannels();
}

NodeDirectory::Channels NodeDirectory::Recent() {
  {
    const absl::MutexLock lock(&mutex_);
    if (MonotonicNow() < next_refresh_) return channels_;
  }
  return Refresh();
}

NodeDirectory::Channels NodeDirectory::Refresh() {
  ReadFile();
  return Known();
}

NodeDirectory::Channels NodeDirectory::Known() {
  const absl::MutexLock lock(&mutex_);
  return channels_;
}

absl::StatusOr<std::shared_ptr<NodeChannel>> NodeDirectory::Find(const NodeId& node) {
  bool search = false;
  {
    const absl::MutexLock lock(&mutex_);
    const auto known = channels_.find(node);
    if (known != channels_.end() && !known->second->failing()) return known->second;
    // Separate limits, so that a dead node does not delay finding its replacement.
    Instant& next = known == channels_.end() ? next_search_ : next_refresh_;
    search = MonotonicNow() >= next;
    if (search) next = MonotonicNow() + kRefreshInterval;
  }
  if (search) ReadFile();
  const absl::MutexLock lock(&mutex_);
  if (const auto known = channels_.find(node); known != channels_.end()) return known->second;
  return absl::NotFoundError(absl::StrCat(
      "node ", node.value(), " holds segments, but the topology does not say where it is",
      unreadable_.ok() ? "" : "; ", unreadable_.message()));
}

}  // namespace hexad::compute
