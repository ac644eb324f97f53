// hexad mirror start VOLUME --from PATH, which also fails back to a former primary.
#include <algorithm>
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
#include "cli/progress.h"
#include "cli/report.h"
#include "control/volume_policy.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/stopped_servers.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "replication/core/roles.h"
#include "replication/mirror/role_changes.h"

namespace hexad::cli {
namespace {

absl::StatusOr<Region> OpenSource(const Session& session, const Region& local,
                                  const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  absl::StatusOr<launcher::JobCluster> source;
  if (arguments.from.empty()) {
    const auto spec = local.jobs.Read(MirrorJob(volume));
    if (absl::IsNotFound(spec.status())) {
      return process::WrongUsage({absl::StrCat("the primary of volume ", volume, " is not known"),
                                  "",
                                  process::Command({"mirror", "start", volume, "--from", "PATH"})});
    }
    if (!spec.ok()) return spec.status();
    source = launcher::JobCluster::Open(spec->mirror()->peers.front(), session.LauncherOptions());
  } else {
    source =
        launcher::JobCluster::Open(arguments.from, arguments.tls_dir, session.LauncherOptions());
  }
  auto region = Region::Of(std::move(source));
  if (!region.ok() || region->site->cluster().id() != local.site->cluster().id()) return region;
  return process::WrongUsage({"--from names this cluster, or a copy of its directory",
                              "a mirror is in another cluster",
                              process::Command({"clone", volume, "NEW"})});
}

// Refuses to choose between two primaries. While they are paired, a promotion has made that choice.
absl::Status CheckNoOtherPrimary(const Region& local, const Region& source,
                                 const quorum::Manifest& theirs, const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  const auto ours = follow::Inspect(*local.site, volume);
  if (!ours.ok()) return absl::IsNotFound(ours.status()) ? absl::OkStatus() : ours.status();
  const std::string what = absl::StrCat("volume ", volume, " cannot follow ", source.label());
  if (mirror::IsSuperseded(theirs, *ours) && ours->replication.is_primary()) {
    return process::Refused({what, "this cluster's was promoted, and is the newest primary",
                             "if that was a drill, discard it and start again: " +
                                 process::Command({"volume", "drop", volume})});
  }
  if (!mirror::IsSuperseded(*ours, theirs)) return absl::OkStatus();
  const auto peers = local.Peers(*ours);
  const auto is_source = [&](const control::Peer& peer) { return LeadsTo(peer, source.jobs); };
  if (peers.ok() && std::ranges::any_of(peers->peers, is_source)) return absl::OkStatus();
  RETURN_IF_ERROR(control::RefuseIfProtected(local.jobs.cluster(), volume));
  if (arguments.force) return absl::OkStatus();
  return process::Refused(
      {what,
       absl::StrCat(
           "it is a primary, and this would stop its server and replace its data with that "
           "of ",
           source.label(), ", which was promoted after the mirroring had stopped"),
       "if that was a drill, drop the volume there. Otherwise add --force"});
}

absl::StatusOr<mirror::MirrorStarted> MakeMirror(const Region& local, const Region& source,
                                                 const std::string& volume) {
  absl::StatusOr<mirror::MirrorStarted> started;
  const absl::Status status = RetryIfRaced([&] {
    started = mirror::StartMirror(*local.site, *source.site, volume);
    return started.status();
  });
  if (status.ok()) return started;
  const process::Problem story{
      absl::StrCat("volume ", volume, " cannot follow ", source.label()), ReasonOf(status),
      absl::IsAlreadyExists(status)
          ? "if you do not need it: " + process::Command({"volume", "drop", volume})
          : process::Command({"status"})};
  const bool is_refusal = absl::IsAlreadyExists(status) || absl::IsFailedPrecondition(status);
  return is_refusal ? process::Refused(story) : process::Failed(status.code(), story);
}

// A former primary's server is fenced already. Its settings belong to the data that was cloned.
absl::Status RetireServer(launcher::Launcher& launcher, const std::string& volume,
                          const std::optional<std::string>& clone) {
  const auto spec = launcher::FindServerSpec(launcher, volume);
  if (!spec.ok()) return absl::IsNotFound(spec.status()) ? absl::OkStatus() : spec.status();
  if (clone) RETURN_IF_ERROR(launcher::InheritServer(launcher, volume, *clone));
  if (spec->stopped) return absl::OkStatus();
  return launcher::StopServer(launcher, spec->engine, volume);
}

// Until the mirror has the commits that the primary has now.
absl::StatusOr<control::JobReport> AwaitCopy(const Session& session, const Region& local,
                                             const Region& source,
                                             const quorum::Manifest& primary) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kMayFailFor{30};
  compute::OpenOptions read_only;
  read_only.read_only = true;
  ASSIGN_OR_RETURN(auto snapshot,
                   follow::OpenVolume(*source.site, primary.name, primary.timeline, read_only));
  const Lsn goal = std::exchange(snapshot, nullptr)->vdl();
  Progress progress("copying", "pages", session.progress);
  Clock::time_point worked = Clock::now();
  const auto is_done = [&](const control::JobReport& report) -> absl::StatusOr<bool> {
    const std::string& trouble = report.error.empty() ? report.waiting_for : report.error;
    if (report.copy || trouble.empty()) worked = Clock::now();
    if (Clock::now() - worked > kMayFailFor) {
      return process::Failed(
          absl::StatusCode::kUnavailable,
          {absl::StrCat("the mirror of ", primary.name, " makes no progress, and keeps trying"),
           ReasonOf(absl::UnavailableError(trouble)), process::Command({"doctor"})});
    }
    if (const auto& copy = report.copy) {
      progress.SetShare(copy->done_bytes, copy->total_bytes, copy->done_bytes / primary.page_size);
      return false;
    }
    return report.phase == control::JobPhase::kRunning && report.position && report.lag() &&
           report.position->timeline == primary.timeline && report.position->read_to >= goal;
  };
  return local.jobs.Await(MirrorJob(primary.name),
                          {"the mirror to catch up", std::chrono::hours(24 * 30),
                           process::Command({"status"}), Interrupted},
                          is_done);
}

void ShowMirror(const Session& session, const std::string& volume, const std::string& source,
                const std::optional<control::JobReport>& report, bool has_copied) {
  if (!report) {
    return session.Say(absl::StrCat(volume, " is being copied from ", source,
                                    ".  Next: ", process::Command({"status"})));
  }
  const auto lag_us = static_cast<uint64_t>(report->lag().value_or(Duration()).micros());
  if (session.json) {
    session.Add("copied_pages", report->mirror.copied_pages);
    session.Add("lag_us", lag_us);
  }
  if (has_copied) {
    session.Say(Count(report->mirror.copied_pages, "page") + " copied");
  }
  session.Say(absl::StrCat(volume, " follows ", source, ", ", Micros(lag_us),
                           " behind. It can be read and cloned"));
}

}  // namespace

absl::Status RunMirrorStart(const Session& session, const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  ASSIGN_OR_RETURN(const auto local, Region::Of(launcher::JobCluster::Open(
                                         session.dir, "", session.LauncherOptions())));
  RETURN_IF_ERROR(launcher::PrepareName(*launcher, volume));
  ASSIGN_OR_RETURN(const auto source, OpenSource(session, local, arguments));
  const auto server = control::ServerRegister(source.jobs.cluster(), volume).Read();
  if (server.ok() && server->shard.exists()) {
    return process::Refused({"volume " + volume + " is a shard",
                             "a Redis Cluster cannot be mirrored",
                             process::Command({"backup", "start", server->shard.group, "URL"})});
  }
  ASSIGN_OR_RETURN(const auto primary, source.Inspect(volume));
  RETURN_IF_ERROR(CheckNoOtherPrimary(local, source, primary, arguments));

  std::optional<InterruptMessage> message("interrupted; run the command again to continue");
  ASSIGN_OR_RETURN(const auto started, MakeMirror(local, source, volume));
  if (session.json) session.Print({{"volume", volume}, {"source", source.label()}});
  if (started.clone) {
    if (session.json) session.Add("clone", *started.clone);
    session.Say(
        absl::StrCat("what only ", local.label(), " had is kept as clone ", *started.clone));
  }
  if (started.clone) RETURN_IF_ERROR(CopyProtection(local, volume, local, *started.clone));
  RETURN_IF_ERROR(CopyProtection(source, volume, local, volume));
  absl::Status status = RetireServer(*launcher, volume, started.clone);
  if (status.ok()) status = CopyServerSettings(*launcher, source, volume);
  if (!status.ok()) return status;
  ASSIGN_OR_RETURN(const auto ours, local.Inspect(volume));
  if (const absl::Status paired = source.Pair(primary, local.jobs.AsPeer()); !paired.ok()) {
    WarnThat(source.label() + " may not notice a promotion, and cannot follow after a switch",
             paired);
  }
  if (status = local.Pair(ours, source.jobs.AsPeer()); !status.ok()) return status;

  std::optional<control::JobReport> report;
  if (!arguments.no_wait) {
    const std::string continues = "interrupted; the mirror continues in the background";
    message.emplace(continues);
    auto copied = AwaitCopy(session, local, source, primary);
    if (!copied.ok()) return Interrupted() ? absl::CancelledError(continues) : copied.status();
    report = *std::move(copied);
  }
  ShowMirror(session, volume, source.label(), report, started.created || started.clone);
  return absl::OkStatus();
}

}  // namespace hexad::cli
