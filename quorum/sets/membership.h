// Who holds a PG: its members, their quorum set, and the epoch that versions both. And the
// geometry: which PGs a timeline's pages live in.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/sets/quorum_set.h"
#include "quorum/sets/replication.h"

namespace hexad::quorum {

struct Member {
  NodeId node;
  AzId az;
  Incarnation incarnation;  // of the disk that was admitted; another one counts for no quorum

  friend bool operator==(const Member&, const Member&) = default;
};

// One place of a PG goes from the leaving disk to the joining one (docs/internals/repair.md).
struct Replacement {
  uint8_t leaving = 0;  // indices of Membership::members
  uint8_t joining = 0;
  bool both = false;      // false: the joining disk copies, and counts nowhere
  MembershipEpoch since;  // the first epoch of this change: what the disk held before is void

  friend bool operator==(const Replacement&, const Replacement&) = default;
};
inline constexpr size_t kMaxReplacements = 2;

// A PG's members at one membership epoch (Verbitski 2018, section 4.1). The first copies() members
// hold the PG's places; joining disks follow them, in the order of `replacing`.
//
// Each choice of one disk from every pair whose `both` is set gives a set of copies() disks. A write
// needs `write` of each such set, and a read needs a read quorum of each.
struct Membership {
  PgId pg;
  MembershipEpoch epoch{1};
  uint32_t write = 4;  // of copies()
  std::vector<Member> members;
  std::vector<Replacement> replacing = {};  // empty: stable

  size_t copies() const { return members.size() - replacing.size(); }
  QuorumSet Quorums() const;  // REQUIRES: Check() is OK
  // The member that is this disk. An incarnation of 0, on either side, stands for any disk of the node.
  std::optional<int> IndexOf(const NodeId&, Incarnation) const;
  // The node's member; the joining one while a node's new disk replaces its old one.
  std::optional<int> IndexOf(const NodeId&) const;
  // The change in which this member joins, or leaves; nullptr if there is none.
  const Replacement* Joining(int member) const;
  const Replacement* Leaving(int member) const;
  // False for a joining disk that still copies: it is sent no log, and asked for nothing.
  bool Counts(int member) const;
  std::vector<AzId> AzOf() const;
  absl::Status Check() const;  // sizes, duplicate disks, changes, and that its quorums overlap
  friend bool operator==(const Membership&, const Membership&) = default;
};

// A volume's name, wherever it comes from: 1 to kMaxVolumeNameBytes of [a-z0-9_-], first a letter
// or a digit. 63 is what a PostgreSQL client can send as a database's name. INVALID_ARGUMENT.
inline constexpr size_t kMaxVolumeNameBytes = 63;
absl::Status CheckVolumeName(std::string_view name);

// How far a volume can go back: what is older than the window, or behind so much younger log, may
// be forgotten. The tighter of the two counts. Each node of a PG keeps the log that is retained: an
// hour of overwriting a small table may be a thousand times the table.
struct Retention {
  int64_t window_ms = int64_t{60} * 60 * 1000;
  // This value stands for a limit that follows the disks. Releases before 0.4.0 take it literally.
  static constexpr uint64_t kAutomaticLog = uint64_t{1} << 30;
  uint64_t log_bytes = kAutomaticLog;
  absl::Status Check() const;  // INVALID_ARGUMENT: a window below zero, or of centuries
  friend bool operator==(const Retention&, const Retention&) = default;
};

// A place in the log, for telling what is older than the window.
struct RetentionMark {
  Lsn lsn;                 // a CPL
  CommitTime time;         // of that commit
  uint64_t log_bytes = 0;  // that all writers of the timeline had issued up to it
  friend bool operator==(const RetentionMark&, const RetentionMark&) = default;
};
inline constexpr size_t kMaxRetentionMarks = 128;

// What a timeline is and where its pages live. Kept by the segments of its first PG under that PG's
// write quorum, fenced by the timeline's own epochs: only its one writer changes it.
struct Manifest {
  TimelineId timeline;
  std::string name;
  uint32_t page_size = 4096;
  uint32_t pages_per_pg = 262144;   // 1 GiB of 4 KiB pages
  GeometryEpoch geometry_epoch{1};  // raised by every change of what follows
  Retention retention;
  // R, the retention floor: nobody reads or forks below it. No segment's GC floor is higher than
  // the R that some write quorum of the first PG keeps (docs/internals/forks.md).
  Lsn retained_from;
  std::vector<RetentionMark> marks;  // by LSN; the first may lie at or below R
  EpochId written_in;                // whose Begin wrote this; set by the segment that keeps it
  std::vector<Membership> pgs;       // PG i holds pages [i * pages_per_pg, (i + 1) * pages_per_pg)
  ReplicationState replication;

  absl::Status Check() const;
  // Of two manifests of a timeline the newer one counts. An epoch that sent a record had its Begin,
  // with its manifest, on a write quorum of the first PG; so any read quorum shows a manifest that
  // is at least as new.
  bool IsNewerThan(const Manifest& other) const {
    return std::pair(written_in, geometry_epoch) >
           std::pair(other.written_in, other.geometry_epoch);
  }
  // Index into `pgs` of the PG that holds a page; may be >= pgs.size(): the volume must grow first.
  size_t PgIndexOf(PageNo page) const { return page.value() / pages_per_pg; }
  PageNo FirstPageOf(size_t pg_index) const {
    return PageNo(static_cast<uint32_t>(pg_index * pages_per_pg));
  }
  friend bool operator==(const Manifest&, const Manifest&) = default;
};

// A node that can hold segments.
struct RosterNode {
  NodeId node;
  AzId az;
  Incarnation incarnation;
  friend bool operator==(const RosterNode&, const RosterNode&) = default;
};

// The id of a timeline's PG number `index`.
PgId MakePgId(TimelineId timeline, uint32_t index);

inline constexpr int kAzsPerPg = 3;  // 2017, section 2.1: an AZ may fail, and one more node

// Rendezvous hashing: `copies` nodes for `key`, spread evenly over three AZs (two per AZ for six;
// one or two copies take as many AZs), by AZ and then by name. Of more than three AZs the key picks
// three. Adding a node moves only what the new node wins. FAILED_PRECONDITION says what is missing
// if there are too few AZs with enough nodes; INVALID_ARGUMENT if `copies` cannot be spread evenly.
absl::StatusOr<std::vector<Member>> PlaceSegments(uint64_t key,
                                                  const std::vector<RosterNode>& roster,
                                                  int copies);

// The node among `nodes` that the same hashing prefers for `key`. REQUIRES: there is one.
NodeId PreferredNode(uint64_t key, const std::vector<NodeId>& nodes);

}  // namespace hexad::quorum
