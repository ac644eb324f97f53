// hexad up: starts everything, detached, and returns when it serves.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/hosts/commands.h"
#include "cli/past.h"
#include "cli/status/fault_marks.h"
#include "cli/status/users.h"
#include "cli/status_view.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/inner_verb.h"
#include "cli/verbs/repairs.h"
#include "cli/verbs/verbs.h"
#include "control/status/picture.h"
#include "control/status/slack.h"
#include "launcher/bring_up.h"
#include "launcher/jobs/job_cluster.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/servers/servers.h"
#include "launcher/serving.h"
#include "process/cache_flags.h"
#include "process/messages/explain.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

std::string WhatStarted(const launcher::Launcher& launcher, size_t servers, double seconds) {
  const size_t started = launcher.started().size() + servers;
  const bool all = launcher.troubles().empty();
  if (started == 0) return all ? "everything is already running" : "nothing else could be started";
  return absl::StrCat(started, started == 1 ? " process" : " processes", " started",
                      all ? "; ready in " : " in ", Seconds(seconds));
}

// Old log stays on the disks, so that volumes can go back: how much that may become.
std::string RetainedLog(const control::ClusterStatus& cluster) {
  uint64_t on_each_node = 0;
  uint64_t on_all = 0;
  // An automatic limit is half of the spare space, which all such volumes share.
  uint64_t spare = 0;
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.has_automatic_log_limit) spare = std::max(spare, 2 * volume.retained_log_limit);
  }
  const control::VolumePicture* most = nullptr;
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.mode == compute::VolumeMode::kOpening) return "";  // its limit is not known yet
    uint64_t limit = volume.retained_log_limit;
    if (volume.has_automatic_log_limit) {
      limit = std::min(limit, spare);
      spare -= limit;
    }
    on_each_node += limit;
    on_all += limit * (volume.pgs.empty() ? 0 : volume.pgs[0].segments.size());
    if (most == nullptr || std::pair(volume.retained_log_limit, volume.own_bytes) >
                               std::pair(most->retained_log_limit, most->own_bytes)) {
      most = &volume;
    }
  }
  if (most == nullptr) return "";
  std::string text = absl::StrCat("log retained for backtracking: at most ", SizeText(on_each_node),
                                  " per node, ", SizeText(on_all), " in total.");
  if (most->retained_log_limit <= uint64_t{256} << 20) return text;
  return absl::StrCat(
      text, "  To reduce it: ",
      process::Command({"volume", "retain", most->name, "--retention-log", "256MiB"}));
}

// A client may have asked for a database since: its volume is being opened, and is not waited for.
bool IsOpenedOnDemand(const control::VolumePicture& volume, const control::ClusterStatus& cluster,
                      const std::vector<std::string>& awaited) {
  return volume.mode == compute::VolumeMode::kOpening &&
         std::ranges::count(awaited, volume.name) == 0 &&
         control::SlackOf(volume, cluster).can_write;
}

// A process that did not start is no failure of the whole while every volume takes writes.
absl::Status CheckServes(const control::ClusterStatus& cluster,
                         const std::vector<std::string>& awaited) {
  std::string why;
  if (cluster.compute != launcher::ProcessState::kUp) why = "the compute is not running";
  if (why.empty() && !control::CheckVolumesKnown(cluster).ok()) why = "too few nodes respond";
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (!why.empty()) break;
    if (!control::TakesWrites(volume, cluster) && !IsOpenedOnDemand(volume, cluster, awaited)) {
      why = absl::StrCat("volume ", volume.name, " is not writable");
    }
  }
  if (why.empty()) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kUnavailable,
                         {"the cluster is not fully available", why, process::Command({"doctor"})});
}

// Nodes that just started need a moment. Wait longer only if a volume cannot write without them.
control::ClusterStatus LookAfterCatchUp(launcher::Launcher& launcher) {
  const auto soon = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  return launcher::LookUntil(launcher, [&](const control::ClusterStatus& cluster) {
    const bool settled = std::ranges::all_of(cluster.unhealthy, [](const auto& copy) {
      return copy.state == control::CopyState::kFull || copy.state == control::CopyState::kDamaged;
    });
    return CheckServes(cluster, launcher::VolumesToOpen(launcher.record())).ok() &&
           (settled || std::chrono::steady_clock::now() >= soon);
  });
}

// A node whose disk refused a write asks it again each second: whoever has just mended the cause
// shall not be told that writes have stopped.
control::ClusterStatus LookOnceDisksWereAsked(const Session& session,
                                              launcher::Launcher& launcher) {
  constexpr process::Millis kAsked{3'000};
  control::ClusterStatus cluster;
  process::WaitUntil(
      {"disks to accept writes again", kAsked, "", session.LauncherOptions().interrupted},
      [&]() -> absl::StatusOr<bool> {
        cluster = LookAfterCatchUp(launcher);
        return CheckServes(cluster, launcher::VolumesToOpen(launcher.record())).ok() ||
               std::ranges::none_of(cluster.nodes, &control::NodePicture::disk_full);
      })
      .IgnoreError();  // the picture says how it ended
  return cluster;
}

absl::Status SetRepairAfter(const std::optional<std::string>& text,
                            launcher::ClusterRequest& request) {
  if (!text) return absl::OkStatus();
  const auto ms = ParseRepairAfter(*text);
  if (ms.ok()) request.repair_after_ms = *ms;
  return ms.status();
}

void PrintStartErrors(const launcher::Launcher& launcher) {
  for (const absl::Status& trouble : launcher.troubles()) {
    std::cerr << "hexad: " << trouble.message() << "\n";
  }
}

// PrintStartErrors shows these, with their log excerpts.
control::ClusterStatus WithoutStartErrors(control::ClusterStatus cluster,
                                          const launcher::Launcher& launcher) {
  for (const absl::Status& trouble : launcher.troubles()) {
    const std::string what = process::ProblemOf(trouble).what;
    for (control::VolumePicture& volume : cluster.volumes) {
      std::erase_if(volume.server_status.problems,
                    [&](const process::Problem& problem) { return problem.what == what; });
    }
  }
  return cluster;
}

// `up` restarts database servers, but no other mount and no bench: for those, BringUp refuses.
absl::Status StopToAddFaults(const Session& session, const launcher::ClusterRequest& request) {
  if (!request.faults) return absl::OkStatus();
  const auto cluster = session.OpenCluster();  // BringUp reports its errors
  if (!cluster.ok() || cluster->record().faults) return absl::OkStatus();
  if (absl::Status same = launcher::CheckSameCluster(request, cluster->record()); !same.ok())
    return same;
  const auto is_users = [](const launcher::Mount& mount) { return mount.serves.empty(); };
  if (cluster->InState(launcher::ProcessState::kUp).empty() ||
      cluster->StateOf(launcher::kBench) != launcher::ProcessState::kDown ||
      std::ranges::any_of(launcher::MountsOf(cluster->dir()), is_users)) {
    return absl::OkStatus();
  }
  session.Say("restarting the cluster to enable fault injection");
  return RunInnerVerb(session.dir, {"down"}).status;
}

absl::Status RunUp(const Session& session, const launcher::ClusterRequest& request) {
  const auto begin = std::chrono::steady_clock::now();
  if (auto existing = session.OpenCluster(); existing.ok() && existing->record().on_hosts()) {
    return RunUpOnHosts(session, *existing, request);
  }
  if (absl::Status stopped = StopToAddFaults(session, request); !stopped.ok()) return stopped;
  auto launcher = launcher::BringUp(session.dir, request, session.LauncherOptions());
  if (!launcher.ok()) {
    // Some of what was down may run now.
    if (const auto halfway = session.OpenCluster(); halfway.ok()) NoteFaults(session, *halfway);
    return launcher.status();
  }
  if (absl::Status runs = launcher::StartRunnerIfNeeded(*launcher); !runs.ok()) {
    if (absl::IsCancelled(runs)) return runs;
    launcher->Add(std::move(runs));
  }
  const auto servers = launcher::StartServers(*launcher);
  if (!servers.ok()) {
    PrintStartErrors(*launcher);
    return servers.status();
  }
  NoteFaults(session, *launcher);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  session.Say(WhatStarted(*launcher, servers->count, took.count()));
  const nlohmann::ordered_json stopped_stores = ReplaceStoppedStores(session, *launcher);
  control::ClusterStatus cluster = LookOnceDisksWereAsked(session, *launcher);
  FindRoles(*launcher, cluster);
  if (session.json) {
    nlohmann::ordered_json status = StatusJson(cluster);
    AddUsersJson(launcher->dir().folder(), status);
    status["stopped_stores"] = stopped_stores;
    status["troubles"] = nlohmann::ordered_json::array();
    for (const absl::Status& trouble : launcher->troubles()) {
      const process::Problem story = process::ProblemOf(trouble);
      status["troubles"].push_back(
          {{"what", story.what}, {"why", story.why}, {"next", story.next}});
    }
    session.Print(status);
  } else {
    std::cout << RetainedLog(cluster) << "\n\n";
    PrintStatus(WithoutStartErrors(cluster, *launcher),
                {.folder = session.dir,
                 .colour = session.colour,
                 .users = UsersText(launcher->dir().folder())},
                std::cout);
    std::cout << "Watch it in a browser:  " << process::Command({"console"}) << std::endl;
    PrintStartErrors(*launcher);
  }
  absl::Status serves = CheckServes(cluster, launcher::VolumesToOpen(launcher->record()));
  if (!serves.ok() || servers->failed.empty()) return serves;
  return process::Failed(absl::StatusCode::kUnavailable,
                         {absl::StrCat("the cluster is up, but the server of volume ",
                                       servers->failed.front(), " did not start"),
                          "", process::Command({"doctor"})});
}

}  // namespace

void AddUp(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("up", "Create or start a cluster and wait until it is ready");
  auto request = std::make_shared<launcher::ClusterRequest>();
  verb->add_option("--nodes", request->nodes,
                   "Number of storage nodes in a new cluster (default: 6)");
  verb->add_option("--azs", request->azs,
                   "Number of availability zones in a new cluster (default: 3)");
  verb->add_option("--topology", request->topology_file,
                   "Cluster file (TOML) to use instead of --nodes and --azs");
  verb->add_option("--volume", request->volume,
                   "Volume that the compute opens at startup (default: main)");
  verb->add_option(
      "--standbys", request->standbys,
      "Number of standby computes for failover, each in a different zone (default: 0)");
  verb->add_option(
      "--replicas", request->replicas,
      "Number of read-only SQL replicas, up to 15 (default: 0); saved for later starts");
  verb->add_option("--allow-users", request->allow_users,
                   "Other users of this machine who may connect to the databases: a list, all or "
                   "none (default: none); saved for later starts")
      ->type_name("USERS");
  verb->add_flag("--faults", request->faults,
                 "Enable network and disk faults (cut, slow, disk); restarts a cluster that runs "
                 "without them");
  verb->add_flag_function(
      "--direct-log,!--no-direct-log",
      [request](int64_t chosen) { request->direct_log = chosen > 0; },
      "Write the log with direct I/O: one disk flush per commit instead of two (default: on); "
      "applies to nodes started from now on");
  auto repair_after = std::make_shared<std::optional<std::string>>();
  verb->add_option("--repair-after", *repair_after,
                   "Replace a node that is unreachable for this long, such as 90s (default: 10m); "
                   "saved for later starts");
  verb->add_option("--fill-rate", request->fill_rate,
                   "Rebuild rate limit per node, in MB/s (default: 100); saved for later starts")
      ->transform(InMegabytes())
      ->check(CLI::Range(1, 100'000));
  process::AddCacheFlags(*verb, request->cache,
                         "Page caches of computes and mounts, saved for later starts");
  verb->callback([&session, request, repair_after] {
    session.run = [&session, request, repair_after] {
      const absl::Status understood = SetRepairAfter(*repair_after, *request);
      process::WarnOfMissingCacheDirectory(request->cache);
      return understood.ok() ? RunUp(session, *request) : understood;
    };
  });
}

}  // namespace hexad::cli
