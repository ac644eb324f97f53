#include "servers/hosts/cluster_file_watch.h"

#include "compute/io/cluster_file_check.h"

namespace hexad::servers {

std::optional<std::string> ClusterFileWatch::Poll() {
  constexpr std::chrono::seconds kInterval{2};
  const auto now = std::chrono::steady_clock::now();
  if (!check_.valid()) {
    if (now >= next_check_) check_ = std::async(std::launch::async, [this] { return Check(); });
  } else if (check_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    latest_ = check_.get();
    next_check_ = now + kInterval;
  }
  return latest_;
}

std::string ClusterFileWatch::Check() {
  auto listed = topology::LoadTopology(connections_.spec().topology.file);
  if (!listed.ok()) return std::string(listed.status().message());  // a mount would fail too
  if (nodes_ == nullptr || *listed != listed_) {
    auto nodes = connections_.ToNodes(listed->nodes);
    if (!nodes.ok()) return std::string(nodes.status().message());
    nodes_ = *std::move(nodes);
    listed_ = *std::move(listed);
  }
  return compute::IsClusterFileOutdated(*nodes_) ? compute::kOutdatedClusterFile : "";
}

}  // namespace hexad::servers
