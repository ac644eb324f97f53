// Which process writes to a volume, and whether it runs: the compute, a bench or a mount.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/admin_client.h"
#include "control/cluster.h"
#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::console {

struct Writer {
  enum class State : uint8_t {
    kUp,
    kStarting,
    kPaused,
    kIdle,  // its server has paused, and a connection wakes it
    kDown,  // `hexad up` starts it
    kNone,  // no process has the volume, and `hexad up` starts none for it
  };
  State state = State::kNone;
  bool is_compute = false;
  std::optional<proto::Caller> mount = {};  // if it is a mount that responds

  bool runs() const { return state == State::kUp || state == State::kStarting; }
  const char* state_name() const;
  bool reports() const { return is_compute || mount.has_value(); }  // a bench does not
  absl::StatusOr<v1::RecentCommitsAnswer> RecentCommits(
      const control::Cluster& cluster, const v1::RecentCommitsRequest& request) const;
};

Writer WriterOf(const control::ClusterStatus& cluster, const launcher::ClusterDir& dir,
                const std::string& volume);

}  // namespace hexad::console
