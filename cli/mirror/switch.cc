// hexad mirror switch VOLUME: the planned exchange of primary and mirror.
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/mirror/commands.h"
#include "cli/mirror/mirror_server.h"
#include "cli/mirror/region.h"
#include "cli/mirror/unseen_backtrack.h"
#include "cli/report.h"
#include "cli/target.h"
#include "control/volume_role.h"
#include "process/micros_since.h"
#include "process/status_macros.h"
#include "replication/core/roles.h"
#include "replication/mirror/role_changes.h"

namespace hexad::cli {
namespace {

constexpr Duration kMaxSwitchLag = Duration::Seconds(1);

class SwitchRun {
 public:
  SwitchRun(const Session& session, const Region& local, const Region& old, std::string volume,
            Duration timeout)
      : session_(session),
        local_(local),
        old_(old),
        volume_(std::move(volume)),
        timeout_(timeout) {}

  absl::Status Run(launcher::Launcher& launcher, const quorum::Manifest& ours) {
    absl::Status status = Prepare(launcher, ours);
    if (!status.ok()) return status;
    const BeforeForcedEnd clean_up([this] { ResumeServer(); });
    const mirror::SwitchOptions options{timeout_, [this] { return BeforeDemotion(); },
                                        HasUnseenBacktrack};
    status =
        RetryIfRaced([&] { return mirror::Switch(*local_.site, *old_.site, volume_, options); });
    return status.ok() ? status : Explain(status);
  }

  std::chrono::steady_clock::time_point stopped_at() const { return stopped_at_; }
  bool old_will_follow() const { return old_will_follow_; }

 private:
  absl::Status Prepare(launcher::Launcher& launcher, const quorum::Manifest& ours) {
    ASSIGN_OR_RETURN(const auto theirs, old_.Inspect(volume_));
    if (const auto step = mirror::NextSwitchStep(ours, theirs); !step.ok()) {
      return process::Refused({absl::StrCat("cannot switch from ", old_.label()),
                               ReasonOf(step.status()), process::Command({"status"})});
    }
    SetInterruptMessage(theirs.replication.is_primary());
    absl::Status status = local_.jobs.EnsureRunning(MirrorJob(volume_));
    // The interrupted switch that demoted it may have resumed its server.
    if (status.ok() && !theirs.replication.is_primary()) status = server_.RequestStop().status();
    if (status.ok()) status = CopyProtection(old_, volume_, local_, volume_);
    if (status.ok()) status = CopyServerSettings(launcher, old_, volume_);
    if (!status.ok()) return status;
    const absl::Status paired = old_.Pair(theirs, local_.jobs.AsPeer());
    old_will_follow_ = paired.ok();
    WarnThat(old_.label() + " will not follow this cluster yet", paired);
    return absl::OkStatus();
  }

  void SetInterruptMessage(bool is_before_demotion) {
    message_.emplace(is_before_demotion
                         ? absl::StrCat("interrupted; ", old_.label(), " is still the primary")
                         : absl::StrCat("interrupted while the roles were changing, so there may "
                                        "be no primary.  Next: ",
                                        Again()));
  }

  absl::Status BeforeDemotion() {
    bool has_said = false;
    const auto is_close = [&](const control::JobReport& report) -> absl::StatusOr<bool> {
      const std::optional<Duration> lag = report.lag();
      if (report.phase == control::JobPhase::kRunning && !report.copy && lag &&
          *lag < kMaxSwitchLag) {
        return true;
      }
      if (!std::exchange(has_said, true)) session_.Say("waiting for the mirror to catch up");
      return false;
    };
    const process::Wait wait{"a lag under 1 s", process::Millis(timeout_.millis()),
                             process::Command({"doctor"}), Interrupted};
    absl::Status status = local_.jobs.Await(MirrorJob(volume_), wait, is_close).status();
    stopped_at_ = std::chrono::steady_clock::now();
    if (status.ok() && !Interrupted()) status = server_.Stop();
    if (Interrupted()) return absl::CancelledError("interrupted");
    if (status.ok()) SetInterruptMessage(/*is_before_demotion=*/false);
    return status;
  }

  // Harmless after the demotion, because the supervisors then refuse to start it.
  void ResumeServer() {
    WarnThat(absl::StrCat("the server of ", old_.label(), " stays stopped"), server_.Resume());
  }

  absl::Status Explain(const absl::Status& failure) {
    if (absl::IsCancelled(failure)) {
      ResumeServer();
      return absl::CancelledError(
          absl::StrCat("interrupted; ", old_.label(), " is still the primary"));
    }
    const auto theirs = old_.Inspect(volume_);
    process::Problem story{"", ReasonOf(failure), Again()};
    if (theirs.ok() && !theirs->replication.is_primary()) {
      story.what =
          absl::StrCat("the switch is unfinished, and volume ", volume_, " has no primary");
      return process::Failed(failure.code(), story);
    }
    ResumeServer();
    if (!theirs.ok()) {
      story.what = absl::StrCat("the switch failed, and whether ", old_.label(),
                                " is still the primary is unknown");
      absl::StrAppend(&story.next,
                      "; if it is lost: ", process::Command({"mirror", "promote", volume_}));
      return process::Failed(failure.code(), story);
    }
    story.what = absl::StrCat("the switch failed, and ", old_.label(), " is still the primary");
    if (std::string next = process::ProblemOf(failure).next; !next.empty())
      story.next = std::move(next);
    const bool is_refusal = process::ExitCodeOf(failure) == process::ExitCode::kRefused;
    return is_refusal ? process::Refused(story) : process::Failed(failure.code(), story);
  }

  std::string Again() const { return process::Command({"mirror", "switch", volume_}); }

  const Session& session_;
  const Region& local_;
  const Region& old_;
  const std::string volume_;
  const Duration timeout_;
  RemoteServer server_{old_, volume_};
  std::optional<InterruptMessage> message_;
  bool old_will_follow_ = false;
  std::chrono::steady_clock::time_point stopped_at_ = std::chrono::steady_clock::now();
};

absl::StatusOr<Region> OpenOldPrimary(const Session& session, const Region& local,
                                      const quorum::Manifest& ours) {
  const std::string& volume = ours.name;
  if (ours.replication.role != quorum::VolumeRole::kMirror) {
    return control::CheckPrimary(ours.replication, volume);
  }
  ASSIGN_OR_RETURN(const auto spec, local.Peers(ours));
  if (spec.peers.empty()) {
    return process::Refused({absl::StrCat("the mirror of ", volume, " is stopped"), "",
                             process::Command({"mirror", "start", volume, "--from", "PATH"})});
  }
  const control::Peer& peer = spec.peers.front();
  auto old = Region::Of(launcher::JobCluster::Open(peer, session.LauncherOptions()));
  if (old.ok()) return old;
  return process::Failed(old.status().code(),
                         {absl::StrCat("a switch needs ", peer.label, ", which is unreachable"),
                          ReasonOf(old.status()),
                          "if it is lost: " + process::Command({"mirror", "promote", volume})});
}

}  // namespace

absl::Status RunMirrorSwitch(const Session& session, const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  ASSIGN_OR_RETURN(const auto timeout_ms, ParseWindow(arguments.timeout));
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  const auto local =
      Region::Of(launcher::JobCluster::Open(session.dir, "", session.LauncherOptions()));
  ASSIGN_OR_RETURN(const auto ours, local.ok() ? local->Inspect(volume) : local.status());

  std::string outcome = local->label() + " is the primary already";
  auto stopped_at = std::chrono::steady_clock::now();
  if (ours.replication.is_default()) {
    return process::Refused({absl::StrCat("volume ", volume, " is the primary already"), "",
                             "run the switch in the mirror's cluster"});
  }
  if (ours.replication.is_primary()) {
    // On a primary it only confirms the role, which an interrupted switch may have left undecided.
    const absl::Status confirmed = mirror::Switch(*local->site, *local->site, volume, {});
    if (!confirmed.ok()) {
      return process::Failed(confirmed.code(), {"the switch is unfinished", ReasonOf(confirmed),
                                                process::Command({"mirror", "switch", volume})});
    }
  } else {
    ASSIGN_OR_RETURN(const auto old, OpenOldPrimary(session, *local, ours));
    const Duration timeout = Duration::Millis(timeout_ms);
    SwitchRun run(session, *local, old, volume, timeout);
    RETURN_IF_ERROR(run.Run(*launcher, ours));
    stopped_at = run.stopped_at();
    outcome = absl::StrCat(local->label(), " is the primary, and ", old.label(),
                           run.old_will_follow() ? " follows it" : " does not follow it yet",
                           ". Nothing was lost");
  }
  ASSIGN_OR_RETURN(const auto server, StartPrimaryServer(*launcher, arguments, local->label()));
  const uint64_t took_us = process::MicrosSince(stopped_at);
  const bool has_switched = !ours.replication.is_primary();
  if (session.json) {
    session.Print({{"volume", volume}, {"switched", has_switched}, {"took_us", took_us}});
  }
  if (server && has_switched) {
    absl::StrAppend(&outcome, "; ", server->title, " serves after ", Micros(took_us));
  }
  session.Say(outcome);
  ShowServer(session, server);
  ShowWhatIsMissing(session, *local, volume);
  return absl::OkStatus();
}

}  // namespace hexad::cli
