#include "launcher/servers/major_upgrade.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

absl::Status CheckMajorVersion(const std::string& engine, const std::string& version) {
  if (engine == "redis") {
    return process::WrongUsage({"Redis needs no --upgrade", "a newer server reads the old data",
                                "install it and restart the server, or use --bin"});
  }
  const std::vector<std::string> numbers = absl::StrSplit(version, '.');
  const auto is_number = [](const std::string& text) {
    return !text.empty() && text.size() < 4 && std::ranges::all_of(text, absl::ascii_isdigit);
  };
  if (numbers.size() == (engine == "postgres" ? 1U : 2U) && std::ranges::all_of(numbers, is_number))
    return absl::OkStatus();
  return process::WrongUsage(
      {"--upgrade needs a major version", "a minor version needs only a restart",
       engine == "postgres" ? "--upgrade 18" : "--upgrade 11.8, for example"});
}

absl::StatusOr<uint64_t> FindLastCommit(const Launcher& launcher, const std::string& name) {
  auto view = control::VolumeView::Of(launcher.cluster(), name);
  const absl::StatusOr<Lsn> newest = view.ok() ? view->ConfirmNewest() : view.status();
  if (newest.ok()) return newest->value();
  return process::Failed(newest.status().code(),
                         {"the server is stopped, but the upgrade has not begun",
                          process::ProblemOf(newest.status()).why, process::Command({"status"})});
}

// The backtrack is only for half-converted data, which no version starts. PostgreSQL's recipe needs none.
absl::Status RestartOldVersion(Launcher& launcher, const servers::ServerRequest& plain,
                               uint64_t undo_lsn) {
  launcher.options().say("the upgrade failed; starting the old version");
  absl::Status started = Serve(launcher, plain).status();
  if (!absl::IsFailedPrecondition(started) || plain.engine == "postgres") return started;
  v1::Target target;
  target.set_lsn(undo_lsn);
  RETURN_IF_ERROR(BacktrackWithServer(launcher, plain.volume, target).status());
  launcher.options().say(absl::StrCat("volume ", plain.volume, " backtracked to LSN ", undo_lsn));
  return Serve(launcher, plain).status();
}

}  // namespace

absl::StatusOr<UpgradedServer> UpgradeServer(Launcher& launcher, servers::ServerRequest request,
                                             const std::string& version) {
  const servers::ServerRequest plain{
      .engine = request.engine, .volume = request.volume, .program_dir = request.program_dir};
  RETURN_IF_ERROR(CheckMajorVersion(request.engine, version));
  // Only a backtrack could undo a failure.
  if (request.engine != "postgres")
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), request.volume));
  const control::UpgradeSpec interrupted =
      FindServerSpec(launcher, request.volume).value_or(control::ServerSpec()).upgrade;
  RETURN_IF_ERROR(StopServer(launcher, request.engine, request.volume));
  ASSIGN_OR_RETURN(const uint64_t lsn, FindLastCommit(launcher, request.volume));
  launcher.options().say(absl::StrCat("upgrading to ", version, " after LSN ", lsn));
  request.upgrade = {version, lsn};
  absl::Status upgraded = Serve(launcher, request).status();
  if (upgraded.ok()) {
    // Standbys still have the request, and would repeat the upgrade after a backtrack.
    ASSIGN_OR_RETURN(const servers::RunningServer server, Serve(launcher, plain));
    return UpgradedServer{server, interrupted.version == version ? interrupted.lsn : lsn};
  }
  // Unless the failure has stopped it, the upgrade continues, or the new version has clients.
  const auto spec = FindServerSpec(launcher, request.volume);
  if (spec.ok() && spec->stopped && !absl::IsAborted(upgraded)) {
    const absl::Status restarted = RestartOldVersion(launcher, plain, lsn);
    if (restarted.ok()) {
      process::Problem story = process::ProblemOf(upgraded);
      story.what =
          "volume " + request.volume + " was not upgraded, and its old version serves again";
      return process::Failed(upgraded.code(), story);
    }
    launcher.options().say(
        absl::StrCat(restarted.message(), "\nTo undo all of this command:  ",
                     process::Command({"backtrack", request.volume, "--to", absl::StrCat(lsn)})));
  }
  return upgraded;
}

}  // namespace hexad::launcher
