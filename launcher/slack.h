// What the volumes of a cluster can lose, and what losing some nodes would cost: the pure quorum
// checker (quorum/sets/quorum_set.h) asked over the cluster as it is now.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "launcher/picture.h"

namespace hexad::launcher {

// One volume, over all its PGs: the worst of them.
struct VolumeSlack {
  std::string volume;
  int write_need = 0;
  int read_need = 0;
  int of = 0;
  int up = 0;    // fewest whole members up of any PG; during a change, of its worse set
  int full = 0;  // most of those that are up with a full disk: they are read, and store nothing
  bool can_write = false;
  bool can_read = false;
  // While a founder abstains, `write` is also limited by the votes for the volume's name.
  quorum::Slack write;
  quorum::Slack read;
  int copies_missing = 0;  // most members of any PG that are down or not whole
  // A keeper of its name abstains, and the others are too few to decide a name or a repair.
  bool lacks_votes = false;
};

// `lost`: nodes to count as gone although they are up.
VolumeSlack SlackOf(const VolumePicture& volume, const ClusterPicture& cluster,
                    const std::set<std::string>& lost = {});

// Would a write succeed now? Enough nodes store it, and somebody may write: the bench, or the
// compute, which opens a volume for whoever asks.
bool TakesWrites(const VolumePicture& volume, const ClusterPicture& cluster);

// The worst over all volumes; -1 throughout without any.
struct ClusterSlack {
  quorum::Slack write;
  quorum::Slack read;
};
ClusterSlack SlackOf(const ClusterPicture& cluster);

// The difference that losing `lost` makes to one volume.
struct VolumeCost {
  VolumeSlack before;
  VolumeSlack after;
  bool BreaksWrite() const { return before.can_write && !after.can_write; }
  bool BreaksRead() const { return before.can_read && !after.can_read; }
  bool BreaksVotes() const { return !before.lacks_votes && after.lacks_votes; }
};
std::vector<VolumeCost> CostOfLosing(const ClusterPicture& cluster,
                                     const std::set<std::string>& lost);

}  // namespace hexad::launcher
