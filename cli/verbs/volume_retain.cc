#include "cli/verbs/volume_retain.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/branches/policy_text.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/servers/server_effects.h"
#include "cli/target.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/time_travel.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr uint64_t kAutomaticLog = quorum::Retention::kAutomaticLog;

std::string RetentionText(const quorum::Retention& retention) {
  const std::string log = retention.log_bytes == kAutomaticLog
                              ? "as much log as the disks can spare"
                              : SizeText(ShownLogLimit(retention.log_bytes)) + " of log";
  return absl::StrCat(DurationText(absl::Milliseconds(retention.window_ms)), " or ", log,
                      ", whichever is less");
}

std::string PolicyText(const compute::VolumePolicy& policy) {
  const int64_t snapshots_ms = policy.AutomaticSnapshotsMs();
  return absl::StrCat(
      "automatic snapshots: ",
      snapshots_ms == 0 ? "off" : "back to " + DurationText(absl::Milliseconds(snapshots_ms)),
      "; size limit: ", policy.max_bytes == 0 ? "none" : SizeText(policy.max_bytes));
}

// Returns the policy that the options give it.
absl::StatusOr<compute::VolumePolicy> ApplyPolicyOptions(launcher::Launcher& launcher,
                                                         const std::string& volume,
                                                         const RetainOptions& options) {
  ASSIGN_OR_RETURN(const int64_t snapshots_ms, SnapshotsMsOf(options));
  ASSIGN_OR_RETURN(const auto max_bytes, ParseMaxSize(options.max_size));
  ASSIGN_OR_RETURN(compute::VolumeEntry entry, control::FindVolume(launcher.cluster(), volume));
  if (snapshots_ms != 0) entry.policy.snapshots_ms = snapshots_ms;
  entry.policy.max_bytes = max_bytes.value_or(entry.policy.max_bytes);
  if (options.dry_run) return entry.policy;
  if (snapshots_ms != 0) {
    RETURN_IF_ERROR(control::ChangeVolumePolicy(
        launcher.cluster(), entry,
        [snapshots_ms](compute::VolumePolicy& policy) { policy.snapshots_ms = snapshots_ms; }));
  }
  if (max_bytes) RETURN_IF_ERROR(launcher::SetSizeLimit(launcher, volume, *max_bytes));
  return entry.policy;
}

}  // namespace

uint64_t ShownLogLimit(uint64_t stored_bytes) {
  return stored_bytes == kAutomaticLog + 1 ? kAutomaticLog : stored_bytes;
}

absl::StatusOr<int64_t> SnapshotsMsOf(const RetainOptions& options) {
  if (options.snapshots.empty()) return 0;
  if (options.snapshots == "off") return -1;
  ASSIGN_OR_RETURN(
      const absl::Duration age,
      ParseDurationOption("--snapshots", options.snapshots, absl::Hours(1), absl::Hours(24 * 365)));
  return absl::ToInt64Milliseconds(age);
}

absl::StatusOr<quorum::Retention> RetentionOf(const RetainOptions& options, quorum::Retention now) {
  if (!options.window.empty()) {
    const auto window = ParseRetentionWindow(options.window);
    if (!window.ok()) return window.status();
    now.window_ms = *window;
  }
  if (options.log == "auto") {
    now.log_bytes = kAutomaticLog;
  } else if (!options.log.empty()) {
    const auto bytes = ParseLogSize(options.log);
    if (!bytes.ok()) return bytes.status();
    now.log_bytes = *bytes + (*bytes == kAutomaticLog ? 1 : 0);
  }
  if (now.Check().ok()) return now;
  return process::WrongUsage({absl::StrCat("a volume cannot retain ", options.window),
                              "the longest window is 200 years", "90s   15m   24h"});
}

absl::Status RunRetain(const Session& session, const std::string& volume,
                       const RetainOptions& options) {
  if (absl::Status named = launcher::CheckVolumeName(volume); !named.ok()) return named;
  if (const auto legal = RetentionOf(options, {}); !legal.ok()) return legal.status();
  RETURN_IF_ERROR(SnapshotsMsOf(options).status());
  RETURN_IF_ERROR(ParseMaxSize(options.max_size).status());
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto view = control::VolumeView::Of(launcher->cluster(), volume);
  if (!view.ok()) return view.status();  // there is no such volume, or nobody can tell
  const v1::History& history = view->state().history();
  const quorum::Retention now{history.retention_window_ms(), history.retention_log_bytes()};
  const auto retention = RetentionOf(options, now);
  if (!retention.ok()) return retention.status();
  if (!options.dry_run && (!options.window.empty() || !options.log.empty())) {
    if (absl::Status set = launcher::SetRetention(*launcher, volume, *retention); !set.ok())
      return set;
  }
  ASSIGN_OR_RETURN(const auto policy, ApplyPolicyOptions(*launcher, volume, options));
  const v1::Commit oldest = OldestCommit(*view);
  if (session.json) {
    session.Print({{"name", volume},
                   {"retention_window_ms", retention->window_ms},
                   {"retention_log_bytes", ShownLogLimit(retention->log_bytes)},
                   {"automatic_log_limit", retention->log_bytes == kAutomaticLog},
                   {"policy", PolicyJson(policy)},
                   {"can_go_back_to", oldest.lsn()},
                   {"dry_run", options.dry_run}});
  }
  session.Say(absl::StrCat(
      "volume ", volume, options.dry_run ? " would retain " : " retains ",
      RetentionText(*retention),
      oldest.lsn() == 0 ? "" : absl::StrCat("; it can backtrack to ", CommitText(oldest), " now")));
  session.Say(PolicyText(policy));
  if (options.dry_run &&
      (retention->window_ms < now.window_ms || retention->log_bytes < now.log_bytes))
    PrintEffects(session,
                 {"delete the history beyond that limit; raising it again brings none back"});
  return absl::OkStatus();
}

}  // namespace hexad::cli
