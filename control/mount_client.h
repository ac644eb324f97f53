// Calls to the mounts that the nodes list (control/callers.h).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/connections.h"
#include "process/wait.h"
#include "proto/caller.h"
#include "proto/mount.pb.h"

namespace hexad::control {

struct MountReport {
  proto::Caller caller;
  absl::StatusOr<v1::MountDescription> description;
  bool unresponsive = false;  // it did not respond, but has not exited
};

// Asks those of `callers` that are mounts, in parallel.
std::vector<MountReport> DescribeMounts(const Connections& cluster,
                                        const std::vector<proto::Caller>& callers,
                                        process::Millis timeout);
// Among the responding mounts that have the volume open and are not fenced, the one with the newest
// epoch. Null if there is none.
const MountReport* WritingMount(const std::vector<MountReport>& mounts, const std::string& volume);

absl::StatusOr<v1::RecentCommitsAnswer> RecentMountCommits(const Connections& cluster,
                                                           const proto::Caller& mount,
                                                           const v1::RecentCommitsRequest& commits,
                                                           process::Millis timeout);
absl::StatusOr<v1::MountFlushAnswer> RequestFlush(const Connections& cluster,
                                                  const proto::Caller& mount,
                                                  process::Millis timeout);
absl::Status PauseMountExpiry(const Connections& cluster, const proto::Caller& mount,
                              process::Millis timeout);
absl::Status SetMountRetention(const Connections& cluster, const proto::Caller& mount,
                               const quorum::Retention& retention, process::Millis timeout);

}  // namespace hexad::control
