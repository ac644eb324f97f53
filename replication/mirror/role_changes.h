// Starts a mirror, switches to it, promotes it, and fails back (docs/guides/mirrors.md). Each function can be
// interrupted at any point, and run again. core/roles.h makes the decisions.
//
// The volume has the same name in both clusters. Database servers are the caller's business.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "replication/follow/site.h"

namespace hexad::mirror {

struct MirrorStarted {
  bool created = false;
  std::optional<std::string> clone = std::nullopt;  // that keeps a former primary's last state
};
// Makes the local volume a mirror of the source's, for RunMirror. It creates the volume, or takes over
// a mirror or a former primary of that source. ALREADY_EXISTS for any other volume of this name.
// FAILED_PRECONDITION if the source is not the newest primary.
absl::StatusOr<MirrorStarted> StartMirror(follow::Site& local, follow::Site& source,
                                          const std::string& volume);

struct SwitchOptions {
  Duration timeout = Duration::Seconds(60);  // for each wait for the mirror
  // Called before the primary is fenced, to wait for a small lag and to stop its server.
  std::function<absl::Status()> before_demotion = [] { return absl::OkStatus(); };
  // Asked of the demoted volume. If true, the new primary begins with a fork, as after a promotion.
  std::function<absl::StatusOr<bool>(compute::Volume&)> needs_fork = [](compute::Volume&) {
    return false;
  };
};
// Makes the local mirror the primary, and the primary its mirror. It loses no acknowledged commit.
// RunMirror must be running. OK if the local volume is the primary already. DEADLINE_EXCEEDED if the
// mirror does not catch up. After an error there may be no primary, but never two.
absl::Status Switch(follow::Site& local, follow::Site& primary, const std::string& volume,
                    const SwitchOptions& options);

// Makes a mirror or a demoted volume a primary at its last complete state, with a higher term. The
// old primary takes writes until DemoteSuperseded reaches it. Returns the source position of that
// state, if it has one. OK if it is a primary already.
absl::StatusOr<std::optional<quorum::LogPosition>> Promote(follow::Site& local,
                                                           const std::string& volume);

enum class Demotion : uint8_t {
  kNone,
  kLocal,
  kPeer,
  kImpossible,  // both are primaries, of unrelated histories
};
// Compares the terms of the two volumes, and demotes a primary that the other one supersedes.
absl::StatusOr<Demotion> DemoteSuperseded(follow::Site& local, follow::Site& peer,
                                          const std::string& volume);

}  // namespace hexad::mirror
