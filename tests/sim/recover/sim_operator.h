// `hexad recover` as a simulated process: the real steps, and their host. Only the stored plan
// outlives the process.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "control/recovery/host.h"
#include "tests/sim/sim_node_calls.h"

namespace hexad::sim {

class SimOperator final : public control::RecoveryHost {
 public:
  struct Options {
    std::set<NodeIndex> dead;  // these never start again
    control::WriterPositions writers;
    std::function<void()> stop_writers;
    std::function<void(const std::string&)> say;
  };

  SimOperator(Machine machine, Options options, uint64_t seed);
  ~SimOperator() override { Kill(); }

  // Starts the command. It is killed after `steps` votes and orders, or if a draw at one of its
  // calls to the host says so. REQUIRES: not running.
  void Run(std::optional<uint64_t> steps);
  void Kill();
  bool running() const { return calls_ != nullptr && !result_.has_value(); }
  // Nothing if the last run was killed.
  const std::optional<absl::Status>& result() const { return result_; }
  const std::optional<control::Plan>& plan() const { return plan_; }
  bool reconfigured() const { return reconfigured_; }

  control::Deployment Describe() override;
  std::shared_ptr<compute::NodeCalls> Connect(
      ClusterId cluster, const std::vector<quorum::RosterNode>& roster) override;
  absl::StatusOr<std::string> SetDataAside(const NodeId& node) override;
  absl::Status Start(const std::vector<NodeId>& nodes) override;
  absl::Status Store(const control::Plan& plan) override;
  absl::Status Clone(const backtrack::CloneOptions& options) override;
  absl::StatusOr<Lsn> Open(const std::string& volume) override;
  void Say(const std::string& line) override { options_.say(line); }
  absl::Status Progress(uint64_t, uint64_t) override { return Survive(); }

 private:
  absl::Status Recover();
  // CANCELLED if the process is dead, or dies here.
  absl::Status Survive();

  const Machine machine_;
  const Options options_;
  Prng prng_;
  Process process_;
  std::shared_ptr<SimNodeCalls> calls_;  // nullptr: the process is down
  bool mortal_ = false;
  std::optional<absl::Status> result_;
  std::optional<control::Plan> plan_;
  bool reconfigured_ = false;
};

}  // namespace hexad::sim
