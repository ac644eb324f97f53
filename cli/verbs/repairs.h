// What the verbs that repair share: wipe (faults.cc), replace, hold and node.
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "cli/session.h"
#include "control/repair/orders.h"

namespace hexad::cli {

struct RepairFlags {
  bool dry_run = false;
  bool force = false;
  bool no_wait = false;
  bool cancel = false;
};
// --dry-run, --force and --no-wait.
void AddRepairFlags(CLI::App& verb, RepairFlags& flags, const std::string& force_means);

// An open cluster with its lock, which a verb releases before it waits.
struct LockedCluster {
  std::unique_ptr<launcher::Launcher> launcher;
  std::optional<launcher::DirLock> lock;
};
// Refuses a cluster file that was edited by hand.
absl::StatusOr<LockedCluster> LockCluster(const Session& session);

// "1.2 GB of 3 PGs, about 25 s".
std::string CopyText(const control::RepairCost& cost, const launcher::ClusterRecord& record);
// The fields "copy" and "refused".
nlohmann::ordered_json RepairJson(const control::RepairCost& cost,
                                  const launcher::ClusterRecord& record);
// The last line of a dry run, if the verb would be refused.
void PrintRefusal(const control::RepairCost& cost);

// Waits for the goal with progress, says `done`, and adds "finished" and "took_ms" to the JSON.
// The caller sets its InterruptMessage as soon as the repair is ordered.
absl::Status AwaitRepair(const Session& session, control::Repairs& repairs,
                         const control::RepairGoal& goal, const std::string& done);
// Says who goes on with a repair that the verb does not wait for, and adds "finished" to the JSON.
void LeaveRepair(const Session& session, const launcher::Launcher& launcher,
                 const control::RepairCost& cost);

// --cancel of a subcommand that moves segments.
struct Cancellation {
  std::string what;
  std::function<bool(const compute::RepairState&)> is_ordered;
  process::Problem if_not_ordered;
  std::function<absl::StatusOr<control::RepairGoal>(control::Repairs&)> cancel;
  std::string done;
  std::string why_not_wait = {};  // empty if the end can be awaited
};
absl::Status RunCancellation(const Session& session, LockedCluster& cluster,
                             const Cancellation& order, const RepairFlags& flags);

// hexad replace, and hexad node drain.
absl::Status RunMove(const Session& session, const control::Move& move, const RepairFlags& flags);

// hexad node spread.
absl::Status RunSpread(const Session& session, const RepairFlags& flags);

// For hexad up: orders the replacement of each node whose store has stopped for good, if another
// node can take its segments; else says what to do. Returns an entry for each such node.
nlohmann::ordered_json ReplaceStoppedStores(const Session& session,
                                            const launcher::Launcher& launcher);

}  // namespace hexad::cli
