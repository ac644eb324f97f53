// What the volumes of a cluster can lose, and what losing some nodes would cost. The counts come from
// compute/repair/core/tolerance.h; this file groups them by volume.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "control/cluster.h"
#include "control/status/picture.h"
#include "process/wait.h"

namespace hexad::control {

// One volume, over all its PGs: the worst of them.
struct VolumeSlack {
  std::string volume;
  int write_need = 0;
  int read_need = 0;
  int of = 0;
  int up = 0;    // fewest copies of any PG that are healthy, or merely on a full disk
  int full = 0;  // most of those with a full disk: they are read, and store nothing
  int healthy_in_all_pgs = 0;
  // Each implies the next (compute::CopyCount).
  bool healthy_quorum = false;
  bool can_write = false;
  bool quorum_responds = false;
  bool can_read = false;
  // Limited by the votes too, but not below 0 while a running writer can continue.
  quorum::Slack write;
  quorum::Slack read;
  bool lacks_votes = false;  // too few voters to change a name or decide a repair
  bool lacks_names = false;  // too few even to look up a name
  bool leased = false;  // its database server stops when writes do, so clients cannot read either
};

std::set<NodeId> NodeIdsOf(const std::set<std::string>& names);
bool HasVoteQuorum(const ClusterStatus& cluster);

// `lost`: nodes to count as gone although they are up. `links`: whose injected partitions count, if not
// those of the volume's writer.
VolumeSlack SlackOf(const VolumePicture& volume, const ClusterStatus& cluster,
                    const std::set<std::string>& lost = {}, const std::string& links = "");

// Would a write succeed now? Enough nodes store it, and somebody may write: the bench, or the
// compute, which opens a volume for whoever asks.
bool TakesWrites(const VolumePicture& volume, const ClusterStatus& cluster);

// Does some PG have no write quorum without nodes whose space is full?
bool AcceptsOnlyDeletions(const VolumePicture& volume, const ClusterStatus& cluster);

// The worst over all volumes and registers; -1 throughout without any volume.
struct ClusterSlack {
  quorum::Slack write;
  quorum::Slack read;
};
ClusterSlack SlackOf(const ClusterStatus& cluster);

// The difference that losing `lost` makes to one volume.
struct VolumeCost {
  VolumeSlack before;
  VolumeSlack after;
  std::string failover_zone = {};  // after a partition, a standby there still has a write quorum
  bool BreaksWrite() const;
  bool BreaksRead() const { return before.can_read && !after.can_read; }
  bool BreaksVotes() const {
    return before.lacks_votes != after.lacks_votes || before.lacks_names != after.lacks_names;
  }
};
std::vector<VolumeCost> CostOfLosing(const ClusterStatus& cluster,
                                     const std::set<std::string>& lost);

// Copies are often behind for a moment after a restart or a creation. This looks again while such
// copies are the only reason that `acceptable` is false. It returns the last picture, also after the
// timeout or an interrupt. `acceptable` is also called with pictures in which they have caught up.
inline constexpr process::Millis kCatchUpTimeout{12'000};
ClusterStatus LookUntil(const std::function<ClusterStatus()>& look, const Progress& progress,
                        const std::function<bool(const ClusterStatus&)>& acceptable,
                        process::Millis timeout = kCatchUpTimeout);

}  // namespace hexad::control
