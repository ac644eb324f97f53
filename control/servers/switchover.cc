#include "control/servers/switchover.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/servers/server_wait.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

using servers::ServerReport;

class Switchover {
 public:
  Switchover(const Cluster& cluster, std::string volume, ServerSpec spec)
      : cluster_(cluster), volume_(std::move(volume)), spec_(std::move(spec)) {}

  const ServerSpec& spec() const { return spec_; }

  absl::Status MoveTo(const std::string& host, const std::string& active,
                      std::vector<std::string> others) {
    RETURN_IF_ERROR(SetYielding(others));
    RETURN_IF_ERROR(
        Await("the other standbys to yield", kHoldTimeout / 3, [&](const Candidates& all) {
          return std::ranges::all_of(all, [&](const ServerReport& one) {
            return one.generation == spec_.generation &&
                   (one.name == host || one.phase != servers::ServerPhase::kStandby);
          });
        }));
    ASSIGN_OR_RETURN(const Candidates ready, ListCandidates(cluster_, volume_));
    RETURN_IF_ERROR(CheckSwitchover(spec_, ready, host));  // it may have failed meanwhile
    others.push_back(active);
    RETURN_IF_ERROR(SetYielding(others));
    cluster_.progress().say(absl::StrCat("stopping the server on ", active));
    // If the chosen host fails now, the others must stand by again at once.
    return Await(host + " to take over", kHoldTimeout * 2, [&](const Candidates& all) {
      const auto chosen = std::ranges::find(all, host, &ServerReport::name);
      const ServerReport* now = servers::ActiveCandidateOf(all);
      return chosen == all.end() || chosen->phase != servers::ServerPhase::kStandby ||
             (now != nullptr && now->name != active);
    });
  }

  // This restarts no server.
  absl::Status SetYielding(std::vector<std::string> hosts) {
    ServerSpec next = spec_;
    next.yielding = std::move(hosts);
    next.adjusted_from = spec_.run_generation();
    next.adjusted_in = spec_.generation + 1;
    ASSIGN_OR_RETURN(spec_, ServerRegister(cluster_, volume_).Advance(next));
    return absl::OkStatus();
  }

 private:
  using Candidates = std::vector<ServerReport>;

  absl::Status Await(const std::string& what, Duration timeout,
                     absl::FunctionRef<bool(const Candidates&)> is_done) const {
    return process::WaitUntil({what, process::Millis(timeout.millis()),
                               process::Command({"status"}), cluster_.progress().interrupted},
                              [&]() -> absl::StatusOr<bool> {
                                std::this_thread::sleep_for(process::Millis(50));
                                ASSIGN_OR_RETURN(const Candidates all,
                                                 ListCandidates(cluster_, volume_));
                                return is_done(all);
                              });
  }

  const Cluster& cluster_;
  const std::string volume_;
  ServerSpec spec_;
};

}  // namespace

absl::Status CheckSwitchover(const ServerSpec& spec, const std::vector<ServerReport>& candidates,
                             const std::string& host) {
  const std::string what = "cannot switch to " + process::Quoted(host);
  if (spec.endpoint.pause_after_ms > 0) {
    return process::Refused(
        {what, "a server that pauses wakes on any host", "turn that off with --pause-after never"});
  }
  const ServerReport* active = servers::ActiveCandidateOf(candidates);
  if (spec.stopped || IsHeld(spec) || active == nullptr)
    return process::Refused({what, "the server is not running", process::Command({"status"})});
  std::vector<std::string> names;
  for (const ServerReport& one : candidates) {
    names.push_back(one.name);
    if (one.fitness) continue;
    return process::Refused(
        {what, one.name + " runs an older release", "upgrade that host (docs/guides/upgrades.md)"});
  }
  const auto chosen = std::ranges::find(candidates, host, &ServerReport::name);
  if (chosen == candidates.end()) {
    return process::Refused(
        {what, "no candidate of that name responds", "choose from " + absl::StrJoin(names, ", ")});
  }
  if (&*chosen == active) return absl::OkStatus();
  if (const auto obstacle = chosen->fitness.value_or(servers::HostFitness()).obstacle)
    return process::Refused({what, obstacle->why, obstacle->next});
  if (chosen->phase == servers::ServerPhase::kStandby) return absl::OkStatus();
  return process::Refused({what, absl::StrCat("it does not stand by (", NameOf(chosen->phase), ")"),
                           process::Command({"doctor"})});
}

absl::StatusOr<ServerSpec> SwitchOver(const Cluster& cluster, const std::string& volume,
                                      ServerSpec spec, const std::string& host) {
  ASSIGN_OR_RETURN(const std::vector<ServerReport> candidates, ListCandidates(cluster, volume));
  RETURN_IF_ERROR(CheckSwitchover(spec, candidates, host));
  const std::string active = servers::ActiveCandidateOf(candidates)->name;
  if (active == host) return spec;
  std::vector<std::string> others;
  for (const ServerReport& one : candidates) {
    for (const std::string& warning : {one.failure.what, one.notice}) {
      if (one.name == host && !warning.empty())
        cluster.progress().say(absl::StrCat("warning from ", host, ": ", warning));
    }
    if (one.name != host && one.name != active) others.push_back(one.name);
  }
  Switchover switchover(cluster, volume, std::move(spec));
  absl::Status moved = switchover.MoveTo(host, active, std::move(others));
  moved.Update(switchover.SetYielding({}));
  RETURN_IF_ERROR(moved);
  return switchover.spec();
}

}  // namespace hexad::control
