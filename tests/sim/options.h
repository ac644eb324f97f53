// What a seed draws before a run starts: the shape of the cluster, the sizes at which things
// happen, and which faults occur how often. Swarm style (Groce et al. 2012): each seed switches a
// random part of the faults off and sizes the rest at random, because faults hide each other.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/fabric.h"
#include "tests/sim/fault.h"
#include "tests/sim/network.h"
#include "tests/sim/sim_cloner.h"
#include "tests/sim/sim_compute.h"
#include "tests/sim/sim_decider.h"
#include "tests/sim/sim_node.h"

namespace hexad::sim {

struct Verdict;

// A workload that runs a World itself, or does without one (replication/workloads.h).
struct OwnRun {
  std::string flag;  // "--backup"
  Verdict (*run)(const SimOptions& options, const FaultPlan& plan,
                 const std::function<void(const std::string&)>& narrate) = nullptr;
  bool has_cluster = true;
};

struct SimOptions {
  uint64_t seed = 1;
  Duration safety = Duration::Seconds(30);  // the phase with faults

  uint32_t write = 4;
  uint32_t copies = 6;
  // History ages during a shorter outage. The default is longer than any run.
  Duration min_outage = Duration::Seconds(1'000'000);
  // Of snapshots, followers and clones. kAnnounced with --announced-only.
  backtrack::Freshness freshness = backtrack::Freshness::kConfirmed;

  size_t nodes = 6;
  uint32_t pages_per_pg = 8;
  size_t coalesce_at_bytes = 8 << 10;
  size_t hot_log_limit_bytes = 256 << 10;
  Duration gossip_every = Duration::Millis(100);
  Duration scrub_every = Duration::Millis(200);
  uint32_t scrub_pages = 8;
  Duration hold_grace = kSimHoldTtl;
  DiskSpeed disk;
  Link link;
  FabricOptions fabric;

  uint64_t lal = 2000;
  quorum::WriterOptions writer;
  LoadOptions load;
  SqlLoad sql;     // instead of `load`'s clients
  FileLoad files;  // the same
  size_t cache_pages = 16;
  bool has_cache_file = false;
  CloneLoad clones;
  RepairLoad repair;
  bool recover = false;  // a run of its own kind: recover/recovery_run.h
  bool forks = false;    // drawn by DrawForkOptions
  bool spread = false;   // spread/spread_workload.h
  std::optional<compute::LeaseRenewal> leases = std::nullopt;  // lease/lease_workload.h
  std::optional<OwnRun> own_run = std::nullopt;
  size_t spare_machines = 0;  // on the network, for its processes
  quorum::Retention retention;
  Duration mark_every = Duration::Millis(100);

  // Faults: how long between two of them on average, how often each kind (0: never in this run).
  Duration fault_every = Duration::Millis(700);
  std::vector<uint32_t> fault_weights;  // by FaultKind
  size_t fragile = 0;  // so many nodes may lose what they have stored, one after the other

  bool only_announced() const { return freshness == backtrack::Freshness::kAnnounced; }
  size_t spare_copies() const { return copies - write; }

  // What runs this seed again: "--seed 7".
  std::string Arguments() const;
  std::string LoadArgument() const;  // "--sql ", "--files ", "--repair ", "--heal " or ""
  // "nodes=6 pages_per_pg=8 ...": for people, and for the trace.
  std::string Describe() const;
};

SimOptions DrawOptions(uint64_t seed);
// The same cluster, faults and delays under SQL. Seeds of its own, so to speak: what one load
// draws does not change the other's runs.
SimOptions DrawSqlOptions(uint64_t seed);
// The same under a mounted file system.
SimOptions DrawFileOptions(uint64_t seed);
// The usual load, with deciders that replace disks, and with the faults of repairs.
SimOptions DrawRepairOptions(uint64_t seed);
// A short run with repairs and several small volumes, whose copies go missing, stall or rot.
SimOptions DrawHealOptions(uint64_t seed);
// The same with short retention and frequent clones, so that GC floors pass their forks.
SimOptions DrawForkOptions(uint64_t seed);
// The functions above draw 4 of 6. This moves every fifth seed to 2 of 3, if its workload allows that,
// and shortens `min_outage` for nine seeds in ten.
SimOptions DrawQuorum(SimOptions options);

}  // namespace hexad::sim
