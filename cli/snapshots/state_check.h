// Runs the user's check on a temporary clone of one state.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/snapshots/bisection.h"
#include "cli/snapshots/commands.h"
#include "cli/snapshots/take_snapshot.h"
#include "process/unique_fd.h"
#include "process/wait.h"

namespace hexad::cli {

struct CheckSpec {
  std::string sql;  // either this or the command
  std::vector<std::string> command;
  process::Millis timeout{0};
};

struct CheckOutcome {
  CheckVerdict verdict = CheckVerdict::kSkipped;
  std::string detail;  // the last line that it printed, or why it was skipped
};

class StateCheck {
 public:
  // Starts a process that drops the clone if this one is killed. All arguments outlive the result.
  static absl::StatusOr<StateCheck> Prepare(launcher::Launcher& launcher, const VolumeSet& set,
                                            const CheckSpec& spec, const RunSubcommand& run);

  // A check that exceeds its time, or a state whose server does not start, is skipped. An error ends the search.
  absl::StatusOr<CheckOutcome> Run(const std::string& when);
  // Ends that process. REQUIRES: the last Run has returned OK, and so left no clone.
  void Finish();

 private:
  struct Client {
    std::vector<std::string> environment;
    std::string connect;  // a shell command; empty: the volume has no SQL
  };

  StateCheck(launcher::Launcher& launcher, const VolumeSet& set, const CheckSpec& spec,
             const RunSubcommand& run);

  absl::StatusOr<Client> MakeClone(const std::string& when);
  absl::StatusOr<Client> ClientOfVolume();
  absl::StatusOr<CheckOutcome> RunOn(const Client& client) const;
  absl::Status RemoveClone();

  launcher::Launcher& launcher_;
  const VolumeSet& set_;
  const CheckSpec& spec_;
  const RunSubcommand& run_;
  std::string clone_;
  control::ServerSpec server_;  // the default if the volume has none
  process::UniqueFd guardian_;  // its input
  bool has_started_ = false;    // a clone, so far
  bool has_failed_ = false;
};

}  // namespace hexad::cli
