// The processes of a simulated repair: deciders, which run the real Repairer, and a person who gives
// orders. All of them also use names, through the real RegisterClient.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "compute/repair/repairer.h"
#include "tests/sim/sim_node_calls.h"

namespace hexad::sim {

struct RepairLoad {
  bool on = false;
  bool heal = false;            // with the faults of --heal
  bool check_degraded = false;  // see ToleranceCheck::WhileDegraded
  bool added_nodes = false;     // only the first two nodes of each zone are founders
  size_t lost_at_once = 1;      // disks that may be harmed, or lost and not yet replaced
  bool aimed = false;           // most faults wait for the next step of a change
  compute::RepairOptions watch;
  storage_node::FillOptions fill;
  Duration name_every = Duration::Seconds(1);  // between two calls of one process, on average
};

class SimDecider {
 public:
  using Say = std::function<void(const std::string&)>;
  using Edit = std::function<void(compute::NodeOrders&)>;
  using Errand = std::function<bool()>;  // false: try again

  SimDecider(Machine machine, RepairLoad load, Say say, uint64_t seed);
  ~SimDecider() { Stop(); }

  Process& process() { return process_; }
  const Machine& machine() const { return machine_; }
  const std::shared_ptr<SimNodeCalls>& calls() const { return calls_; }  // for errands
  // Each of these three does nothing if the process runs.
  void StartDeciding();
  // The person first registers the names that nobody touches again.
  void StartAsPerson();
  void StartAsClient();  // it only runs errands
  void Stop();
  // The process dies, or sleeps, after so many more votes and orders; unless Spare() comes first.
  void DieAfter(uint64_t messages);
  void SleepAfter(uint64_t messages);
  void Spare();

  // --- of the person, who does one thing after the other, each until it succeeds
  void Do(Errand errand) { errands_.push_back(std::move(errand)); }
  void Order(Edit edit);
  void ReadEveryName();
  bool idle() const { return errands_.empty(); }
  // What the last turn did and waits for.
  const std::string& last_turn() const { return last_turn_; }

 private:
  bool Start();
  void Decide();
  void RunErrands();
  void UseNames();
  bool AppendTo(const std::string& key, ProcessId caller);
  bool Read(const std::string& key, ProcessId caller);
  // Checkers tell the callers of names apart by this.
  ProcessId Caller(uint64_t fiber) const { return 2 * machine_.self + fiber; }

  const Machine machine_;
  const RepairLoad load_;
  const Say say_;
  Prng prng_;
  Process process_;
  std::shared_ptr<SimNodeCalls> calls_;  // nullptr: the process is down
  std::deque<Errand> errands_;
  uint64_t appended_ = 0;
  std::string last_turn_;
};

}  // namespace hexad::sim
