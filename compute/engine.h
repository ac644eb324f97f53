// What an engine needs of a Hexad volume, in one header: open it, change pages atomically, learn
// when a commit is durable, read pages as of a read point.
//
//   auto cluster = Cluster::Connect(topology, Duration::Seconds(5)).value();
//   auto volume = cluster->Open("main", {}).value();
//   Mtr mtr = volume->BeginMtr();
//   mtr.Write(PageNo(7), 128, "bytes");              // INVALID_ARGUMENT outside the page
//   Lsn lsn = volume->Commit(std::move(mtr)).value(); // returns at once: ordered, not yet durable
//   volume->WaitDurable(lsn, Duration::Seconds(5));   // OK, or COMMIT_UNKNOWN: see below
//
// Errors, four kinds only (core/user_error.h; the first word of the message):
//   RETRY           nothing happened; do it again
//   READ_ONLY       nothing happened; no write quorum, full disks, or opened read-only
//   COMMIT_UNKNOWN  it was sent, but a quorum did not confirm in time; it may yet become durable
//   FENCED          another writer has taken the volume; this handle is dead for ever
// Other codes (INVALID_ARGUMENT, OUT_OF_RANGE, NOT_FOUND, DATA_LOSS) speak of the arguments or of
// one page, not of a commit's fate.
//
// Thread-safety: Volume and Cluster may be used from any thread; an Mtr belongs to one.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "backtrack/clone.h"
#include "backtrack/commit_lookup.h"
#include "compute/cache/core/cache_terms.h"
#include "compute/core/commit_receipts.h"
#include "compute/core/histogram.h"
#include "compute/core/mtr.h"
#include "compute/core/page_snapshot.h"
#include "compute/core/user_error.h"
#include "compute/core/volume_policy.h"
#include "compute/failover/core/lease_terms.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"
#include "quorum/sets/membership.h"
#include "quorum/writer/volume_writer.h"
#include "topology/topology.h"

namespace hexad::compute {

using backtrack::Freshness;

struct OpenOptions {
  // For a look at a volume's role, history or kind of contents, which must not wait for a commit.
  static OpenOptions ForInspection(Duration timeout = Duration::Seconds(15)) {
    OpenOptions options;
    options.read_only = true;
    options.freshness = Freshness::kBestEffort;
    options.open_timeout = timeout;
    return options;
  }

  bool read_only = false;  // fences no live writer, and reads at the newest commit: see `freshness`
  bool automatic = false;  // keep off while another writer is heard (UNAVAILABLE)
  Duration open_timeout = Duration::Seconds(15);
  // How long Commit holds back for back-pressure, and how long a commit may lack its quorum before
  // it is called COMMIT_UNKNOWN.
  Duration commit_timeout = Duration::Seconds(10);
  size_t cache_bytes = 128 << 20;
  // Go back there with the first epoch (Volume::Backtrack). The opening fails if that cannot be.
  std::optional<backtrack::ForkTarget> backtrack;
  quorum::WriterOptions writer;
  std::stop_token stop;  // ends an opening that is under way: UNAVAILABLE
  // See WriterLease. Ignored if `read_only`. With or without a lease of its own, a writer opens only
  // after its predecessor's has ended, which can take 5 s of `open_timeout`.
  LeaseOptions lease = {};
  // If `read_only`: how status and logs name this handle's read holds. Default: program and pid.
  std::string reader_name = {};
  // For replayers (docs/internals/replication.md). A writer opens only a volume of this role. A reader that
  // names a term also opens a volume without a complete state, and sees it empty.
  quorum::RoleClaim claim = {};
  // With `read_only`: applies the log to cached pages, instead of polling for the VDL and dropping
  // the cache when it moves (docs/internals/replication.md). vdl() is the applied LSN, and PinReadPoint
  // asks nobody. OnDurable takes any LSN, and waits until it is applied: RETRY if it is not on the
  // history. A wait for vdl().Next() ends at every move, also a backtrack.
  bool follow = false;
  AzId zone = {};  // its nodes serve the reads while they respond; default: the nearest zone
  // Keeps the pages that do not fit in `cache_bytes` on a local disk (docs/guides/caches.md). Off by default.
  CacheFileOptions cache_file = {};
  // With `read_only`, without `follow`: the one LSN at which pages will be read. Both caches then hold
  // the pages as of that LSN, instead of the newest. A read elsewhere is INVALID_ARGUMENT.
  std::optional<Lsn> only_at = {};
  // With `read_only`. By default the handle has every commit that was acknowledged before it was
  // opened. If the writer died and no write quorum can confirm its last commit, Open is UNAVAILABLE.
  Freshness freshness = Freshness::kConfirmed;
  // With `backtrack`: how far the writers' clocks are ahead of this machine's.
  Duration clock_offset = {};
};

enum class VolumeMode : uint8_t { kOpening, kReadWrite, kReadOnly, kFenced };
std::string_view NameOf(VolumeMode mode);  // "opening", "read-write", "read-only", "fenced"

// Of a segment, as its volume's writer sees it: "down", "untrusted", "lagging" or "up".
std::string_view StateOf(const quorum::PgDescription::MemberState& segment);

// Of a handle with OpenOptions::follow.
struct FollowStatus {
  // How long ago it last had every commit that a segment had reported as durable; zero if it has
  // them now. It grows while no segment responds. Nothing until that has happened once.
  std::optional<Duration> lag;
  uint64_t applied_commits = 0;
  uint64_t jumps = 0;  // times that it dropped its cache, because it could not apply the log
};

struct VolumeStatus {
  std::string name;
  VolumeMode mode = VolumeMode::kOpening;
  std::string reason;  // why it is not read-write, for people
  EpochId epoch;
  bool sealed = false;  // the epoch is promised and has not begun: it only reads
  Lsn vdl;
  Lsn vcl;
  Lsn last_issued;
  // One more than the highest page that this process wrote or found written.
  uint64_t pages_seen = 0;
  std::optional<quorum::PgPath> history;  // of `epoch`, as the first PG has it
  quorum::Manifest manifest;
  std::vector<quorum::PgDescription> pgs;
  std::optional<CommitTime> epoch_began;  // if this process began it: before its first commit
  std::optional<FollowStatus> following = {};
  ReadStatistics reads = {};
  // Of a read-only handle: its last poll could not confirm the commits between `vdl` and this LSN,
  // which may have been acknowledged. None(): there are none, or Freshness::kAnnounced did not look.
  Lsn unconfirmed_to = {};
  uint64_t log_limit_bytes = 0;  // in force now: a writer's automatic limit follows the disks

  bool is_branch = false;  // these two are as in VolumePolicy
  int64_t past_copy_ms = 0;

  // Nothing unless that limit, and not age, has moved the retention floor. Then it is how far the
  // retained commits reach back from the newest.
  std::optional<Duration> ShortenedWindow() const;
};

// Counted since the volume was opened by this process.
struct VolumeStatistics {
  uint64_t mtrs = 0;
  uint64_t records = 0;
  Histogram boxcar_bytes;  // of boxcars sealed, each counted once
  Histogram commit_us;     // from OnDurable (called right after Commit) to durable
  // Time from a boxcar's sealing to its k-th ack; [0] is the first. Nobody else shows it, and it is
  // the argument for 4/6: the fourth is what a commit waits for, the sixth is what it does not.
  std::array<Histogram, 6> ack_us;
  std::map<std::string, uint64_t> fourth_ack;  // node -> boxcars whose fourth ack it gave
  uint64_t cache_hits = 0;
  uint64_t cache_misses = 0;
  uint64_t hedged_reads = 0;
  size_t cache_bytes = 0;
  size_t commits_waiting = 0;
  uint64_t log_bytes_sent = 0;      // boxcars, to all nodes together
  uint64_t log_bytes_received = 0;  // answers
  size_t unsent_bytes = 0;          // queued in the process for slow nodes
  uint64_t home_reads = 0;          // pages that their PG's home node served
  uint64_t read_calls = 0;          // to the nodes, each for one or more pages
};

// What a backtrack did: the newest commit that is visible now, and the first one that is not any
// more (nothing: there was none).
struct Backtracked {
  quorum::CommitPoint forked_at;
  std::optional<quorum::CommitPoint> first_left;
  std::optional<Lsn> newest_left = std::nullopt;  // going back to this one undoes it
};

// A read point in use: versions there stay readable while it lives.
class ReadView {
 public:
  virtual ~ReadView() = default;
  virtual Lsn read_point() const = 0;
};

// The clock of lease deadlines: CLOCK_BOOTTIME, which all processes of a machine share.
Instant LeaseClockNow();

// While a writer's lease is valid, no other writer can open the volume, so its reads are current
// (docs/internals/recovery.md). Commits need no lease. Thread-safe; may outlive its volume. Callbacks run on
// some thread that must not be blocked, perhaps the caller's.
class WriterLease {
 public:
  virtual ~WriterLease() = default;

  virtual LeaseState state() const = 0;
  // Never blocks. Starts a renewal if less than half of the lease is left.
  virtual bool IsValid() = 0;
  // OK: at the time of this call, no other writer had taken over. So call it after a request has
  // arrived, and before responding. If the lease has expired, this takes a round trip. RETRY after
  // the timeout; FENCED; CANCELLED if the volume was closed.
  virtual absl::Status Await(Duration timeout) = 0;
  // Await without a thread that waits.
  using ConfirmCallback = std::function<void(const absl::Status&)>;
  virtual void Confirm(Duration timeout, ConfirmCallback done) = 0;
  // Reports the current state and then each change, in order; expiry is no change. Replaces the last
  // listener, which may still get earlier changes. nullptr removes it.
  using Listener = std::function<void(const LeaseState&)>;
  virtual void Listen(Listener listener) = 0;
};

class Volume {
 public:
  virtual ~Volume() = default;

  Mtr BeginMtr() const { return Mtr(page_size()); }
  // Orders the MTR and returns its commit LSN. Blocks only for back-pressure (LAL, bytes in
  // flight), for volume growth, and for pages that are not cached and must be read first (a record
  // names its page's last LSN). READ_ONLY, FENCED, RETRY (it was held back to the end of the commit
  // timeout), INVALID_ARGUMENT (empty, or a page far beyond the volume's end), RESOURCE_EXHAUSTED
  // (more than 64 MiB of log in one MTR).
  virtual absl::StatusOr<Lsn> Commit(Mtr mtr) = 0;
  // Commit, if the MTR would follow `newest` immediately: what was computed from the pages as they
  // were then cannot land on others. RETRY if another commit, an opening or a backtrack came first.
  virtual absl::StatusOr<Lsn> CommitAfter(Lsn newest, Mtr mtr) = 0;
  // For threads that must not be blocked: nothing where Commit would have to wait, and then nothing
  // has happened.
  virtual absl::StatusOr<std::optional<Lsn>> TryCommit(const Mtr& mtr) = 0;
  // Commit without a thread that waits. `ordered` is told once, on some thread that must not be
  // blocked, perhaps this one before the call returns. One that is held back may be overtaken:
  // whoever cares which of two MTRs comes first gives the second when the first is ordered.
  using OrderedCallback = std::function<void(const absl::StatusOr<Lsn>&)>;
  virtual void CommitAsync(Mtr mtr, OrderedCallback ordered) {
    std::move(ordered)(Commit(std::move(mtr)));
  }
  // Calls back once, in LSN order, on some thread that must not be blocked: OK when VDL >= lsn;
  // COMMIT_UNKNOWN after the commit timeout, or if the volume is closed first; FENCED (the commit
  // may be in the next writer's history or not: COMMIT_UNKNOWN to its user).
  using DurableCallback = std::function<void(const absl::Status&)>;
  virtual void OnDurable(Lsn lsn, DurableCallback done) = 0;
  virtual absl::Status WaitDurable(Lsn lsn, Duration timeout) = 0;
  // Whoever would commit next, with others in line behind it (Mtr::set_behind), waits for what is
  // ordered already: it is sent now, and not kept for company.
  virtual void LineStands() = 0;

  // The newest durable read point, pinned: PGMRPL does not pass it while the view lives. A
  // read-only open asks the segments first, if it last did so a while ago. Its views are read holds,
  // which can lapse (docs/internals/forks.md).
  virtual std::shared_ptr<const ReadView> PinReadPoint() = 0;
  // Any retained position of the history instead (docs/internals/forks.md): time travel. OUT_OF_RANGE if it is
  // none. A view ends, for reads, when a backtrack goes below it: OUT_OF_RANGE then. Pages agree with
  // each other only at a commit, so pass an LSN from Commit or Locate.
  virtual absl::StatusOr<std::shared_ptr<const ReadView>> PinReadPointAt(Lsn read_point) = 0;
  // The commits around a target: what a backtrack would do, and which read point a time means. A time
  // means what was visible then, which may now be on a branch (backtrack/time_lookup.h has the errors).
  // It needs no write quorum. RETRY if no segment of some PG answers in time.
  virtual absl::StatusOr<backtrack::CommitsAround> Locate(const backtrack::ForkTarget& target) = 0;
  // Makes everything after the target invisible: the last commit at or before it is the newest one
  // from now on. What is left behind can be returned to while it is retained. Commits that wait and
  // are undone by it end with RETRY. OUT_OF_RANGE says what the range is; the volume is as it was.
  virtual absl::StatusOr<Backtracked> Backtrack(const backtrack::ForkTarget& target) = 0;
  // Durable at a write quorum when it returns.
  virtual absl::Status SetRetention(const quorum::Retention& retention) = 0;
  // This writer expires no history for so long, whatever the retention is.
  virtual void PauseExpiry(Duration /*length*/) {}
  // As SetRetention. REQUIRES: `state` names no commit that is not durable.
  virtual absl::Status SetReplication(const quorum::ReplicationState& /*state*/) {
    return absl::UnimplementedError("this volume has no replication state");
  }
  // OUT_OF_RANGE if the read point lies above VDL or below what is retained. A snapshot, without a
  // promise that it is the newest: a writer that was replaced, or is cut off, reads what it has
  // cached until a segment tells it that it is fenced. For current reads, check the lease().
  virtual absl::StatusOr<PageSnapshot> ReadPage(PageNo page, Lsn read_point) = 0;
  // The page as this writer last left it (its own undurable changes included).
  virtual absl::StatusOr<PageSnapshot> ReadNewest(PageNo page) = 0;
  // Many pages side by side, without a thread that waits: as of a read point, or with kNewest as
  // ReadNewest reads them. `done` is told once, as `ordered` is, of all pages in their order.
  static constexpr Lsn kNewest = Lsn::Max();
  using PagesCallback = std::function<void(std::vector<absl::StatusOr<PageSnapshot>>)>;
  virtual void ReadPages(const std::vector<PageNo>& pages, Lsn read_point, PagesCallback done) {
    std::vector<absl::StatusOr<PageSnapshot>> read;
    read.reserve(pages.size());
    for (const PageNo page : pages) {
      read.push_back(read_point == kNewest ? ReadNewest(page) : ReadPage(page, read_point));
    }
    std::move(done)(std::move(read));
  }
  // In the order of `pages`. The segments compute them, and send no page.
  virtual absl::StatusOr<std::vector<PageDigest>> ReadDigests(const std::vector<PageNo>& /*pages*/,
                                                              Lsn /*read_point*/) {
    return absl::UnimplementedError("this volume has no digests");
  }
  // A hint that the caller needs these pages no more: they leave the cache if they are durable.
  virtual void Uncache(const std::vector<PageNo>& /*pages*/) {}
  // A hint: ReadNewest would probably need no storage node. Runs no callback.
  virtual bool IsCached(PageNo /*page*/) const { return false; }

  // What the end of the last handle does, at once and for all handles: commits that wait become
  // COMMIT_UNKNOWN, calls that are held back end, later ones say that it is not open. Idempotent.
  virtual void Close() = 0;

  virtual Lsn vdl() const = 0;
  // VDL has reached it, and no backtrack or opening has left it out since: OnDurable would say OK.
  virtual bool IsDurable(Lsn lsn) const = 0;
  // The last commit that was ordered, durable or not; the VDL if this handle only reads. LSNs are
  // never used twice, so whoever finds the same one finds the same history.
  virtual Lsn newest() const = 0;
  virtual uint32_t page_size() const = 0;
  // So many pages have a PG, and can be read. A commit beyond them makes the volume grow.
  virtual uint64_t pages_with_pg() const = 0;
  // Free space on the nodes; nothing until a write quorum has reported it to this writer. Commit refuses
  // an MTR that would make it `full` (docs/guides/troubleshooting.md): READ_ONLY with kDiskSpacePayload. MTRs that only
  // clear or truncate are exempt; see also Mtr::UseReserve.
  virtual std::optional<quorum::VolumeSpace> FreeSpace() const { return std::nullopt; }
  virtual VolumeStatus Status() const = 0;
  virtual VolumeStatistics Statistics() const = 0;
  // Of one of this process' newest commits; nothing if it is none of them, or forgotten.
  virtual std::optional<CommitReceipt> ReceiptOf(Lsn commit) const = 0;
  // Of those that were ordered after `commit` the newest `most`, oldest first (CommitReceipts::After).
  virtual std::vector<CommitReceipt> ReceiptsAfter(Lsn /*commit*/, size_t /*most*/) const {
    return {};
  }
  // For benches: calls `listener` for every ack of a segment from now on, on the same thread and in
  // the same order as OnDurable's callbacks. It replaces the last listener; nullptr ends it, but acks
  // that came before may still be told. An ack says nothing about durability. False: this volume
  // cannot tell its acks.
  using AckListener = std::function<void(const quorum::AckTimed&)>;
  virtual bool ListenToAcks(const AckListener& /*listener*/) { return false; }
  // Null if it was opened without a lease. Closing the volume ends renewals, but returns no lease.
  virtual std::shared_ptr<WriterLease> lease() { return nullptr; }
};

struct CreateOptions {
  uint32_t page_size = 4096;
  uint32_t pages_per_pg = 0;  // 0 = 1 GiB of pages
  uint32_t write = 4;
  uint32_t of = 6;
  quorum::Retention retention = {};
  quorum::ReplicationState replication = {};
  int64_t snapshots_ms = 0;  // these two are as in VolumePolicy
  uint64_t max_bytes = 0;
};

struct VolumeEntry {
  std::string name;
  TimelineId timeline;
  uint32_t page_size = 0;
  uint32_t pages_per_pg = 0;
  quorum::Retention retention;  // at first; the manifest says what it is now
  quorum::Membership first_pg;
  quorum::ReplicationState replication = {};  // at first, as `retention`
  VolumePolicy policy = {};
  std::map<uint32_t, CommitTime> backtrack_times = {};  // backtrack::BacktrackTimes

  VolumeId id() const { return policy.id == VolumeId() ? VolumeId(timeline.value()) : policy.id; }

  // What volume recovery starts from.
  quorum::Manifest NamedManifest() const {
    quorum::Manifest named;
    named.timeline = timeline;
    named.name = name;
    named.page_size = page_size;
    named.pages_per_pg = pages_per_pg;
    named.retention = retention;
    named.pgs = {first_pg};
    named.replication = replication;
    return named;
  }
};

struct CloneSpec {
  std::string parent;
  std::string name;                                   // the clone's
  backtrack::CloneTarget at = backtrack::CloneNow();  // where it leaves its parent
  // A VDL of the parent that the caller knows of, which the nodes then need not confirm.
  Lsn at_least;
  VolumeId id = {};  // for a reset, or for settings that were stored first; default: a new one
  // For a snapshot, a move and an undrop (docs/internals/forks.md). The clone is then no branch, and gets this
  // policy. With `moved_from`, it takes the name from that timeline, whose writer must have stopped.
  std::optional<VolumePolicy> policy = {};
  std::optional<quorum::Retention> retention = {};  // default: the parent's
};

// As the nodes that respond report it.
struct ClusterCondition {
  uint32_t level = 0;
  bool is_disk_scarce = false;  // snapshots give way (quorum::DiskSpace::is_scarce)
};

struct ClonedVolume {
  VolumeEntry entry;
  quorum::CommitPoint forked_at;  // the newest commit of the parent that it sees
};

// A connection to a cluster's storage nodes. Volumes keep what they need of it alive.
class Cluster {
 public:
  // Connects in the background; UNAVAILABLE if no node answers within the timeout,
  // FAILED_PRECONDITION if the nodes belong to different clusters or to none ("form it: hexad up").
  static absl::StatusOr<std::unique_ptr<Cluster>> Connect(const topology::Topology& topology,
                                                          Duration timeout);
  virtual ~Cluster() = default;

  virtual ClusterId id() const = 0;
  // ALREADY_EXISTS, INVALID_ARGUMENT (page size, name), UNAVAILABLE (no write quorum of nodes).
  virtual absl::Status Create(const std::string& name, const CreateOptions& options) = 0;
  // A new volume that begins as another one was: nothing is copied, and the parent, which may be
  // written to meanwhile, is not disturbed (docs/internals/forks.md). ALREADY_EXISTS: the name is taken.
  // NOT_FOUND: no such parent. OUT_OF_RANGE: the parent has no such commit, or not any more; the
  // message has the range. UNAVAILABLE: too few segments answer.
  virtual absl::StatusOr<ClonedVolume> Clone(const CloneSpec& spec) = 0;
  // Drops clones that their creators made and did not live to name. To be called every now and then
  // on the same object, which remembers since when it has seen them; says how many it dropped.
  virtual absl::StatusOr<int> DropOrphanClones() = 0;
  virtual absl::StatusOr<VolumeEntry> Find(const std::string& name) = 0;  // NOT_FOUND
  virtual absl::StatusOr<std::vector<VolumeEntry>> List() = 0;            // by name
  // List omits these. Each has `policy.snapshot`.
  virtual absl::StatusOr<std::vector<VolumeEntry>> ListSnapshots() {
    return std::vector<VolumeEntry>();
  }
  virtual ClusterCondition Condition() { return {}; }
  // Frees the name and deletes the data; nodes that are down delete theirs when a repairer next sees
  // them. Unless `force`: FAILED_PRECONDITION while a writer is heard, and UNAVAILABLE if too few
  // nodes answer to tell. PERMISSION_DENIED if it is protected.
  virtual absl::Status Drop(const std::string& name, bool force) = 0;
  virtual absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string& name,
                                                       const OpenOptions& options) = 0;
  // Lets the successor of `epoch` (LeaseState::epoch) open without waiting. Any process may call it,
  // also late or twice. REQUIRES: nothing will serve under that lease again. After an error, the
  // lease simply expires.
  virtual absl::Status ReturnLease(const std::string& /*name*/, EpochId /*epoch*/) {
    return absl::UnimplementedError("this cluster has no leases");
  }
};

}  // namespace hexad::compute
