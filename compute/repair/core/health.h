// The health of every node and PG, from the nodes' reports and people's orders (docs/internals/repair.md). A
// pure function: `status`, `doctor` and the deciders all see the same.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/repair/core/spread_order.h"
#include "quorum/node_messages.h"

namespace hexad::compute {

// What people have said about a node. The register "orders" holds these.
struct NodeOrder {
  CommitTime held_until = {};  // its silence starts no repair before
  bool drained = false;        // it gives its segments away, and gets none
  Incarnation replaced = {};   // not 0: this disk of it gives its segments away
  NodeId by = {};              // to this node, if one is named
  friend bool operator==(const NodeOrder&, const NodeOrder&) = default;
};
using NodeOrders = std::map<NodeId, NodeOrder>;

// What a volume's name points to.
struct NamedVolume {
  std::string name;
  PgId first_pg;
};

// Which timelines are in use, as the registers said after the nodes had reported.
struct Catalog {
  std::map<TimelineId, NamedVolume> named;
  std::set<TimelineId> dropped;  // those in the reports whose drop is recorded
};

// What one look at the cluster has found.
struct ClusterView {
  ClusterId cluster;
  std::vector<quorum::RosterNode> founders;
  std::map<NodeId, AzId> nodes;                  // of the topology
  std::map<NodeId, quorum::DiskReport> reports;  // by the node that was asked; absent: no answer
  std::optional<NodeOrders> orders;              // absent: their register cannot be read
  CommitTime time;                               // of the wall clock
  // Absent: the names cannot be read, so every timeline counts as live.
  std::optional<Catalog> catalog = {};
  std::optional<SpreadOrder> spread = {};  // read with `orders`
};

enum class NodeState : uint8_t {
  kUp,
  kSilent,       // it does not answer this process
  kFresh,        // its disk belongs to no cluster yet
  kMisplaced,    // a fresh disk whose id or AZ contradicts the topology, the roster or a membership
  kForeign,      // it belongs to another cluster, or answers under another id
  kQuarantined,  // its directory went back in time
};

struct NodeHealth {
  NodeState state = NodeState::kSilent;
  AzId az;                 // by the roster, else by a membership, else by the topology
  Incarnation disk;        // 0 while it is silent
  bool founder = false;    // it holds a founder's seat, so it should vote
  NodeId seat;             // that seat
  bool votes = false;      // it is up, and its votes count
  bool az_silent = false;  // no node of its AZ answers
  NodeOrder order;
  Duration held;  // what is left of a hold
};

enum class MemberState : uint8_t {
  kWhole,      // it serves the PG; its copies may still be unhealthy
  kFilling,    // it copies, and answers nobody
  kEmpty,      // its disk is up, and has nothing of the PG
  kSilent,     // its node does not answer, or belongs to another cluster
  kOtherDisk,  // its node answers with another disk, or a quarantined one
};

// A copy is one timeline on one member. From best to worst:
enum class CopyState : uint8_t {
  kHealthy,  // it has all log, inherited log too, or keeps up with the writer
  kUnknown,  // it may differ from its peers, and its details could not be fetched
  kBehind,   // it lacks log: gossip or a rebuild brings it
  kCutOff,   // it does not hear the writer, or its peers
  kFull,     // its disk takes no writes
  kMissing,  // the member lacks the timeline
  kDamaged,
  kAbsent,  // unreachable, joining, quarantined, or another disk
};

// A live timeline's copy that is not healthy, on a member that responds.
struct CopyFault {
  CopyState state = CopyState::kBehind;
  quorum::CopyDamage damage = quorum::CopyDamage::kNone;
  Lsn log_end = {};
  bool lacks_log = false;
  bool readable = true;  // it counts in a read quorum
};

struct MemberHealth {
  MemberState state = MemberState::kSilent;
  bool installed = false;     // the newest membership is durable there
  quorum::FillProgress fill;  // kFilling
  // kSilent: min(write, copies - 1) other members have not heard it for so long. Absent: fewer miss it.
  std::optional<Duration> silent;
  CopyState all_copies = CopyState::kAbsent;  // no copy of this member is better
  std::map<TimelineId, CopyFault> faults;     // of single copies
  quorum::FillProgress rebuild;               // in place
  std::vector<TimelineId> releasable;  // clones that limit retention there, and no longer need to

  CopyState StateOf(TimelineId timeline) const;
  CopyState Worst() const;
};

// A disk with a segment of the PG, which the newest membership does not list.
struct OutDisk {
  NodeId node;
  bool installed = false;
  bool holds_data = false;
};

struct PgHealth {
  quorum::Membership membership;  // the newest that a node reports
  quorum::PgShape shape;
  uint64_t bytes = 0;                 // of the largest segment
  std::vector<MemberHealth> members;  // as in `membership`
  std::vector<OutDisk> out;
  quorum::MemberSet up;          // whole, filling or empty
  quorum::MemberSet whole;       // joining disks too
  quorum::MemberSet healthy;     // every live copy is: only these count for a write quorum
  quorum::MemberSet readable;    // these count for a read quorum
  quorum::MemberSet unchecked;   // their digests do not suffice: the survey must fetch their copies
  quorum::MemberSet listed;      // they serve, and have listed all their copies
  std::set<TimelineId> written;  // listed timelines whose writer a member hears
  bool in_force = false;         // a write quorum has installed it, or it is the first
  bool lost = false;             // the whole members make no read quorum

  // No change is under way, and every copy is healthy.
  bool IsWhole() const;
  // `healthy` and `readable` for one timeline. TimelineId() stands for those without faults.
  quorum::MemberSet HealthyFor(TimelineId timeline) const;
  quorum::MemberSet ReadableFor(TimelineId timeline) const;
};

// A timeline that nodes store, and that no name points to.
struct StrayTimeline {
  TimelineId timeline;
  std::string name;  // in its manifest; may be empty
  std::map<NodeId, std::vector<PgId>> copies;
  bool is_clone = false;
  bool has_live_clones = false;
};

struct ClusterHealth {
  std::vector<quorum::RosterNode> founders;
  std::map<NodeId, NodeHealth> nodes;  // of the topology
  std::vector<PgHealth> pgs;           // by id; those that a live timeline uses
  std::vector<quorum::Voter> voters;   // all that the nodes know
  std::vector<StrayTimeline> dropped;  // the repairer deletes these
  std::vector<StrayTimeline> orphans;  // no drop is recorded: they block nothing, and are kept
  std::vector<std::string> vanished;   // volumes with a PG that no responding node stores

  size_t PgsNotWhole() const;
};

ClusterHealth AssessHealth(const ClusterView& view);

}  // namespace hexad::compute
