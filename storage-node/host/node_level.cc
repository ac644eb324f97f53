#include "storage-node/host/node_level.h"

#include <unistd.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/node.pb.h"
#include "proto/release.h"
#include "spdlog/spdlog.h"

namespace hexad::storage_node {

NodeLevel::NodeLevel(const DiskIdentity& identity, Site site)
    : site_(std::move(site)), level_(identity.level), identity_(identity) {}

bool NodeLevel::IsOwnCluster(ClusterId cluster) const {
  return cluster != ClusterId() && cluster == site_.cluster();
}

void NodeLevel::OnRaiseCall(UnaryCall& call) {
  v1::RaiseLevelRequest request;
  if (!call.ParseRequest(request) || request.level() == 0) {
    return call.Fail(absl::InvalidArgumentError("not a RaiseLevelRequest with a level"));
  }
  if (!IsOwnCluster(ClusterId(request.cluster()))) {
    return call.Fail(absl::FailedPreconditionError("this node does not belong to that cluster"));
  }
  const proto::Release own = proto::ThisRelease();
  if (request.level() > own.max_level) {
    return call.Fail(absl::FailedPreconditionError(absl::StrCat(
        "this node is Hexad ", own.version, ", which does not speak level ", request.level())));
  }
  const bool posted = site_.work.Post([this, &call, level = request.level()] {
    const absl::Status raised = Raise(level);
    if (!raised.ok()) return call.Fail(raised);
    call.Answer(v1::OrderTaken());
  });
  if (!posted) call.Fail(absl::UnavailableError("this node is busy or stopping"));
}

// A new directory starts at its release's lowest level, which may be above the cluster's. Passing
// that on would raise the level without the checks of `hexad upgrade --finish`.
uint32_t NodeLevel::LevelForPeers() const {
  const uint32_t level = level_;
  return level > proto::ThisRelease().min_level ? level : 0;
}

void NodeLevel::OnPeerLevel(ClusterId cluster, uint32_t level) {
  if (level <= level_ || !IsOwnCluster(cluster)) return;
  // A peer that speaks with this release is at most one level ahead. Storing a wrong level would lock
  // every release out of the directory.
  if (level > proto::ThisRelease().max_level + 1) return;
  // If the queue is full or the write fails, the next exchange tries again.
  site_.work.Post([this, level] {
    if (const absl::Status raised = Raise(level); !raised.ok()) {
      spdlog::warn("cannot store the cluster's level {}: {}", level, std::string(raised.message()));
    }
  });
}

absl::Status NodeLevel::Raise(uint32_t level) {
  const absl::MutexLock lock(&mutex_);
  if (level <= identity_.level) return absl::OkStatus();
  DiskIdentity raised = identity_;
  raised.level = level;
  absl::Status written = WriteIdentity(site_.store, raised);
  if (!written.ok() && !IsPassing(written)) site_.fail_stop(written);
  // Checked after the write, so that this release also refuses the directory from now on.
  if (const absl::Status spoken = CheckDiskLevel(level, proto::ThisRelease()); !spoken.ok()) {
    spdlog::critical("{} stops: {}", raised.node.value(), std::string(spoken.message()));
    spdlog::default_logger()->flush();
    _exit(EXIT_FAILURE);
  }
  if (!written.ok()) return written;
  identity_ = raised;
  level_ = level;
  spdlog::info("{}: the cluster is at level {} now", raised.node.value(), level);
  site_.on_raised(level);
  return absl::OkStatus();
}

}  // namespace hexad::storage_node
