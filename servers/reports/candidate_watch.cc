#include "servers/reports/candidate_watch.h"

#include <chrono>
#include <map>
#include <utility>

#include "control/admin_client.h"
#include "control/callers.h"

namespace hexad::servers {
namespace {

// A cluster file has no cluster id. 0 if no responding node is a member.
uint64_t ClusterOfMostNodes(const control::AdminClient::Descriptions& nodes) {
  std::map<uint64_t, int> members;
  uint64_t most = 0;
  for (const auto& node : nodes) {
    if (!node.ok() || node->cluster() == 0) continue;
    if (const int count = ++members[node->cluster()]; count > members[most]) most = node->cluster();
  }
  return most;
}

}  // namespace

CandidateWatch::CandidateWatch(control::Connections nodes, std::string volume)
    : nodes_(std::move(nodes)), volume_(std::move(volume)), thread_([this] { Run(); }) {}

CandidateWatch::~CandidateWatch() {
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = true;
  }
  wake_.Signal();
  thread_.join();
}

std::optional<std::vector<ServerReport>> CandidateWatch::latest() const {
  const absl::MutexLock lock(&mutex_);
  return latest_;
}

std::vector<proto::Caller> CandidateWatch::callers() const {
  const absl::MutexLock lock(&mutex_);
  return callers_;
}

void CandidateWatch::SetInterval(process::Millis interval) {
  const absl::MutexLock lock(&mutex_);
  if (std::exchange(interval_, interval) > interval) wake_.Signal();
}

void CandidateWatch::Run() {
  constexpr process::Millis kTimeout{500};  // a lost host costs all of it
  control::AdminClient client(nodes_);
  const std::vector<bool> all(nodes_.spec().topology.nodes.size(), true);
  for (;;) {
    const auto began = std::chrono::steady_clock::now();
    const auto nodes = client.DescribeNodes(all, /*with_segments=*/false, kTimeout);
    const uint64_t cluster = ClusterOfMostNodes(nodes);
    const absl::MutexLock lock(&mutex_);
    callers_ = control::MergeCallers(nodes, ClusterId(cluster));
    if (cluster != 0) latest_ = CandidatesOf(callers_, volume_);
    while (!stopping_ && wake_.WaitUntil(&mutex_, began + interval_)) {
    }
    if (stopping_) return;
  }
}

}  // namespace hexad::servers
