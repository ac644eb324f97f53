// What a repair asks of a storage node as a whole, and what the node reports (docs/internals/repair.md), as
// plain structs. proto/repair_codec.h turns them into bytes; the simulator passes them as they are.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "quorum/base/disk_space.h"
#include "quorum/base/instant.h"
#include "quorum/copy_report.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"
#include "quorum/stamps.h"

namespace hexad::quorum {

// The pages of a PG.
struct PgShape {
  uint32_t page_size = 0;
  PageNo first_page;
  uint32_t page_count = 0;
  friend bool operator==(const PgShape&, const PgShape&) = default;
};

// --- reports -------------------------------------------------------------------------------------

struct FillProgress {
  uint64_t pages = 0;  // of all timelines, as far as they are known yet
  uint64_t pages_left = 0;
  uint64_t bytes = 0;      // copied by this process
  Duration running;        // since it began with that
  bool caught_up = false;  // it lacks less than a second of log
  std::string trouble;     // why it does not get on; empty if it does
};

// One segment. Its disk is out if `membership` does not list it.
struct SegmentReport {
  Membership membership;  // durable there
  PgShape shape;
  uint32_t timelines = 0;  // none at a disk that has let go, or that missed the PG's creation
  std::optional<FillProgress> fill;  // while it is not whole
  uint64_t bytes = 0;                // on the disk, roughly
  // By timeline; none while the segment fills. See kCopiesListedInFull.
  std::vector<CopyReport> copies = {};
  uint64_t unlisted_digest = 0;  // of the other copies; 0 if there are none
  // The timeline that is being rebuilt in place; 0 if none.
  TimelineId rebuilding = {};
  FillProgress rebuild = {};

  bool HasUnlistedCopies() const { return !fill.has_value() && timelines > copies.size(); }
};

// A peer that has not answered this node's gossip for so long.
struct SilentPeer {
  NodeId node;
  Duration silent;
};

struct DiskReport {
  NodeId node;
  AzId az;
  Incarnation incarnation;
  ClusterId cluster;               // 0: fresh
  std::vector<RosterNode> roster;  // the founders, with the disks that they had then
  bool votes = true;               // false: it was admitted to no seat, or knows that it lost it
  std::vector<Voter> voters;       // seats that another disk holds by now
  NodeId seat = {};                // that it votes for; empty: the one with its own id
  bool quarantined = false;        // its directory went back in time: it serves and votes no more
  bool disk_full = false;
  std::optional<uint64_t> free_bytes;
  std::vector<SilentPeer> silent;
  std::vector<SegmentReport> segments;  // if they were asked for
  // Why it is quarantined. One that was found late stays after the discard, until the process ends.
  std::optional<Rollback> rollback = {};
  bool corrupts_writes = false;  // found by a fill; kept until the process ends
  RegisterFloors floors = {};
  uint32_t level = 0;    // of the cluster (proto/release.h); the node's host fills it in
  DiskSpace space = {};  // likewise
};

// --- orders --------------------------------------------------------------------------------------

// A membership that was decided. A member or joining disk without a segment of the PG makes one. The
// answer comes at once; the node's reports show when the membership is durable.
struct InstallMembership {
  ClusterId cluster;
  Membership membership;
  PgShape shape;
  // The membership is in force: a disk that is out gives its data up. It keeps the membership, and
  // tells it to whoever still asks.
  bool let_go = false;
  // Not 0, after a lost quorum: this member has no segment yet. It is silent until it holds all that
  // so many whole members hold.
  uint32_t fill_from = 0;
  // Clones that all members of their PGs store. They no longer limit their ancestors' retention.
  std::vector<TimelineId> release = {};
};

// A member copies what it lacks of these timelines, and of their ancestors, from its peers. It makes
// the segment if it has none. The response comes at once; reports show the progress. The repairer
// repeats the order while a copy is unhealthy, so the member need not remember it across a restart.
struct RebuildCopies {
  ClusterId cluster;
  Membership membership;
  PgShape shape;
  std::vector<TimelineId> timelines;
};

// Deletes a dropped timeline in these PGs. What its clones inherit stays. Idempotent.
struct DropCopies {
  ClusterId cluster;
  TimelineId timeline;
  std::vector<PgId> pgs;
};

// Expires the history of volumes that have no writer (docs/internals/forks.md). A segment skips a volume if
// it is in another epoch or a writer is connected. The response comes at once; reports show R.
struct ExpireHistory {
  struct Volume {
    Envelope first_pg;  // its epoch has begun at a write quorum of every PG
    Lsn retain_from;    // for the first PG: the R to store
    Lsn pgmrpl;         // for all PGs: an R that a write quorum has stored
    friend bool operator==(const Volume&, const Volume&) = default;
  };
  ClusterId cluster;
  std::vector<Volume> volumes;
};

// Promise BallotFloor(healing) for every register, and remember these voters. Answered when that is
// durable. A disk that does not vote refuses, unless `admit` is set and `voters` names it: then it votes.
struct RaiseFloor {
  ClusterId cluster;
  uint32_t healing = 0;
  std::vector<Voter> voters;
  bool admit = false;
  RegisterFloors floors = {};  // it raises its own to these as well
};

// After a lost quorum: the node leaves cluster `from` for `to`, with all that it holds. `roster`
// names the voters of `to`. Idempotent.
struct Reform {
  ClusterId from;
  ClusterId to;
  std::vector<RosterNode> roster;
};

}  // namespace hexad::quorum
