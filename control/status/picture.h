// The status of a cluster, as data. `hexad status`, doctor, --dry-run and tests/cluster read it.
// look.h collects it over gRPC. For a local cluster, launcher/look.h adds pids, mounts and injected
// faults; nothing in control/ reads or sets a pid.
//
// What the compute says of its open volume counts before what the segments say: it knows VDL, while
// a segment has only heard it. A volume that no compute has open is shown from its segments alone.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "compute/cache/core/cache_terms.h"
#include "compute/core/volume_policy.h"
#include "compute/engine.h"
#include "compute/repair/core/health.h"
#include "compute/repair/core/repair_plan.h"
#include "control/cluster_spec.h"
#include "control/injected_faults.h"
#include "control/jobs/job.h"
#include "control/processes.h"
#include "control/servers/replica_scaling.h"
#include "control/servers/replica_status.h"
#include "control/servers/server_spec.h"
#include "control/servers/server_state.h"
#include "process/messages/explain.h"
#include "proto/caller.h"
#include "quorum/base/disk_space.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/quorum_set.h"
#include "quorum/sets/replication.h"

namespace hexad::control {

using Problems = std::vector<process::Problem>;

enum class NodeState {
  kUp,
  kDown,
  kPaused,
  kSilent,       // its process runs, but it did not answer in time
  kAmnesiac,     // it answers with a disk that has not joined this cluster: it counts for no quorum
  kQuarantined,  // its directory went back in time
  kMisaddressed,  // another node responds at its address
};
// "up", ...; a silent node is "down" to programs.
const char* NameOf(NodeState state);

using CopyState = compute::CopyState;
const char* NameOf(CopyState state);

// Of the scrub, since the node started.
struct ScrubPicture {
  uint64_t rounds = 0;  // over everything that the node holds
  uint64_t pages = 0;
  uint64_t damaged = 0;
  uint64_t different = 0;
  uint64_t repaired = 0;
  uint64_t unrepaired = 0;
};

// How far a new disk has copied one PG, or all PGs that it is to hold.
struct FillPicture {
  int percent = 0;  // of the bytes; at most 99 until it is whole
  uint64_t bytes_per_s = 0;
  std::optional<uint64_t> left_s = {};  // nothing: it has no rate yet
  std::string trouble = {};             // why it does not get on; empty if it does
};

// A node that takes much longer than its peers (control/status/slow_nodes.h).
struct Slowness {
  enum class Of {
    kDisk,  // its synced writes
    kAcks,  // only the writer's time to its acks: the process, or the link to it
  };
  Of of = Of::kDisk;
  uint64_t us = 0;
  uint64_t peers_us = 0;
};

struct NodePicture {
  std::string id;
  std::string az;
  std::string address;
  std::string metrics;
  NodeState state = NodeState::kDown;
  int pid = 0;               // 0: no process
  uint64_t incarnation = 0;  // 0: unknown
  uint64_t disk_bytes = 0;
  uint64_t resident_bytes = 0;
  uint64_t scanned_pages = 0;  // for parallel query, since its start
  bool disk_full = false;
  bool corrupts_writes = false;
  ScrubPicture scrub = {};
  bool ended_by_itself = false;  // the folder remembers a process that nobody stopped
  uint64_t other_cluster = 0;    // an amnesiac node's disk belongs to this one; 0: to none
  bool founder = true;           // it holds a seat, and so keeps names and memberships
  bool abstains = false;         // a founder's disk that has no vote for them yet
  std::optional<Slowness> slow = {};
  std::string seat = {};           // the founder whose vote it holds
  std::string responds_as = {};    // kMisaddressed
  bool directory_deleted = false;  // under its running process; it counts for nothing
  std::optional<quorum::Rollback> rollback = {};
  std::string writer_error = {};  // why a writer cannot use it
  quorum::DiskSpace space = {};

  // It is to hold `pgs` PGs, and is not whole in `pgs_to_fill` of them.
  uint32_t pgs = 0;
  uint32_t pgs_to_fill = 0;
  std::optional<FillPicture> filling = {};
  uint64_t silent_ms = 0;  // its peers have not heard it for so long; 0: they hear it
  std::optional<uint64_t> replaced_in_ms = {};  // if it stays silent
  uint64_t held_for_ms = 0;                     // hexad hold: its silence starts no repair
  bool drained = false;                         // it gives its segments away, and gets none
};

// As v1::SegmentRefill: a segment came back without what was written meanwhile.
struct RefillPicture {
  uint64_t records = 0;  // that it lacked then
  uint64_t left = 0;     // of them, now
  int64_t began_ms = 0;  // Unix time
  int64_t ended_ms = 0;  // 0: it is under way
};

// Why a segment is of no use, or of less, although its node is up.
enum class SegmentCondition : uint8_t {
  kLagging,
  kUntrusted,
  kFilling,
  kLost,  // the node has another disk now
};
using SegmentState = std::variant<NodeState, SegmentCondition>;
const char* NameOf(SegmentState state);

struct SegmentPicture {
  std::string node = {};
  uint64_t scl = 0;
  // Records of the volume's history that it lacks; LSNs that no epoch used are none. The writer
  // counts them. Where it cannot, because it has never heard this segment or does not run, they are
  // estimated from what the nodes say. Nothing: the node does not say either.
  std::optional<uint64_t> lag_records = {};
  std::optional<RefillPicture> refill = {};  // the newest, as long as the compute remembers it
  uint64_t last_ack_us = 0;                  // 0: unknown
  SegmentState state = NodeState::kDown;
  bool whole = true;  // false: it counts for no quorum, even if its node is up
  CopyState health = CopyState::kAbsent;

  bool is_up() const { return state == SegmentState(NodeState::kUp); }
};

// One place of a PG goes to another disk, which may be the same node's.
struct ReplacingPicture {
  std::string leaving;
  std::string joining;
  bool both = false;  // quorums count in the old and in the new set
  FillPicture fill = {};
};

struct PgPicture {
  quorum::Membership membership = {};
  uint64_t pgcl = 0;
  std::vector<SegmentPicture> segments = {};  // in the membership's order
  std::vector<ReplacingPicture> replacing = {};
};

// A PG that lacks a whole member, and for which no disk is being filled.
struct RepairWait {
  enum class For {
    kDisk,     // no node can take the place
    kQuorum,   // too few whole members are up to decide anything
    kRecover,  // too many disks are gone for good: only hexad recover helps
    kOther,
  };
  uint64_t pg = 0;
  std::string name = {};  // as people count them: main/0; empty if the wait concerns no single PG
  std::string node = {};  // the member that is to be replaced; may be empty
  For what = For::kOther;
  std::string why = {};
};

struct LeasePicture {
  uint64_t read_point = 0;
  uint64_t ends_in_ms = 0;
};

struct SupervisorPicture {
  std::string candidate;
  int pid = 0;
  bool active = false;
  std::string phase = {};  // of a candidate on a host, which has no pid
  bool stands_by = false;  // such a candidate can take over
  bool is_unfit = false;   // it would, but its host cannot run the server
};

struct EndpointStatus {
  bool pool = false;
  int64_t pause_after_ms = 0;            // 0: never
  std::optional<uint32_t> clients = {};  // connected or waiting; nothing: it does not report
  uint32_t waiting = 0;
  std::string metrics = {};  // HOST:PORT, in a local cluster
  int direct_port = 0;
};

struct ServerStatus {
  ServerState state = ServerState::kDown;
  bool stopped = true;  // it is not meant to run
  int pid = 0;          // of its mount
  bool leased = false;  // it is killed without a write quorum; if down, after its next start
  std::vector<SupervisorPicture> supervisors = {};
  std::vector<process::Problem> problems = {};
  // By supervisor: those of `problems` that concern only a standby, and not the server's clients.
  std::map<std::string, process::Problem> standby_problems = {};
  std::vector<process::Problem> notes = {};
  std::vector<process::Problem> findings = {};  // of its host, for doctor; nothing waits for them
  std::optional<EndpointStatus> endpoint = {};
  std::string links = {};  // in a cluster with faults: whose links its mount uses
};

// Of a volume that holds DynamoDB tables.
struct TablesPicture {
  std::string url;
  std::string description;  // JSON, from the writer
  std::string summary = {};
  std::string listen = {};  // the address of --listen, if it responds
  std::vector<process::Problem> problems = {};
};

struct VolumePicture {
  std::string name = {};
  uint64_t timeline = 0;
  uint32_t epoch = 0;
  uint64_t vdl = 0;
  uint64_t vcl = 0;
  uint32_t page_size = 0;
  uint32_t pages_per_pg = 0;
  uint64_t pages_seen = 0;  // one more than the highest page that was ever written
  std::optional<compute::ReadStatistics> reads = {};  // of its writer, if that reports them
  // "compute", "bench", or empty; with a writer its process and its Prometheus endpoint. A compute
  // is the writer if it says so, a bench for as long as it lives: who opened last has fenced
  // others.
  std::string writer = {};
  int writer_pid = 0;
  std::string writer_metrics = {};
  std::string mounted_at = {};  // if its writer is a mount
  // A database server that works, or would work, on its files; empty: none.
  std::string server = {};
  std::string server_address = {};
  ServerStatus server_status = {};
  std::string sql = {};  // where PostgreSQL's clients find it; empty if nowhere
  std::optional<compute::VolumeMode> mode = {};  // of the writer, if it reports one
  std::string reason = {};
  // Of a clone: its parent's name (the timeline's number if it has none any more), and where it
  // left it.
  std::string parent = {};
  uint64_t parent_timeline = 0;
  uint64_t forked_at = 0;
  // On the disks of all its segments: under its own keys, and what it reads of its ancestors'.
  uint64_t own_bytes = 0;
  uint64_t shared_bytes = 0;
  // It can go back to this LSN and later; 0: not known.
  uint64_t retained_from = 0;
  int64_t retained_time_us = 0;  // of that commit; 0: not known
  bool is_log_limited = false;   // the log limit has made its history shorter than the window
  std::vector<compute::SnapshotInfo> snapshots = {};  // oldest first
  uint64_t retained_log_limit = 0;  // log that each node may keep, so that it can go back
  bool has_automatic_log_limit = false;
  int64_t retention_window_ms = 0;     // 0: not known
  std::set<std::string> held_by = {};  // readers and unreleased clones that delay its GC
  std::vector<LeasePicture> leases = {};
  std::vector<PgPicture> pgs = {};
  bool vanished = false;                        // no responding node stores one of its PGs
  std::optional<proto::Caller> mount = {};      // its writer, if that is a mount that responds
  std::optional<quorum::VolumeRole> role = {};  // nothing: not known
  std::vector<ReplicaStatus> replicas = {};
  std::string reader_address = {};                     // that leads to the replicas; empty: none
  std::optional<ReplicaScaling> replica_scaling = {};  // nothing: their number is fixed
  compute::VolumePolicy policy = {};
  std::optional<TablesPicture> tables = {};

  bool may_be_primary() const { return !role || role == quorum::VolumeRole::kPrimary; }
  bool may_be_writable() const { return !mode || mode == compute::VolumeMode::kReadWrite; }
};

// One timeline on one responding node, over all PGs in which it is not healthy.
struct UnhealthyCopy {
  std::string node = {};
  std::string volume = {};  // empty: a dropped volume that clones inherit from
  uint64_t timeline = 0;
  CopyState state = CopyState::kHealthy;  // the worst
  uint32_t pgs = 0;
  bool permanent = false;                   // damage that no rebuild in place repairs
  std::optional<FillPicture> rebuild = {};  // of its segment, which takes one timeline at a time
  uint64_t log_end = 0;
  bool advancing = false;  // LookUntil saw its log grow

  bool IsHealing() const {
    if (state != CopyState::kBehind && state != CopyState::kMissing) return false;
    return rebuild ? rebuild->trouble.empty() : advancing;
  }
};

// What uses the space of one timeline: its largest copy in each PG, as of that copy's last sweep.
struct SpaceUsage {
  uint64_t live_bytes = 0;
  uint64_t history_bytes = 0;
  uint64_t clone_bytes = 0;
  uint64_t held_bytes = 0;
  uint64_t log_bytes = 0;
  uint64_t garbage_bytes = 0;
  uint64_t total_bytes = 0;  // now, so it may differ from their sum
  bool swept = false;        // in every PG; otherwise only the total is known
  bool dropped = false;
  std::set<uint64_t> clones = {};  // live timelines that inherit from it

  // A lower bound if it has clones, which may share any page version.
  uint64_t FreedByDrop() const { return clones.empty() ? total_bytes : garbage_bytes + held_bytes; }
};

enum class ComputeState : uint8_t { kWriter, kStandby, kSilent, kPaused, kDown };
const char* NameOf(ComputeState state);

struct ComputePicture {
  ComputeRecord record;
  int pid = 0;
  ComputeState state = ComputeState::kDown;

  bool responds() const {
    return state == ComputeState::kWriter || state == ComputeState::kStandby;
  }
};

struct JobsPicture {
  std::vector<JobStatus> all = {};
  CommitTime read_at = {};                  // by the cluster's clock
  std::string error = {};                   // why they could not be read
  std::optional<ProcessState> runner = {};  // of a local cluster
  int runner_pid = 0;
  // By job: how this machine gives its files to the host that reports it.
  std::map<std::string, std::string> copy_commands = {};
};

struct ClusterStatus {
  std::vector<NodePicture> nodes;
  std::vector<VolumePicture> volumes;
  ProcessState compute = ProcessState::kDown;  // of `writer`
  bool compute_answers = false;
  std::string writer = kCompute;              // AdminClient::Writer
  std::vector<ComputePicture> computes = {};  // empty in a cluster without standbys
  std::string connect = {};                   // with standbys: libpq's URI that finds the writer
  // Nodes whose description or names are missing here: down, paused, or too slow to answer.
  std::vector<std::string> silent = {};
  // Of a test cluster: its links and disks that suffer now.
  FaultsInForce faults = {};
  bool test_cluster = false;  // made with --faults: its links and disks can be hurt
  bool on_hosts = false;  // no supervisor: there are no pids, and a process is up if it responds
  std::vector<RepairWait> waits = {};
  compute::ClusterHealth health = {};                   // the only source of quorum counts
  std::map<std::string, ServerSpec> server_specs = {};  // on hosts, by volume
  std::string servers_error = {};                       // why the servers on hosts are unknown
  bool names_checked = false;                           // `health` knows which timelines are live
  std::optional<compute::SpreadStatus> spread = {};     // absent: the orders cannot be read
  bool lopsided = false;  // spreading would at least double some node's segments
  std::vector<UnhealthyCopy> unhealthy = {};
  std::vector<proto::Caller> callers = {};
  std::map<uint64_t, SpaceUsage> usage = {};  // by timeline
  JobsPicture jobs = {};
  std::vector<process::Problem> dynamodb_problems = {};  // including those of its volumes
  bool formed = true;
  std::string sql_volume = {};  // the compute's default volume
  // By process: why it does not work, if this machine has found that out from its log, its files or
  // a probe. It replaces the problem that follows from the process's state alone.
  std::map<std::string, process::Problem> diagnoses = {};

  std::map<uint64_t, compute::SnapshotInfo> snapshots = {};  // by their own timelines
  std::vector<compute::SnapshotInfo> dropped = {};           // volumes that are kept, oldest first

  std::vector<std::string> UpNodes() const;
};

// On each copy: old pages that the volume's snapshots or clones read, on all timelines that it has had.
uint64_t BytesHeldForSnapshots(const ClusterStatus& cluster, compute::VolumeId volume);

// OK if so few founders are silent or abstain that every volume's name must have been seen; else UNAVAILABLE, in
// the user's words.
absl::Status CheckVolumesKnown(const ClusterStatus& cluster);

// The same for one volume's segments: OK if a read quorum of every PG was heard, so that what was
// acknowledged is in the picture.
absl::Status CheckSegmentsHeard(const ClusterStatus& cluster, const VolumePicture& volume);

}  // namespace hexad::control
