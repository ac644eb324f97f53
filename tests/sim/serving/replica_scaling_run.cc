// The fourth part of --endpoint: ReplicaScaler under a load that rises and falls in steps, with replicas
// that take time to start. It checks (I30):
//   - A replica is added only after all were busy for 10 s, or for the first reader. One is retired
//     only five minutes after the last decision, and never the last one that has readers.
//   - Under a steady load, their number moves in one direction, and ends where no rule applies.
#include <algorithm>

#include "servers/core/replica_scaler.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"

namespace hexad::sim {
namespace {

class ScalingWorld {
 public:
  enum class Clients : uint8_t {
    kOpenLoop,    // queries arrive at a fixed rate and queue, so more replicas lower the total load
    kClosedLoop,  // a fixed number of queries, on new connections
    kPinned,      // likewise, on sessions of the first replica
  };

  ScalingWorld(Prng& random, Clients clients, StandaloneRun& run, CaseCounts& counts)
      : random_(random), clients_(clients), run_(run), counts_(counts) {
    scaling_.wanted = scaling_.min = serving_ = static_cast<int>(random.Below(3));
    scaling_.max = scaling_.min + 1 + static_cast<int>(random.Below(3));
  }

  void Run() {
    for (int step = 0; step < 4 && !run_.failed(); ++step) {
      const uint64_t most = clients_ == Clients::kOpenLoop ? 250 : 800;
      demand_ = random_.OneIn(4) ? 0 : 1 + static_cast<uint32_t>(random_.Below(most));
      run_.Note(Now(), "the demand is ", demand_);
      Hold();
    }
  }

 private:
  using Scaler = servers::ReplicaScaler;

  Instant Now() const { return Instant() + Duration::Seconds(second_); }

  servers::ReadLoad Load() const {
    servers::ReadLoad load{.has_readers = demand_ > 0};
    for (int index = 1; index <= serving_; ++index) {
      uint32_t one = demand_ / static_cast<uint32_t>(serving_);
      // The length of an M/M/1 queue whose server works for `one` percent of the time.
      if (clients_ == Clients::kOpenLoop) one = 100 * one / (100 - std::min(one, 99U));
      if (clients_ == Clients::kPinned) one = index == 1 ? demand_ : 0;
      load.replicas[index] = one;
    }
    return load;
  }

  static bool AreAllBusy(const servers::ReadLoad& load) {
    const auto is_busy = [](const auto& one) { return one.second >= Scaler::kBusyLoad; };
    return !load.replicas.empty() && std::ranges::all_of(load.replicas, is_busy);
  }

  // Returns the change of the wanted number.
  int Step() {
    ++second_;
    if (serving_ < scaling_.wanted && random_.OneIn(4)) ++serving_;
    const servers::ReadLoad load = Load();
    if (!AreAllBusy(load)) spare_at_ = second_;
    const int before = scaling_.wanted;
    if (!scaler_.Step(load, Now(), second_, scaling_)) return 0;
    const control::ScalingDecision& decision = scaling_.decisions.front();
    run_.Note(Now(), DescribeDecision(decision));
    ++counts_[NameOf(decision.cause)];
    if (decision.adds()) {
      run_.Expect(before == 0 ? load.has_readers : second_ - spare_at_ >= 10,
                  "a replica is added although one had spare capacity");
    } else {
      run_.Expect(second_ - decided_at_ >= 300, "a replica is retired too early");
      run_.Expect(before > 1 || !load.has_readers, "readers lose their last replica");
    }
    decided_at_ = second_;
    serving_ = std::min(serving_, scaling_.wanted);
    return scaling_.wanted - before;
  }

  void Hold() {
    constexpr int kTransientSeconds = 10;  // a window may still hold the previous load
    constexpr int kSettledSeconds = 1'000;
    int direction = 0;
    for (int second = 0; second < kSettledSeconds + 350; ++second) {
      const int change = Step();
      if (change == 0 || second < kTransientSeconds) continue;
      run_.Expect(change * direction >= 0, "the replicas oscillate under a steady load");
      run_.Expect(second < kSettledSeconds, "the replicas do not settle under a steady load");
      direction = change;
    }
    const servers::ReadLoad load = Load();
    uint32_t total = 0;
    for (const auto& [index, one] : load.replicas) total += one;
    const int wanted = scaling_.wanted;
    const bool needs_more = wanted == 0 ? load.has_readers : AreAllBusy(load);
    const bool fewer_would_do =
        wanted > 1 ? total <= 50U * static_cast<uint32_t>(wanted - 1) : !load.has_readers;
    run_.Expect(!needs_more || wanted == scaling_.max, "busy replicas get no other");
    run_.Expect(!fewer_would_do || wanted == scaling_.min, "a needless replica stays");
  }

  Prng& random_;
  const Clients clients_;
  StandaloneRun& run_;
  CaseCounts& counts_;
  Scaler scaler_;
  control::ReplicaScaling scaling_;
  int serving_ = 0;
  uint32_t demand_ = 0;  // in percent: of one replica's time for kOpenLoop, or else of one query
  int64_t second_ = 0;
  int64_t spare_at_ = 0;
  int64_t decided_at_ = 0;
};

}  // namespace

void RunReplicaScaling(uint64_t seed, StandaloneRun& run, CaseCounts& counts) {
  using Clients = ScalingWorld::Clients;
  Prng random(seed);
  for (const Clients clients : {Clients::kOpenLoop, Clients::kClosedLoop, Clients::kPinned})
    ScalingWorld(random, clients, run, counts).Run();
}

}  // namespace hexad::sim
