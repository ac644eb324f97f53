// One run: a cluster, its compute processes, a fault plan, and the checkers that watch. Three
// phases, each of which must end well:
//
//   safety       faults fall as planned; nothing wrong may happen
//   liveness     a core of nodes is healed, everything else stays broken as it is: a fresh writer
//                must open the volume and acknowledge within kLivenessBound
//   convergence  everything is healed and nobody writes: all segments must agree within
//                kConvergenceBound, after all repairs have ended within kRepairBound
//
// Runs with repairs also check what the health report claims (heal/tolerance_check.h).
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/fabric.h"
#include "tests/sim/fault.h"
#include "tests/sim/full_histories.h"
#include "tests/sim/heal/tolerance_check.h"
#include "tests/sim/options.h"
#include "tests/sim/sim_cloner.h"
#include "tests/sim/sim_compute.h"
#include "tests/sim/sim_disks.h"
#include "tests/sim/sim_repairs.h"
#include "tests/sim/spread/spread_workload.h"

namespace hexad::sim {

// Of failures, by what they say. The numbers are hexad-sim's exit codes.
enum class FailureClass : uint8_t {
  kNone = 0,
  kSafety = 10,       // a checker saw a broken invariant
  kLiveness = 11,     // no writer could work, with a healthy core of nodes
  kConvergence = 12,  // segments did not agree after everything was healed
  kStandstill = 13,   // virtual time stopped passing: a deadline that does not move
};
std::string_view NameOf(FailureClass failure);

struct Verdict {
  FailureClass failure = FailureClass::kNone;
  std::string message;  // "I1 durability: ..."
  Instant at;
  uint64_t trace = 0;  // of everything that happened: equal for equal seeds and plans
  // What happened, so that a run in which nothing did is seen as such.
  uint64_t mtrs_acked = 0;
  uint64_t mtrs_unknown = 0;
  uint64_t openings = 0;
  uint64_t backtracks = 0;  // that ended, well or not
  uint64_t clones = 0;      // that were made
  uint64_t clone_mtrs_acked = 0;
  uint64_t clone_pages_read = 0;
  uint64_t sql_committed = 0;  // transactions
  uint64_t sql_looks = 0;      // at the whole database
  uint64_t files_changed = 0;  // operations
  uint64_t files_synced = 0;
  uint64_t files_looks = 0;          // at all files
  uint64_t backtracked_mounts = 0;   // compared after a backtrack that undid a commit
  uint64_t clone_files_changed = 0;  // the part of files_changed that was in clones
  uint64_t clone_files_looks = 0;    // likewise
  uint64_t fills = 0;                // that made a disk whole
  uint64_t names_told = 0;
  uint64_t volumes_probed = 0;  // by ToleranceCheck
  uint64_t fenced = 0;
  uint64_t pages_read = 0;
  uint64_t restarts = 0;  // of nodes
  uint64_t events = 0;
};

class World {
 public:
  static constexpr Duration kLivenessBound = Duration::Seconds(20);
  // A segment whose hot log holds less than a boxcar catches up by a few of them in each period of
  // gossip: seed 5 takes 58 s.
  static constexpr Duration kConvergenceBound = Duration::Seconds(30);
  static constexpr Duration kRepairBound = Duration::Seconds(60);
  static constexpr size_t kWriters = 2;
  static constexpr size_t kComputes = kWriters + 1;  // the last one only takes snapshots

  using Checkers = std::vector<std::unique_ptr<Checker>>;
  // Called with one line for each change of state, for people.
  using Narrate = std::function<void(const std::string&)>;

  World(SimOptions options, Checkers checkers, Narrate narrate = nullptr);
  ~World();

  Verdict Run(const FaultPlan& plan);
  // The same, with processes that die at these steps (and start again). Counts the steps.
  Verdict RunWithCrashes(const FaultPlan& plan, std::vector<CrashPoint> points);
  const Crashes& crashes() const { return crashes_; }

  // --- for a workload's own processes (SimOptions::own_run)
  const quorum::Manifest& named() const { return named_; }
  Endpoint SpareMachine(size_t i) const {
    return fabric_->EndpointOf(kComputes + SimCloner::Machines(options_.clones) + i);
  }
  void TellOfOwnProcess(const Event& event) { Tell(event); }
  // Called once the segments agree, and nobody writes. It returns what has not converged, or "".
  void AfterConvergence(std::function<std::string()> check) { own_check_ = std::move(check); }

  // --- for faults (injector.cc)
  Fabric& fabric() { return *fabric_; }
  SimCompute& compute(size_t slot) { return *computes_[slot]; }
  const SimOptions& options() const { return options_; }
  void StopNode(NodeIndex node, bool power);
  // Starts it again, unless another fault still keeps it down.
  void ReleaseNode(NodeIndex node);
  void HoldNode(NodeIndex node) { ++held_[node]; }
  void StartCompute(size_t slot, backtrack::OpenMode mode);
  void Launch(size_t slot, compute::OpenVolume open);
  void Harm(NodeIndex node);
  void WipeNode(NodeIndex node);
  void Say(const std::string& what);
  // In each zone two nodes of six, three of nine.
  size_t AzOf(NodeIndex node) const { return node * 3 / options_.nodes; }

  SimDisks& disks() { return *disks_; }
  SimRepairs* repairs() { return repairs_.get(); }  // nullptr: this run has none
  SimCloner* cloner() { return cloner_.get(); }     // likewise

  // --- for checks that take time. Both return false once the run has failed.
  bool RunFor(Duration time) { return RunUntil(scheduler_.now() + time); }
  bool RunUntilDone(Duration bound, absl::FunctionRef<bool()> done);
  uint64_t fills() const { return verdict_.fills; }
  bool failed() const { return verdict_.failure != FailureClass::kNone; }

  // --- of each node, with the disk that it has now
  size_t nodes() const { return options_.nodes; }
  const NodeId& node_id(NodeIndex node) const { return fabric_->node(node).options().node; }
  const storage_node::NodeCore* core(NodeIndex node) const { return fabric_->node(node).core(); }
  bool harmed(NodeIndex node) const { return disks_->harmed(fabric_->node(node).disk_number()); }

 private:
  void MakeCluster();
  ComputeOptions MakeComputeOptions() const;
  void MakeCloner();
  void Form();
  void Supervise();
  void MaybeBacktrackFiles();
  void LookAround();
  bool Pass(Endpoint who, StepKind step);
  void Crash(const CrashPoint& point);
  void Tell(const Event& event);
  void TellOfVolume(const Event& event);
  void TellOfSql(const Event& event);
  void TellOfFiles(TimelineId timeline, const Event& event);
  void Show(const Event& event);  // to the checkers
  void Count(const Event& event);
  bool RunUntil(Instant end);
  std::vector<NodeIndex> WhoStaysBroken();
  void CheckLiveness();
  void CheckConvergence();
  void CheckOwnRun();
  void CheckSpreading();
  void CheckRepairs();
  void CheckNames();
  void CheckTolerance(std::string (ToleranceCheck::*check)());
  void CheckClones();
  void CheckSql();
  void CheckFiles();
  template <class Clients>
  bool LooksOnceMore(Clients* (SimCompute::*clients)());
  void CheckClone(const LiveClone& clone);
  void RebuildIfBelowReadQuorum(const LiveClone& clone);
  std::string WhatDiffers() const;
  std::string Hoard(NodeIndex node) const;
  void Fail(FailureClass failure, std::string message);
  std::string Picture() const;
  std::string DescribeClone(const LiveClone& clone);
  static std::string Describe(const Event& event);  // "": nothing that people follow

  const SimOptions options_;
  Checkers checkers_;
  FullHistories histories_;  // as the checkers hear of them
  const Narrate narrate_;
  Prng prng_;
  Scheduler scheduler_;
  std::unique_ptr<Fabric> fabric_;
  std::unique_ptr<SimDisks> disks_;
  std::unique_ptr<SimRepairs> repairs_;
  std::unique_ptr<ToleranceCheck> tolerance_;  // with repairs_
  std::unique_ptr<SpreadWorkload> spreading_;
  std::function<std::string()> own_check_;
  std::vector<std::unique_ptr<SimCompute>> computes_;
  std::unique_ptr<SimCloner> cloner_;  // nullptr: nobody makes clones in this run
  quorum::Manifest named_;
  std::vector<quorum::RosterNode> roster_;  // the founders
  std::map<NodeIndex, int> held_;           // faults that keep a node down
  ProcessId next_process_ = 1;
  uint64_t next_incarnation_ = 1000;
  bool formed_ = false;  // the cluster and its volume: nothing fails before
  bool supervised_ = true;
  Crashes crashes_;
  std::set<Endpoint> dying_;                                                // at this instant
  const std::shared_ptr<uint64_t> mounts_ = std::make_shared<uint64_t>(0);  // FileLoad::mounts
  std::set<ProcessId> backtracked_;  // processes whose backtrack undid a commit
  std::map<TimelineId, uint64_t> file_comparisons_;
  Verdict verdict_;
};

}  // namespace hexad::sim
