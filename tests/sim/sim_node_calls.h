// The port to the nodes (compute/io/node_calls.h) for one life of a simulated process. Each call is a
// message there and a message back on the simulated network; callers block in fibers.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "compute/io/node_calls.h"
#include "quorum/base/prng.h"
#include "tests/sim/fabric.h"
#include "tests/sim/fiber_port.h"

namespace hexad::sim {

// Where a process runs, and what it knows of the cluster.
struct Machine {
  Fabric* fabric = nullptr;
  Endpoint self = 0;
  std::vector<quorum::RosterNode> founders;
  Fabric::Tell tell;
  ClusterId cluster = kClusterId;
};

class SimNodeCalls final : public compute::NodeCalls {
 public:
  SimNodeCalls(Machine machine, Process& process, uint64_t seed)
      : machine_(std::move(machine)), process_(process), fibers_(process), prng_(seed) {}

  // Later calls are made in the name of this cluster.
  void SetCluster(ClusterId cluster, const std::vector<quorum::RosterNode>& founders) {
    machine_.cluster = cluster;
    machine_.founders = founders;
  }
  FiberPort& fibers() { return fibers_; }
  // After so many more votes and orders `trip` is called in a task of its own. With `mute` no
  // message leaves from then on: the process is as good as dead.
  void TripAfter(uint64_t messages, bool mute, Task trip);

  ClusterId cluster() const override { return machine_.cluster; }
  const std::vector<quorum::RosterNode>& founders() const override { return machine_.founders; }
  std::map<NodeId, AzId> Nodes() override;
  compute::BlockingPort& port() override { return fibers_; }
  CommitTime WallClock() override { return CommitTime(process_.now().nanos() / 1000); }
  uint64_t Random() override { return prng_.Next(); }
  bool stopped() const override { return fibers_.ended(); }

  void Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) override;
  void ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration timeout,
                  Done<quorum::CopiesPage> done) override;
  void Vote(const NodeId& node, const compute::BallotAsk& ask, Duration timeout,
            Done<compute::RegisterVote> done) override;
  void ReadRegisters(const NodeId& node, const compute::RegistersAsk& ask, Duration timeout,
                     Done<compute::RegisterPage> done) override;
  void Fill(const NodeId& node, const quorum::FillAsk& ask, Duration timeout,
            Done<quorum::FillAnswer> done) override;
  void Order(const NodeId& node, const compute::DiskOrder& order, Duration timeout,
             std::function<void(absl::Status)> done) override;

 private:
  // `serve` runs in the node's process, and answers through its second argument.
  template <class Answer>
  void Call(const NodeId& node, Duration timeout, std::function<void(SimNode&, Done<Answer>)> serve,
            Done<Answer> done);
  void CountMessage();

  Machine machine_;
  Process& process_;
  FiberPort fibers_;
  Prng prng_;
  uint64_t until_trip_ = 0;
  bool mute_at_trip_ = false;
  bool mute_ = false;
  Task trip_;  // nullptr: none is planned
};

}  // namespace hexad::sim
