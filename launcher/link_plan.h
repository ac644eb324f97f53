// Plan, then execute, for the links and disks of a test cluster: what `hexad cut` and `hexad slow`
// would do, and what a cut would cost the writers on either side of it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/fault_journal.h"
#include "launcher/faults.h"
#include "launcher/plan.h"

namespace hexad::launcher {

struct CutRequest {
  std::string a;         // targets by comma: n1,az:b
  std::string b;         // empty: all others
  bool one_way = false;  // only what a sends to b is lost
};
struct SlowRequest {
  std::string target;
  std::optional<uint64_t> disk_us;  // 0 ends it
  std::optional<uint64_t> net_us;
  std::optional<uint64_t> jitter_us = {};
  std::optional<uint64_t> bytes_per_s = {};
};

// How fast the slowest volume's commits would be.
struct Pace {
  int fast = 0;  // nodes that are up, and whose disk and links are the machine's own
  int of = 0;
  uint64_t waits_us = 0;  // so much later the last ack of a write quorum comes
};

struct LinkPlan {
  std::vector<std::string> command;     // as it could be typed: cut, n1, az:b
  FaultEntry fault;                     // for the journal, without its id, times and command
  faults::LinkRules rules;              // all that are in force afterwards
  std::vector<DiskFault> disks = {};    // that change, as they are afterwards
  std::vector<std::string> steps = {};  // "cut n1 -> n3"
  std::vector<std::string> remarks = {};
  Costs costs = {};
  std::optional<Pace> pace = {};  // slow: afterwards; nothing without a volume
};

// The endpoints of links that a list of targets names. A zone includes its computes and servers.
absl::StatusOr<ProcessNames> ResolveEndpoints(const ClusterDir& dir, const std::string& targets);

// Wrong usage for a cluster without --faults, for unknown targets, and if no link is meant.
absl::StatusOr<LinkPlan> PlanCut(Launcher& launcher, const CutRequest& request,
                                 process::Millis catch_up = control::kCatchUpTimeout);
absl::StatusOr<LinkPlan> PlanSlow(Launcher& launcher, const SlowRequest& request);

// `what` is kDiskFail or kDiskFull.
absl::StatusOr<LinkPlan> PlanDiskFault(Launcher& launcher, const std::string& what,
                                       const std::string& target, process::Millis catch_up);

absl::Status Execute(Launcher& launcher, const LinkPlan& plan);

// The pace of a volume's commits while its writer and nodes suffer from these faults.
Pace PaceOf(const control::VolumePicture& volume, const control::ClusterStatus& cluster,
            const FaultsInForce& faults);

// The nodes that a process cannot reach, or not be answered by, under these rules.
std::vector<std::string> CutOffFrom(const ClusterRecord& record, const faults::LinkRules& rules,
                                    const std::string& process);

}  // namespace hexad::launcher
