#include "compute/io/node_directory.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"

namespace hexad::compute {

NodeDirectory::NodeDirectory(const topology::Topology& topology) : file_(topology.file) {
  const absl::MutexLock lock(&mutex_);
  Adopt(topology);
}

void NodeDirectory::Adopt(const topology::Topology& topology) {
  const Channels known = std::exchange(channels_, {});
  for (const topology::TopologyNode& node : topology.nodes) {
    const auto old = known.find(node.id);
    const bool same = old != known.end() && old->second->address() == node.address &&
                      old->second->az() == node.az;
    channels_[node.id] =
        same ? old->second : std::make_shared<NodeChannel>(node.id, node.az, node.address);
  }
}

void NodeDirectory::ReadFile() {
  if (file_.empty()) return;
  const absl::MutexLock one_at_a_time(&reading_);
  const auto topology = topology::LoadTopology(file_);
  const absl::MutexLock lock(&mutex_);
  unreadable_ = topology.status();
  if (topology.ok()) Adopt(*topology);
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
    if (const auto known = channels_.find(node); known != channels_.end()) return known->second;
    search = MonotonicNow() >= next_search_;
    if (search) next_search_ = MonotonicNow() + Duration::Seconds(1);
  }
  if (search) ReadFile();
  const absl::MutexLock lock(&mutex_);
  if (const auto known = channels_.find(node); known != channels_.end()) return known->second;
  return absl::NotFoundError(absl::StrCat(
      "node ", node.value(), " holds segments, but the topology does not say where it is",
      unreadable_.ok() ? "" : "; ", unreadable_.message()));
}

}  // namespace hexad::compute
