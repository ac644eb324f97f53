// Writers of clones: on each of two machines processes come and go. Each opens a clone for writing
// with the real core, as a volume's writer does; it writes, reads, grows and goes back for a while,
// and dies. Two may open the same clone: then one replaces the other, which may have been paused
// meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "quorum/base/prng.h"
#include "tests/sim/fabric.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

// A clone that can be opened.
struct LiveClone {
  quorum::Manifest named;  // as its name would say: its first PG
  Lsn forked_at;
};

class SimCloneWriters {
 public:
  static constexpr size_t kMachines = 2;

  // Uses kMachines compute endpoints from `slot` on. `like`: the parent's settings. `clones` has
  // those that there are, and may change. `stay`: how long a process lives, on average.
  SimCloneWriters(Fabric& fabric, size_t slot, ComputeOptions like,
                  const std::vector<LiveClone>& clones, Duration stay, Fabric::Tell tell,
                  uint64_t seed);
  ~SimCloneWriters();

  void Start();
  // Nobody comes any more, and those who are there end.
  void Quiesce();
  // Whoever writes to that clone ends.
  void Leave(TimelineId clone);
  // Where a user of that clone might want to fork it; nothing if nobody has written to it.
  std::optional<backtrack::ForkTarget> DrawTarget(TimelineId clone);
  // Opens a clone for writing until the next call or Quiesce. The returned count of acknowledged
  // MTRs is kept current.
  const uint64_t& WriteTo(const LiveClone& clone);
  // What the writer that WriteTo started is doing.
  std::string Describe(const LiveClone& clone) { return On(0, clone).Describe(); }
  // Opens a clone, writes for a moment, and leaves it closed.
  void WriteBriefly(const LiveClone& clone);

 private:
  void ComeLater(size_t machine);
  void Open(size_t machine, const LiveClone& clone);
  void PauseOthers(size_t machine, TimelineId clone);
  void End(size_t machine);
  SimCompute& On(size_t machine, const LiveClone& clone);
  Duration Around(Duration mean);

  Fabric& fabric_;
  const size_t slot_;
  const ComputeOptions like_;
  const std::vector<LiveClone>& clones_;
  const Duration stay_;
  const Fabric::Tell tell_;
  Prng prng_;
  bool quiet_ = false;
  // By machine and clone: the user there remembers commits, and what was planned may still come.
  std::map<std::pair<size_t, TimelineId>, std::unique_ptr<SimCompute>> computes_;
  uint64_t acked_ = 0;
  ProcessId next_process_ = 2'000'000;  // beyond those of the world and of SimCloner
};

}  // namespace hexad::sim
