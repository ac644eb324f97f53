// What `hexad recover` will do after a lost quorum, and what it can prove (docs/guides/cluster.md, "A
// quorum is lost"). Pure: a survey in, a plan out.
//
// The surviving disks move to a new cluster id, so that no lost disk is ever believed again. Every
// lost node gets an empty disk, which takes the lost disk's places and copies what the survivors hold.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/recovery/survey.h"

namespace hexad::control {

// Above every membership epoch that the lost disks may have decided among themselves.
inline constexpr uint32_t kEpochJump = 1'000'000;

// The cluster id that a node has on its way into cluster `to` (new_cluster.h).
ClusterId StagingId(ClusterId to, const NodeId& node);

enum class DiskState : uint8_t {
  kSurvives,
  kEmpty,  // the node answers with a new disk
  kLost,   // the node does not answer: its folder is moved aside
};

struct PlannedNode {
  NodeId node;
  AzId az;
  DiskState state = DiskState::kLost;
  Incarnation disk;      // in the new cluster; 0 until a lost node has started with an empty folder
  bool founder = false;  // it holds a seat in the new cluster
  // kLost, once its folder was moved aside: where to. Empty if it had no data.
  std::optional<std::string> kept_at = {};
  bool vacant = false;  // kLost, and it cannot start: no disk has the id `disk`
  bool quarantined = false;

  // Its data is used although its directory went back in time.
  bool IsSalvaged() const { return quarantined && state != DiskState::kLost; }
  friend bool operator==(const PlannedNode&, const PlannedNode&) = default;
};

// A PG of which some whole segment is left.
struct PlannedPg {
  struct Place {
    NodeId node;
    bool keeps = false;  // false: the node's disk is filled
    friend bool operator==(const Place&, const Place&) = default;
  };
  PgId pg;
  MembershipEpoch epoch;
  uint32_t write = 0;
  quorum::PgShape shape;
  std::vector<Place> places;
  bool proven = false;  // every acknowledged record is on the disks that keep it

  std::vector<NodeId> Keepers() const;
  friend bool operator==(const PlannedPg&, const PlannedPg&) = default;
};

// From best to worst.
enum class Fate : uint8_t {
  kWhole,    // nothing acknowledged is missing
  kMayLack,  // it opens at `commit`; later commits may have been acknowledged
  kCut,      // as kMayLack, with parts of later commits or global tables: a clone takes its name
  kGone,     // its name becomes free
};

struct PlannedVolume {
  std::string name;
  TimelineId timeline;  // 0: only the cluster's folder remembers the volume
  Fate fate = Fate::kWhole;
  std::vector<PgId> pgs = {};       // in the order of its pages
  quorum::CommitPoint commit = {};  // kMayLack, kCut
  Lsn heard = {};                   // the highest VDL that a surviving disk heard
  Lsn writer_vdl = {};              // None(): no compute could tell
  Lsn unchecked_below = {};         // as WholeLog says it
  bool name_given_back = false;     // the surviving registers did not have it
  std::string why_gone = {};
  TimelineId clone = {};  // kCut: the timeline that takes the name
  friend bool operator==(const PlannedVolume&, const PlannedVolume&) = default;
};

struct Plan {
  std::vector<ClusterId> from;  // more than one after a recovery that was given up half-way
  ClusterId to;
  std::vector<PlannedNode> nodes;
  std::vector<PlannedPg> pgs;
  std::vector<PlannedVolume> volumes;            // by name
  std::map<std::string, std::string> registers;  // the survivors' newest values
  bool quorum_lost = false;                      // some PG or register has no write quorum
  bool registers_proven = true;                  // every register has a read quorum

  // Something that was acknowledged may be missing.
  bool IsUnsafe() const;
  bool HasGlobalTables(const std::string& volume) const;
  // Is a disk with this cluster id fresh, or somewhere between `from` and `to`?
  bool Covers(const NodeId& node, ClusterId cluster) const;
  const PlannedNode* FindNode(const NodeId& node) const;  // nullptr: it was added later
  const PlannedPg* FindPg(PgId pg) const;                 // nullptr: no disk is left of it
  // REQUIRES of these two: every node has its disk.
  quorum::Membership MembershipOf(const PlannedPg& pg) const;
  std::vector<quorum::RosterNode> Roster() const;
  friend bool operator==(const Plan&, const Plan&) = default;
};

// `seed` draws the new ids. `unfinished`: a plan that cannot be completed because another disk was
// lost; its verdicts stay, as the disks that it filled would hide them. Quarantined disks count
// as lost, unless the plan is unsafe without them.
absl::StatusOr<Plan> MakePlan(const Survey& survey, ClusterId cluster, uint64_t seed,
                              const std::optional<Plan>& unfinished = std::nullopt);

// Does `next` give up a node or promise less of a volume than the plan that somebody agreed to?
bool IsWorse(const Plan& next, const Plan& agreed);

}  // namespace hexad::control
