// What runs on a chaos cluster, and checks that the cluster kept its promises.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/workload/timeline.h"
#include "cli/chaos/database.h"
#include "launcher/launcher.h"
#include "process/wait.h"

namespace hexad::chaos {

struct Violation {
  // For programs: lost_commit, stale_read, broken_sum, commit_without_quorum, unavailable,
  // damaged_data or command_failed.
  std::string kind;
  std::string what;
};

struct Check {
  std::string summary;  // of what held
  std::vector<Violation> violations = {};
};

class Workload {
 public:
  virtual ~Workload() = default;

  virtual absl::Status Start() = 0;
  // It has seen a violation, or has nothing left to do.
  virtual bool IsDone() = 0;
  // Until one more read has succeeded, if it reads.
  virtual absl::Status AwaitReads(process::Millis /*timeout*/) { return absl::OkStatus(); }
  // Stops it. An error only if the check could not be carried out. REQUIRES: no fault is active.
  virtual absl::StatusOr<Check> StopAndCheck() = 0;
};

// Raw page writes by `hexad bench write`, checked against its ack log. It can be started again.
std::unique_ptr<Workload> MakePagesWorkload(launcher::Launcher& launcher,
                                            workload::Timeline& timeline);

// Transfers between accounts, each with an entry in a ledger, and a reader that checks them.
std::unique_ptr<Workload> MakeBankWorkload(const Database& database, workload::Timeline& timeline);

// The user's shell command. Its output goes to the descriptor `output`.
std::unique_ptr<Workload> MakeCommandWorkload(const Database& database, const std::string& command,
                                              const std::string& cluster_dir, int output);

}  // namespace hexad::chaos
