#include "cli/verbs/volume_retain.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/servers/server_effects.h"
#include "cli/target.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/time_travel.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

std::string RetentionText(const quorum::Retention& retention) {
  return absl::StrCat(DurationText(absl::Milliseconds(retention.window_ms)), " or ",
                      SizeText(retention.log_bytes), " of log, whichever is less");
}

}  // namespace

absl::StatusOr<quorum::Retention> RetentionOf(const RetainOptions& options, quorum::Retention now) {
  if (!options.window.empty()) {
    const auto window = ParseRetentionWindow(options.window);
    if (!window.ok()) return window.status();
    now.window_ms = *window;
  }
  if (!options.log.empty()) {
    const auto bytes = ParseLogSize(options.log);
    if (!bytes.ok()) return bytes.status();
    now.log_bytes = *bytes;
  }
  if (now.Check().ok()) return now;
  return process::WrongUsage({absl::StrCat("a volume cannot retain ", options.window),
                              "the longest window is 200 years", "90s   15m   24h"});
}

absl::Status RunRetain(const Session& session, const std::string& volume,
                       const RetainOptions& options) {
  if (absl::Status named = launcher::CheckVolumeName(volume); !named.ok()) return named;
  if (const auto legal = RetentionOf(options, {}); !legal.ok()) return legal.status();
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
  const v1::Commit oldest = OldestCommit(*view);
  if (session.json) {
    session.Print({{"name", volume},
                   {"retention_window_ms", retention->window_ms},
                   {"retention_log_bytes", retention->log_bytes},
                   {"can_go_back_to", oldest.lsn()},
                   {"dry_run", options.dry_run}});
  }
  session.Say(absl::StrCat(
      "volume ", volume, options.dry_run ? " would retain " : " retains ",
      RetentionText(*retention),
      oldest.lsn() == 0 ? "" : absl::StrCat("; it can backtrack to ", CommitText(oldest), " now")));
  if (options.dry_run &&
      (retention->window_ms < now.window_ms || retention->log_bytes < now.log_bytes))
    PrintEffects(session,
                 {"delete the history beyond that limit; raising it again brings none back"});
  return absl::OkStatus();
}

}  // namespace hexad::cli
