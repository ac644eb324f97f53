// A compute process of the simulated world: the real core of a volume and its pages
// (compute/core/paged_volume.h), with clients that write and readers that read. It is the host of
// the core, as compute/host's VolumeHost is in a real process.
//
// A process opened as a snapshot only reads, and asks again how far the volume is.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "compute/core/paged_volume.h"
#include "quorum/base/prng.h"
#include "tests/sim/fabric.h"
#include "tests/sim/files_workload.h"
#include "tests/sim/lease/sim_lease.h"
#include "tests/sim/sql_workload.h"

namespace hexad::sim {

class FileClients;
class SimCacheFile;
class SimNodeCalls;
class SqlClients;

// What its clients do.
struct LoadOptions {
  int clients = 4;                             // each waits for its MTR's outcome, then thinks
  Duration think = Duration::Millis(20);       // on average
  uint32_t pages = 24;                         // of the volume: more than there are make it grow
  uint32_t largest_mtr = 6;                    // page writes
  uint32_t images_per_mille = 30;              // of page writes
  uint32_t truncates_per_mille = 2;            // of MTRs
  uint32_t clears_per_mille = 0;               // of page writes: the page is cleared before it
  Duration read_every = Duration::Millis(40);  // a page at some read point
  Duration read_point_age = Duration::Millis(800);  // how long a read point is kept, at most
  Duration commit_timeout = Duration::Seconds(5);
  bool in_line = false;      // commits tell who stands behind them (quorum/writer/commit_line.h)
  Duration backtrack_every;  // on average; none: never
};

struct ComputeOptions {
  quorum::Manifest named;
  std::vector<quorum::RosterNode> roster;  // the founders
  ClusterId cluster = kClusterId;
  quorum::WriterOptions writer;
  LoadOptions load;
  SqlLoad sql;
  FileLoad files;
  size_t cache_bytes = 16 * 4096;
  bool has_cache_file = false;
  uint64_t lal = quorum::kMaxLal;
  Duration mark_every = compute::RetentionMarks::kShortestStep;
  Duration min_outage = compute::QuorumWatch::kGrace;
  std::optional<compute::LeaseRenewal> leases = std::nullopt;  // lease/lease_workload.h
  backtrack::Freshness freshness = backtrack::Freshness::kConfirmed;
};

class SimCompute : public StreamOwner {
 public:
  using Phase = compute::VolumeCore::Phase;

  SimCompute(Fabric& fabric, Endpoint self, ComputeOptions options, Fabric::Tell tell,
             uint64_t seed);
  ~SimCompute() override;

  // REQUIRES: down. `id` is never reused.
  void Start(ProcessId id, compute::OpenVolume open);
  // Where its user might want to go back to; nothing if nothing was written from here yet.
  std::optional<backtrack::ForkTarget> DrawTarget();
  void Stop();
  void JumpAhead(Duration by);

  Process& process() { return process_; }
  Endpoint endpoint() const { return self_; }
  ProcessId id() const { return id_; }
  bool down() const { return volume_ == nullptr; }
  bool Is(Phase phase) const { return !down() && core().phase() == phase; }
  // REQUIRES: not down.
  const compute::PagedVolume& volume() const { return *volume_; }
  const compute::VolumeCore& core() const { return volume_->core(); }
  std::string Describe() const;
  // It cannot go on, and its supervisor starts another one.
  bool over() const;
  // Clients start no more MTRs.
  void Quiesce();
  // Nothing issued is waiting.
  bool idle() const { return core().commits_waiting() == 0 && in_hand_ == 0; }
  // nullptr: no SQL in this run, or the volume has not been opened yet.
  SqlClients* sql() { return sql_.get(); }
  FileClients* files() { return files_.get(); }  // the same

  // --- for who holds the volume by its handle (sim_volume.h). REQUIRES: not down.
  using Visitor =
      absl::FunctionRef<void(compute::PagedVolume&, Instant now, compute::PagedVolume::Effects&)>;
  // Lets the visitor in, and carries the effects out.
  void Visit(Visitor visitor);
  CommitTime WallClock() const { return CommitTime(process_.now().nanos() / 1000); }
  uint32_t page_size() const { return options_.named.page_size; }
  SimCacheFile* cache_file() { return cache_file_.get(); }  // may be null

  void OnUp(NodeIndex node, Incarnation incarnation) override;
  void OnDown(NodeIndex node) override;
  void OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) override;

 private:
  bool only_announced() const { return options_.freshness == backtrack::Freshness::kAnnounced; }

  // --- the core (sim_compute.cc)
  void Step(const compute::VolumeInput& input);
  void CarryOut(const compute::PagedVolume::Effects& effects);
  void TellOpening(const quorum::Send& send);
  void TellPins();
  void On(const quorum::Send& send);
  void On(const compute::OpeningSend& send);
  void On(const quorum::VdlMoved& moved);
  void On(const compute::TenureBegan& began);
  void On(const compute::ReadsRestart& restart);
  void On(const compute::CommitsEnded& ended);
  void On(const compute::OpenEnded& ended);
  void On(const compute::OpeningGaveUp& gave_up);
  void On(const compute::BacktrackEnded& ended);
  void On(const compute::BecameFenced& fenced);
  void On(const quorum::NodesWanted& wanted);
  template <class Other>
  void On(const Other&) {}  // the core has done all that follows from it
  void ArmTick();
  NodeIndex DiskOf(const NodeId& node) const { return disks_.at(node); }

  // --- what its clients write (sim_load.cc)
  void StartClients(backtrack::OpenMode mode);
  void StartGoingBack();
  void Think();
  void Begin();
  compute::Mtr MakeMtr();
  void Issued(const quorum::MtrIssued& issued, const compute::PagedEffects::Ordered& ordered);
  void Finished();

  // --- reads (sim_reads.cc)
  void StartReaders();
  void ReadSomething();
  void Ask(const compute::PageReads::Ask& ask);
  void Answered(const compute::PageReads::Ask& ask, std::optional<PageOutcome> outcome);

  Fabric& fabric_;
  const Endpoint self_;
  const ComputeOptions options_;
  const Fabric::Tell tell_;
  Prng prng_;
  Process process_;
  ProcessId id_ = 0;

  std::unique_ptr<compute::PagedVolume> volume_;  // nullptr: the process is down
  Lsn held_;                                      // the lowest read point that was told
  EpochId begins_;                     // the last epoch that an opening asked a segment to begin
  std::map<NodeId, NodeIndex> disks_;  // as its streams found them last: a node may have another
  uint64_t steps_ = 0;
  Instant tick_at_ = Instant::Never();

  size_t in_hand_ = 0;  // MTRs that a client waits for
  // What its user remembers of its commits, also of those of earlier processes.
  static constexpr size_t kCommitsSeen = 200;
  std::deque<quorum::CommitPoint> commits_seen_;
  bool quiet_ = false;

  struct View {
    Lsn read_point;
    Instant until;
  };
  std::deque<View> views_;  // by read point
  std::unique_ptr<SqlClients> sql_;
  std::unique_ptr<FileClients> files_;
  std::unique_ptr<SimLease> lease_;
  std::unique_ptr<SimCacheFile> cache_file_;  // may be null
  std::shared_ptr<SimNodeCalls> calls_;       // from the first growth on
};

}  // namespace hexad::sim
