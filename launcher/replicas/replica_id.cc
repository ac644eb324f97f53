#include "launcher/replicas/replica_id.h"

#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "control/server_register.h"

namespace hexad::launcher {
namespace {

constexpr char kReplicaPrefix[] = "replica-";

std::string ReplicaFile(const ClusterDir& dir, const ReplicaId& replica, const char* extension) {
  return absl::StrCat(dir.server_folder(replica.volume), "/", kReplicaPrefix, replica.index,
                      extension);
}

}  // namespace

std::string ReplicaId::supervisor() const {
  return SupervisorName(volume, absl::StrCat(kReplicaPrefix, index));
}

std::vector<ReplicaId> KnownReplicas(const ClusterDir& dir, const std::string& volume) {
  std::vector<ReplicaId> known;
  for (ReplicaId replica{volume, 1}; replica.index <= control::kMaxReplicas; ++replica.index) {
    if (access(ReplicaLockFile(dir, replica).c_str(), F_OK) == 0) known.push_back(replica);
  }
  return known;
}

std::string ReplicaLockFile(const ClusterDir& dir, const ReplicaId& replica) {
  return ReplicaFile(dir, replica, ".lock");
}

std::string ReplicaReportFile(const ClusterDir& dir, const ReplicaId& replica) {
  return ReplicaFile(dir, replica, ".report");
}

absl::Status RemoveReplicaState(const ClusterDir& dir, const ReplicaId& replica) {
  for (const std::string& path :
       {ReplicaReportFile(dir, replica), dir.temporary_folder(replica.name())}) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (error) return absl::ErrnoToStatus(error.value(), "cannot delete " + path);
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
