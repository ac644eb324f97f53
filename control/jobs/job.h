// A job is a backup, a mirror or global tables. Its spec is a register that commands write, and its
// report is a register that the runner writes (docs/guides/backup.md).
// Every client of the cluster can read them, so they hold no secrets.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"
#include "quorum/sets/replication.h"
#include "replication/store/open_archive.h"

namespace hexad::control {

enum class JobKind : uint8_t { kBackup, kMirror, kReplication };
const char* NameOf(JobKind kind);  // "backup", "mirror", "replication"

// A volume has at most one job of each kind.
struct JobId {
  JobKind kind = JobKind::kBackup;
  std::string volume = {};

  std::string text() const;                    // "backup of pg"
  std::vector<std::string> StopWords() const;  // of the command that removes it
  friend auto operator<=>(const JobId&, const JobId&) = default;
};

// How much of its series a running backup reads each day.
enum class Verification : uint8_t { kFull, kSample, kOff };
const char* NameOf(Verification verification);  // "full", "sample", "off"

struct BackupSpec {
  // The runner replaces it if the volume's history no longer continues that series.
  std::string series = {};
  // After ResolveLocation. Its files are those of the machine that registered the job.
  backup::ArchiveLocation location = {};
  Duration every = Duration::Seconds(1);
  Duration keep = Duration::Seconds(int64_t{7} * 24 * 3600);
  bool refreshes = true;  // it stores needed objects again before they are two windows old
  Verification verification = Verification::kFull;

  bool operator==(const BackupSpec&) const = default;
};
// "20261229t120000z-1a2b3c4d". Later ids sort after earlier ones.
std::string NewSeriesId(CommitTime now, uint64_t random);

// The register "restored/VOLUME", which tells a later backup whose history it continues.
struct RestoredVolume {
  TimelineId timeline = {};  // of this cluster's volume: the record is void if the name is reused
  std::string series = {};
  TimelineId source_timeline = {};
};

// Another cluster, as the machine that registered the job reaches it.
struct Peer {
  std::string label = {};    // a-z, 0-9, - and _; unique within a spec
  std::string path = {};     // absolute: a cluster directory or a cluster file
  std::string tls_dir = {};  // absolute; empty for plaintext

  bool operator==(const Peer&) const = default;
};

// Both clusters of a pair have one, whatever their roles. A mirror follows the first peer that is its
// primary. A primary compares its term with every peer's.
struct MirrorSpec {
  static constexpr size_t kMaxPeers = 16;
  std::vector<Peer> peers = {};

  // Adds the peer, or moves the one with its path. A label that another has gets a number.
  void PutFirst(Peer peer);
  bool operator==(const MirrorSpec&) const = default;
};

// A cluster that has some of a volume's global tables.
struct TableRegion {
  std::string label = {};                   // the same in every cluster
  std::string path = {};                    // its directory, on the machine that registered the job
  std::vector<std::string> addresses = {};  // of DynamoDB
  bool has_keys = false;                    // and TLS

  bool operator==(const TableRegion&) const = default;
};

// The tables themselves say which regions they have.
struct ReplicationSpec {
  std::vector<TableRegion> regions = {};  // this cluster first

  bool operator==(const ReplicationSpec&) const = default;
};

struct JobSpec {
  std::string volume = {};
  TimelineId timeline = {};  // of this cluster's volume: the job ends if the name is reused
  std::variant<BackupSpec, MirrorSpec, ReplicationSpec> work = {};  // in the order of JobKind
  // Set by JobRegisters::Write: random, and never 0. A change restarts the job.
  uint64_t revision = 0;
  // Set by launcher::JobCluster: identifies a local cluster's directory, so that a copy of the
  // directory does not run the job. Empty for any other cluster.
  std::string home = {};

  JobId id() const { return {static_cast<JobKind>(work.index()), volume}; }
  const BackupSpec* backup() const { return std::get_if<BackupSpec>(&work); }
  const MirrorSpec* mirror() const { return std::get_if<MirrorSpec>(&work); }
  const ReplicationSpec* replication() const { return std::get_if<ReplicationSpec>(&work); }
  bool operator==(const JobSpec&) const = default;
};

enum class JobPhase : uint8_t {
  kStarting,
  kRunning,
  kFailing,  // `error` says why; it is retried
  kEnded,    // the volume is gone
  kUnable,   // this runner cannot run it, and another may: `error` says why
  kStopped,  // its runner was stopped, and another may take over
};
// "starting", "running", "failing", "ended", "unable", "stopped"
const char* NameOf(JobPhase phase);

struct JobCopy {
  uint64_t done_bytes = 0;  // of pages that were compared or copied
  uint64_t total_bytes = 0;
  uint64_t copied_pages = 0;

  bool operator==(const JobCopy&) const = default;
};

// Times are 0 while they are unknown.
struct BackupReport {
  std::string series = {};
  bool has_base = false;     // false until the first image, or the one after a jump, is stored
  uint64_t image_bytes = 0;  // that the newest image uploaded, before compression
  // From the last listing of the archive: after the first image or a gap, and at least hourly.
  CommitTime restorable_from = {};
  uint64_t gaps = 0;
  std::string defect = {};  // the newest state or a snapshot does not restore, or soon will not
  bool verifies = true;
  CommitTime verified_at = {};
  std::string problem = {};       // that the last verification found
  std::string upkeep_error = {};  // listing, expiry or verification failed; it is retried

  bool operator==(const BackupReport&) const = default;
};

struct MirrorReport {
  std::optional<quorum::VolumeRole> role = std::nullopt;  // of this cluster's volume
  uint64_t term = 0;
  std::string source = {};      // the label of the peer that a mirror follows
  uint64_t copied_pages = 0;    // by the last copy of this run
  std::string peer_error = {};  // a primary cannot compare its term with some peer's

  bool operator==(const MirrorReport&) const = default;
};

// Written every 2 s under load, every 5 s when idle, and at once after an important change.
struct JobReport {
  uint64_t revision = 0;    // of the spec
  std::string runner = {};  // its host, or kLocalRunner
  CommitTime reported_at = {};
  JobPhase phase = JobPhase::kStarting;
  std::string error = {};
  uint64_t errors = 0;  // since this runner started the job

  // Up to here the source's log is stored or replayed.
  std::optional<quorum::LogPosition> position = std::nullopt;
  CommitTime current_at = {};  // it has every commit that was durable then; 0: unknown
  std::optional<JobCopy> copy = std::nullopt;  // while an image is copied
  Duration retention = {};                     // of the source; 0: unknown
  std::string waiting_for = {};                // empty while the log can be read

  BackupReport backup = {};
  MirrorReport mirror = {};

  // When it was reported. Nothing before the first position, and for a primary.
  std::optional<Duration> lag() const;
  // False if its runner has missed several reports, or its clock is far ahead of `now`.
  bool IsFresh(CommitTime now) const;
  bool operator==(const JobReport&) const = default;
};
inline constexpr char kLocalRunner[] = "local";

struct JobStatus {
  JobId id = {};
  // DATA_LOSS if it is damaged; NOT_FOUND if only the report of a removed job is left.
  absl::StatusOr<JobSpec> spec = absl::NotFoundError("no such job");
  // The newest, which may be stale, or of an earlier revision.
  std::optional<JobReport> report = std::nullopt;

  // Null unless the report is fresh, and of this spec.
  const JobReport* CurrentReport(CommitTime now) const;
};

}  // namespace hexad::control
