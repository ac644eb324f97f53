// Runs what a page asks for: the functions of the verbs, in this process, one command at a time.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/allowed_command.h"
#include "cli/console/own_runs.h"

namespace hexad::console {

// How a verb ended, and what it said meanwhile: lines for people, and the object that --json
// prints.
struct VerbEnd {
  absl::Status status;
  std::vector<std::string> lines = {};
  nlohmann::ordered_json printed = {};
};
using RunVerb = std::function<VerbEnd(const std::vector<std::string>& words)>;
// The volume that has this name now.
using FindVolume = std::function<absl::StatusOr<VolumeMark>(const std::string& name)>;

class CommandRunner {
 public:
  using Clock = std::chrono::steady_clock;
  // --force works for so long after --dry-run has said what the same command costs.
  static constexpr std::chrono::seconds kConsent{60};

  CommandRunner(RunVerb run, FindVolume find) : run_(std::move(run)), find_(std::move(find)) {}

  // {rc, argv, dry_run, says, cost, undo}. A verb that failed has an rc, as on the command line; an error
  // says that it was not run. `volume` is the one that the page shows. `dry_run` is a preview, as
  // a menu makes of all its items: unlike the word --dry-run, it does not permit --force.
  absl::StatusOr<nlohmann::ordered_json> Run(const std::string& volume,
                                             const std::vector<std::string>& argv, bool dry_run,
                                             Clock::time_point now = Clock::now());

  const OwnRuns& own_runs() const { return own_runs_; }

 private:
  absl::Status CheckConsent(const AllowedCommand& command, Clock::time_point now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Refuses another volume under a clone's name and, without --force, a clone that has changed.
  absl::Status CheckDrop(const AllowedCommand& command) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Refuses a server on anything but a clone that has inherited this engine.
  absl::Status CheckServer(const AllowedCommand& command) const;
  void Note(const AllowedCommand& command, bool dry_run, Clock::time_point now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  VerbEnd RunNow(const std::vector<std::string>& words);

  const RunVerb run_;
  const FindVolume find_;
  OwnRuns own_runs_;
  absl::Mutex mutex_;
  Ground ground_ ABSL_GUARDED_BY(mutex_);
  // When a dry run of these words said its cost.
  std::map<std::vector<std::string>, Clock::time_point> told_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::console
