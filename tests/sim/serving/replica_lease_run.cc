// The second part of --endpoint: a replica on a host that reads its register slowly or not at all,
// with clocks that drift. It checks that the lease has ended when a backtrack returns (I30), and that
// prompt reads keep it.
#include "servers/core/replica_lease.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"

namespace hexad::sim {
namespace {

void RunOneReplicaLease(Prng& random, StandaloneRun& run, CaseCounts& counts) {
  const auto below = [&random](uint64_t limit) {
    return static_cast<int64_t>(random.Below(limit));
  };
  // In percent of the true rate. All other times are true milliseconds.
  const int64_t host_rate = 95 + below(11);
  const int64_t command_rate = 95 + below(11);
  const auto on_host = [host_rate](int64_t ms) {
    return Instant() + Duration::Micros(ms * host_rate * 10);
  };
  const int64_t changed = 2'000 + below(10'000);
  const int64_t returned =
      changed + endpoint::ReplicaLease::WaitAfterChange().millis() * 100 / command_rate;
  const bool is_prompt = random.OneIn(2);
  run.Note(on_host(changed), "a backtrack changes the register, and returns at ", returned, " ms");
  endpoint::ReplicaLease lease(1);
  for (int64_t asked = 0; asked < returned + 5'000;) {
    const int64_t read = asked + below(is_prompt ? 300 : 2'000);
    const int64_t answered = read + below(is_prompt ? 300 : 6'000);
    if (is_prompt && asked > 0 && answered < changed)
      run.Expect(lease.Holds(on_host(answered)), "a connected replica loses its lease");
    lease.NoteRead(read < changed ? 1 : 2, on_host(asked), on_host(answered));
    if (read < changed && answered > changed) ++counts["late_reads"];
    run.Expect(!lease.Holds(on_host(std::max(answered, returned))),
               "a replica serves after a backtrack has returned");
    asked = std::max(answered, asked + 1'000);
  }
}

}  // namespace

void RunReplicaLeases(uint64_t seed, StandaloneRun& run, CaseCounts& counts) {
  Prng random(seed);
  for (int i = 0; i < 100 && !run.failed(); ++i) RunOneReplicaLease(random, run, counts);
}

}  // namespace hexad::sim
