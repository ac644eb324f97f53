// Clones in the simulated world: a process that makes one with the real core (backtrack/clone.h),
// and dies on the way now and then; and readers that open clones, read, and leave again. What a
// clone saw when it was made stays, whatever its parent, garbage collection and faults do. In some
// runs clones have writers (sim_clone_writers.h) and clones of their own.
//
// What a cloner that died leaves behind has no name: nobody reads it, and it is dropped later, as
// the product's watch over orphans does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backtrack/clone.h"
#include "quorum/base/prng.h"
#include "tests/sim/fabric.h"
#include "tests/sim/sim_clone_writers.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

class SimCatalog;

struct CloneLoad {
  Duration every;  // between two makings, on average; none: no clones
  Duration read_for = Duration::Seconds(3);
  size_t at_most = 6;  // made in one run
  Duration write_for;  // of a clone's writer's life, on average; none: nobody writes to clones
};

class SimCloner : public StreamOwner {
 public:
  // What its user asks for: nothing if there is nothing to go to yet.
  using DrawTarget = std::function<std::optional<backtrack::CloneTarget>()>;

  // So many compute endpoints from `slot` on: the first makes, the second reads, writers have the
  // others.
  static size_t Machines(const CloneLoad& load);
  // `parent`: what the volume's name says.
  SimCloner(Fabric& fabric, size_t slot, ComputeOptions parent, CloneLoad load, Fabric::Tell tell,
            DrawTarget draw, uint64_t seed);
  ~SimCloner() override;

  // With a catalog, clones get names and drops are recorded; nullptr in runs without repairs.
  void Start(SimCatalog* catalog);
  // Makes no more, and stops reading.
  void Quiesce();
  // From now on tells the nodes again of drops that they missed, as a repairer would. A clone that
  // only one member has left keeps that member from rebuilding its parent.
  void RepeatDrops();
  const std::vector<LiveClone>& clones() const { return clones_; }
  // nullptr: nobody writes to clones in this run.
  SimCloneWriters* writers() { return writers_.get(); }
  // Opens a clone and reads until the returned count, which it keeps current, is enough.
  const uint64_t& ReadThrough(const LiveClone& clone);

  // --- for faults. `draw` picks the volume. REQUIRES: a catalog, and writers.
  void CreateVolume();
  void CloneVolume();
  void WriteVolume(uint64_t draw);
  void DropVolume(uint64_t draw);

  void OnUp(NodeIndex node, Incarnation incarnation) override;
  void OnDown(NodeIndex node) override;
  void OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) override;

 private:
  // What a clone is made of.
  struct Origin {
    quorum::Manifest named;
    backtrack::CloneTarget at;
  };
  std::optional<Origin> DrawOrigin();
  void MakeLater();
  void Make();
  void TellParentOfNewest(const Event& event);  // if it is a clone of "now"
  void Step(const backtrack::CloneInput& input);
  void Take(const backtrack::CloneEffect& effect);
  void Made(const backtrack::Cloned& cloned);
  void End();
  void ArmTick();
  void ReadLater();
  void ReadSome();
  void StopReading();
  bool MayDrop(TimelineId timeline) const;
  // Every node is told, some time: those that are down then keep what they have.
  void Drop(TimelineId timeline, const std::vector<quorum::Membership>& pgs);
  void DropAt(NodeIndex node, storage_node::DropSegmentsAsked drop);
  Duration Around(Duration mean);
  const NodeId& NameOf(NodeIndex node) const { return fabric_.node(node).options().node; }

  Fabric& fabric_;
  const size_t slot_;
  const ComputeOptions parent_;
  const CloneLoad load_;
  const Fabric::Tell tell_;
  const DrawTarget draw_;
  Prng prng_;
  Process process_;
  SimCatalog* catalog_ = nullptr;
  TimelineId last_parent_;
  bool quiet_ = false;

  std::unique_ptr<backtrack::Clone> core_;  // nullptr: none is being made
  backtrack::CloneOptions making_;
  Instant tick_at_ = Instant::Never();
  uint64_t started_ = 0;
  std::vector<LiveClone> clones_;
  std::vector<TimelineId> dropped_;
  std::unique_ptr<SimCloneWriters> writers_;
  // The last one reads; those before it have stopped, and what was planned for them may still come.
  std::vector<std::unique_ptr<SimCompute>> readers_;
  uint64_t pages_read_ = 0;
  ProcessId next_process_ = 1'000'000;  // beyond those of the world
};

}  // namespace hexad::sim
