// What happens in a simulated world, as its checkers see it: facts, told once, when they become
// true. Pointers are valid only while the event is being told.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "backtrack/opening.h"
#include "compute/repair/core/spread_order.h"
#include "files/core/types.h"
#include "quorum/base/bytes.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "quorum/node_messages.h"
#include "quorum/stamps.h"
#include "quorum/writer/volume_writer.h"
#include "storage-node/log/store_batch.h"
#include "storage-node/store/segment_store.h"

namespace hexad::sim {

// A storage node, by its place in the roster. In events it names a disk: a node's first disk has the
// node's number, and in runs with repairs each further disk has the next free one.
using NodeIndex = size_t;
inline constexpr size_t kMostDisks = 64;
inline constexpr uint64_t kFirstIncarnation = 100;  // of disk 0; the other disks follow
// One compute process from its start to its end; never reused.
using ProcessId = uint64_t;

// What an MTR does to one page, as the one who made it knows it.
struct PageWrite {
  PageNo page;  // of a truncate: the first page that reads as zeros
  quorum::RecordKind kind = quorum::RecordKind::kDelta;
  uint32_t offset = 0;
  std::string bytes;
};

// A writer gave an MTR its LSNs [first, commit]. From now on its outcome is unknown.
struct MtrIssued {
  ProcessId writer = 0;
  EpochId epoch;
  Lsn first;
  Lsn commit;
  const std::vector<PageWrite>* writes = nullptr;
  CommitTime time;
};

// Its writer told a client that it is durable.
struct MtrAcked {
  ProcessId writer = 0;
  EpochId epoch;
  Lsn commit;
};

// Its writer told a client COMMIT_UNKNOWN or FENCED: all or nothing of it may be in the history.
struct MtrUnknown {
  ProcessId writer = 0;
  Lsn commit;
};

struct VdlMoved {
  ProcessId writer = 0;
  EpochId epoch;
  Lsn vdl;
};

// An opening ended: this process is the volume's writer.
struct EpochOpened {
  ProcessId writer = 0;
  const quorum::WriterStart* start = nullptr;
};

// A process may read at `read_point` from now on, under `epoch`. `snapshot`: it opened read-only.
struct ReadPointOffered {
  ProcessId reader = 0;
  EpochId epoch;
  Lsn read_point;
  bool snapshot = false;
  const quorum::Path* history = nullptr;  // that the read point lies on
  bool only_announced = true;             // it does not look for commits above the heard VDL
};

// A snapshot or a clone begins to look for the newest commit.
struct NewestAsked {
  uint64_t reader = 0;  // its process, or the clone's timeline
};

// It has found this one, and does not doubt it.
struct NewestShown {
  uint64_t reader = 0;
  Lsn commit;
};

// The lowest read point that a process holds open, as it tells its writer; None(): it holds none.
struct ReadPointsHeld {
  ProcessId reader = 0;
  Lsn lowest;
};

// An opening gave up. INTERNAL and DATA_LOSS are no outcome of tolerated faults.
struct OpeningGivenUp {
  ProcessId writer = 0;
  absl::Status why;
};

// A process goes back: from now on every epoch that it begins forks there, until BacktrackEnded or
// its end.
struct BacktrackAsked {
  ProcessId process = 0;
  backtrack::ForkTarget target;
};

// OK: under `epoch`, which EpochOpened has told of, the volume ends at `forked_at`.
struct BacktrackEnded {
  ProcessId process = 0;
  EpochId epoch;
  absl::Status status;
  Lsn forked_at;
  std::optional<Lsn> first_left;
};

struct WriterFenced {
  ProcessId writer = 0;
  EpochId epoch;
};

// A segment gave this page, and its reader believed it; or a process gave it to its reader.
struct PageAnswered {
  ProcessId reader = 0;
  std::optional<NodeIndex> node;  // nothing: from what the process knows
  PageNo page;
  Lsn read_point;
  Lsn page_lsn;
  std::string_view bytes;
  const quorum::Path* history = nullptr;  // that its reader reads
};

// A segment refused to give a page.
struct PageRefused {
  NodeIndex node = 0;
  const quorum::Refused* refused = nullptr;
};

// An opening asks a segment for something.
struct OpeningAsked {
  ProcessId opener = 0;
  NodeIndex node = 0;
  const quorum::SegmentRequest* request = nullptr;
};

// An opening asks the first segment to begin its epoch: these answers count to it now.
struct OpeningBegins {
  ProcessId opener = 0;
  EpochId epoch;
  const std::vector<backtrack::OpeningCount>* counts = nullptr;
};

// This answer has reached an opening.
struct OpeningHeard {
  ProcessId opener = 0;
  NodeIndex node = 0;
  const quorum::SegmentAnswer* answer = nullptr;
};

// A writer's stream carries this answer away.
struct SegmentReplied {
  NodeIndex node = 0;
  const quorum::SegmentAnswer* answer = nullptr;
  bool restored = false;  // its disk went back in time, so it may contradict its earlier responses
};

// The node's disk holds this batch, fsynced.
struct BatchPersisted {
  NodeIndex node = 0;
  const storage_node::StoreBatch* batch = nullptr;
};

// The node's disk had no space for this batch.
struct BatchRefused {
  NodeIndex node = 0;
  const storage_node::StoreBatch* batch = nullptr;
  bool for_recovery = false;  // it stores a Refill
};

struct NodeStarted {
  NodeIndex node = 0;
  const storage_node::SegmentStore* disk = nullptr;  // as it finds it; durable from now on
};

struct NodeStopped {
  NodeIndex node = 0;
};

// Something that was durable on this node may be gone or wrong from now on.
struct DiskHarmed {
  NodeIndex node = 0;
};

// The disk went back to an earlier copy of itself. DiskHarmed precedes this.
struct DiskRestored {
  NodeIndex node = 0;
};

struct StampsSent {
  NodeIndex node = 0;
  const quorum::StampHistory* history = nullptr;
};

struct RollbackFound {
  NodeIndex node = 0;
  bool served = false;
};

// The node asks for an empty disk in place of this quarantined one.
struct DiskDiscarded {
  NodeIndex node = 0;
};

// From now on the disk may ignore read holds: its clock jumped, it ran low, or it rebuilds a copy.
struct HoldsWaived {
  NodeIndex node = 0;
};

// A node receives this order.
struct ExpiryOrdered {
  const quorum::ExpireHistory* order = nullptr;
};

// Faults have stopped; `everywhere`: for all nodes, otherwise for a core of them.
struct Healed {
  bool everywhere = false;
};

// A write quorum of every PG holds this clone of `parent`, the volume or another clone.
struct CloneMade {
  TimelineId timeline;
  TimelineId parent;  // 0: it is a new, empty volume
  const quorum::Manifest* manifest = nullptr;
  Lsn forked_at;  // None(): the parent had no commit
};

// It was not made. INTERNAL and DATA_LOSS are no outcome of tolerated faults.
struct CloneFailed {
  TimelineId timeline;
  absl::Status why;
};

// Whoever had it does not want it any more: its segments are told one by one.
struct CloneDropped {
  TimelineId timeline;
};

// Of a clone what the events above are of the volume, where they name no timeline.
struct Event;
struct OfClone {
  TimelineId timeline;
  const Event* event = nullptr;
};

// A client begins a transaction of SQL that will write: these are its statements.
struct SqlBegun {
  ProcessId process = 0;
  uint64_t number = 0;  // no two have the same
  const std::vector<std::string>* statements = nullptr;
};

enum class SqlFate : uint8_t {
  kCommitted,
  kRefused,  // rolled back, by the client or for it
  kUnknown,  // all or nothing of it may be there
};

// What its client was told of it. `answer`: of all statements, one after the other.
struct SqlEnded {
  ProcessId process = 0;
  uint64_t number = 0;
  SqlFate fate = SqlFate::kUnknown;
  const std::string* answer = nullptr;
};

// A client was answered a query, by a database in which `newest` was the last transaction.
struct SqlAnswered {
  ProcessId process = 0;
  uint64_t newest = 0;
  const std::string* query = nullptr;
  const std::string* answer = nullptr;
  bool sees_own = true;  // what this client has committed, or read on a replica, before
};

// The whole database as transaction `number`, which was committed then, had found it.
struct SqlDatabaseSeen {
  ProcessId process = 0;
  uint64_t number = 0;
  const std::vector<uint64_t>* ledger = nullptr;  // the transactions in it, in their order
  const std::string* integrity = nullptr;         // what SQLite's own check says
  std::string_view image;
};

struct FileOperation;
struct FileSeen;

// A process mounts its volume for writing: all of its MTRs belong to this mount.
struct FilesMounted {
  ProcessId process = 0;
  uint64_t mount = 0;
};

// A client's operation on files has happened (files_workload.h), as the next one of its mount.
struct FileDone {
  uint64_t mount = 0;
  const FileOperation* operation = nullptr;
};

// A client was told that everything up to this operation of its mount is durable.
struct FilesSynced {
  uint64_t mount = 0;
  uint64_t number = 0;
  Lsn vdl;  // at that moment
  compute::files::Scope scope = compute::files::Scope::kAll;
};

// What a client read after operation `number` of its mount, durable or not.
struct FileRead {
  uint64_t mount = 0;
  uint64_t number = 0;
  compute::files::Ino file;
  uint64_t offset = 0;
  uint64_t size = 0;
  const std::string* bytes = nullptr;
};

// All files of the volume, as of a read point.
struct FilesSeen {
  ProcessId process = 0;
  Lsn read_point;
  uint64_t mount = 0;  // of a writer that has just come: its operations go on from here
  const std::vector<FileSeen>* files = nullptr;  // none: nobody ever wrote to the volume
  const std::string* problem = nullptr;          // why they cannot be seen; empty: they can
};

// A decider tells a node of this membership, as one that was decided.
struct MembershipTold {
  const quorum::Membership* membership = nullptr;
};

// A process asks a voter to accept this spread order. It may never be decided.
struct SpreadProposed {
  const compute::SpreadOrder* order = nullptr;
  const std::map<NodeId, AzId>* nodes = nullptr;  // the whole cluster
};

// The disk joins the PG: all that it held of it is void. Told before the write that says so.
struct FillBegan {
  NodeIndex node = 0;
  PgId pg;
};

// The disk fills no more, durably: it is whole, or it is out. Told after the write that says so.
struct FillEnded {
  NodeIndex node = 0;
  PgId pg;
  bool whole = false;
};

// A process begins to read or change a name; it has one call at a time.
struct NameAsked {
  ProcessId process = 0;
  const std::string* key = nullptr;
};

// Its call has ended well, with this value.
struct NameTold {
  ProcessId process = 0;
  const std::string* key = nullptr;
  const std::string* value = nullptr;
};

// Its read was aborted, and RegisterClient::Peek then returned this value.
struct NamePeeked {
  ProcessId process = 0;
  const std::string* key = nullptr;
  const std::string* value = nullptr;
};

// --- only with --lease; instants are world time

struct TermBegan {
  ProcessId process = 0;
  EpochId epoch;
  Instant at;
};

struct LeaseExtended {
  EpochId epoch;
  Instant until;
};

// Nothing serves under this process's leases any more.
struct LeaseReturned {
  ProcessId process = 0;
};

struct LeasedReadStarted {
  ProcessId process = 0;
  uint64_t read = 0;
};

struct LeasedReadServed {
  ProcessId process = 0;
  uint64_t read = 0;
  EpochId epoch;
  Lsn vdl;
};

struct Event
    : std::variant<MtrIssued, MtrAcked, MtrUnknown, VdlMoved, EpochOpened, ReadPointOffered,
                   OpeningGivenUp, WriterFenced, PageAnswered, SegmentReplied, BatchPersisted,
                   NodeStarted, NodeStopped, HoldsWaived, ExpiryOrdered, DiskHarmed, Healed,
                   ReadPointsHeld, PageRefused, OpeningAsked, OpeningHeard, OpeningBegins,
                   BacktrackAsked, BacktrackEnded, CloneMade, CloneFailed, CloneDropped, OfClone,
                   SqlBegun, SqlEnded, SqlAnswered, SqlDatabaseSeen, FileDone, FilesSynced,
                   FileRead, FilesSeen, MembershipTold, FillBegan, FillEnded, NameAsked, NameTold,
                   FilesMounted, DiskRestored, StampsSent, RollbackFound, DiskDiscarded, TermBegan,
                   LeaseExtended, LeaseReturned, LeasedReadStarted, LeasedReadServed, BatchRefused,
                   SpreadProposed, NamePeeked, NewestAsked, NewestShown> {
  using variant::variant;
};

inline constexpr Duration kSimHoldTtl = Duration::Millis(400);  // also the nodes' grace period
inline constexpr ClusterId kClusterId(7);

// The volume that the checkers know; other timelines are clones of it.
inline constexpr TimelineId kVolume(0xA11CE);

// Where a timeline begins. What lies at or below its fork is its parent's.
struct TimelineRoot {
  TimelineId timeline = kVolume;
  Lsn forked_at;  // None(): it is no clone, or one of an empty volume
};

}  // namespace hexad::sim
