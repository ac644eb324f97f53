#include "launcher/hosts/bring_up_hosts.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "control/upgrade.h"
#include "control/volume_role.h"
#include "launcher/hosts/form_hosts.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/hosts/unreachable.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "proto/node_codec.h"

namespace hexad::launcher {
namespace {

using Descriptions = control::AdminClient::Descriptions;

constexpr process::Millis kHostCallTimeout{5'000};
constexpr process::Millis kFoundersTimeout{30'000};
constexpr process::Millis kNodesTimeout{5'000};  // a formed cluster works without some of them
constexpr process::Millis kWriterTimeout{60'000};

ProcessNames SilentNodes(const ClusterRecord& record, const Descriptions& nodes) {
  ProcessNames silent;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i].ok()) silent.push_back(record.nodes[i].id);
  }
  return silent;
}

// `hexad join` returns before its nodes listen.
absl::StatusOr<Descriptions> AwaitNodes(Launcher& launcher) {
  const ClusterRecord& record = launcher.record();
  const process::Millis timeout =
      record.forming == Forming::kFormed ? kNodesTimeout : kFoundersTimeout;
  const std::vector<bool> all(record.nodes.size(), true);
  Descriptions nodes;
  bool announced = false;
  absl::Status waited = process::WaitUntil(
      {"the nodes", timeout, "", launcher.options().interrupted}, [&]() -> absl::StatusOr<bool> {
        nodes = launcher.client().DescribeNodes(all, false, kHostCallTimeout);
        const ProcessNames silent = SilentNodes(record, nodes);
        if (!silent.empty() && !std::exchange(announced, true)) {
          launcher.options().say("waiting for " + absl::StrJoin(silent, ", "));
        }
        return silent.empty();
      });
  if (!waited.ok() && !absl::IsDeadlineExceeded(waited)) return waited;
  for (const process::Problem& story : ExplainUnreachable(launcher, SilentNodes(record, nodes))) {
    launcher.Add(process::Failed(absl::StatusCode::kUnavailable, story));
  }
  return nodes;
}

absl::Status SendRoster(Launcher& launcher, const std::vector<size_t>& nodes, bool joins) {
  v1::FormRequest request;
  request.set_cluster(launcher.record().cluster);
  request.set_joins(joins);
  for (const quorum::RosterNode& seat : launcher.record().Roster()) {
    proto::ToWire(seat, request.add_roster());
  }
  return launcher.client().Form(request, nodes, kHostCallTimeout);
}

// Just after forming, all processes connect to each other at once, and some calls time out.
absl::Status CreateDefaultVolume(const Launcher& launcher) {
  const process::Millis timeout = launcher.troubles().empty() ? kFoundersTimeout : kNodesTimeout;
  absl::Status made;
  const auto attempt = [&]() -> absl::StatusOr<bool> {
    const auto cluster = ConnectToNodes(launcher.dir());
    made = cluster.ok() ? EnsureVolume(launcher, **cluster, launcher.record().volume)
                        : cluster.status();
    return !absl::IsUnavailable(made) && !absl::IsDeadlineExceeded(made);
  };
  const absl::Status waited =
      process::WaitUntil({"a quorum", timeout, "", launcher.options().interrupted}, attempt);
  return absl::IsCancelled(waited) ? waited : made;
}

// A compute that became the writer before the volume existed has not opened it.
absl::StatusOr<bool> OpenVolumes(Launcher& launcher, std::vector<std::string>& wanted,
                                 std::string& why) {
  const auto compute = launcher.client().DescribeCompute(kHostCallTimeout);
  if (!compute.ok() || compute->standby()) {
    why = compute.ok() ? "no compute has become the writer" : "no compute responds as the writer";
    return false;
  }
  why.clear();
  for (const std::string& name : std::vector(wanted)) {
    const auto open =
        std::find_if(compute->volumes().begin(), compute->volumes().end(),
                     [&](const v1::VolumeState& state) { return state.name() == name; });
    if (open == compute->volumes().end()) {
      const absl::Status opened = launcher.client().OpenVolume(name, kHostCallTimeout);
      const bool is_dropped = absl::IsNotFound(opened) && name != launcher.record().volume;
      const bool is_not_primary = absl::IsFailedPrecondition(opened) &&
                                  !control::CheckPrimary(launcher.cluster(), name).ok();
      if (is_dropped || is_not_primary) std::erase(wanted, name);
      why = absl::StrCat("volume ", name, " is not open: ", opened.message());
    } else if (control::ReportedMode(*open) != compute::VolumeMode::kReadWrite) {
      why = absl::StrCat("volume ", name, " is ", open->mode(), ": ", open->mode_reason());
    }
  }
  return why.empty();
}

}  // namespace

absl::Status FormHosts(Launcher& launcher) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  ASSIGN_OR_RETURN(const auto nodes, AwaitNodes(launcher));
  ASSIGN_OR_RETURN(auto plan, PlanForming(launcher.record(), nodes, RandomId()));
  ClusterRecord& record = plan.record;
  absl::Status done = launcher.Save(record);
  if (done.ok()) done = SendRoster(launcher, plan.found, /*joins=*/false);
  if (done.ok()) done = SendRoster(launcher, plan.join, /*joins=*/true);
  if (!done.ok()) return done;
  for (const size_t i : plan.join) {
    launcher.options().say(record.nodes[i].id + " joined with an empty disk");
  }
  for (const size_t i : plan.foreign) {
    launcher.Add(process::Failed(absl::StatusCode::kFailedPrecondition,
                                 {absl::StrCat("the node at ", record.nodes[i].address,
                                               " is not this cluster's ", record.nodes[i].id),
                                  "", process::Command({"doctor"})}));
  }
  if (record.forming == Forming::kFormed) return absl::OkStatus();
  // With a roster, the directory has adopted a cluster that existed.
  if (record.roster.empty()) {
    RETURN_IF_ERROR(control::RaiseNewCluster(launcher.cluster()));
  }
  record.forming = Forming::kFormed;
  RETURN_IF_ERROR(launcher.Save(record));
  launcher.options().say(absl::StrCat("cluster formed: ", record.nodes.size(), " nodes in ",
                                      record.Azs().size(), " zones"));
  return absl::OkStatus();
}

absl::Status AwaitHostComputes(Launcher& launcher) {
  RETURN_IF_ERROR(CreateDefaultVolume(launcher));
  std::vector<std::string> wanted = VolumesToOpen(launcher.record());
  std::string why;
  absl::Status waited =
      process::WaitUntil({"a compute", kWriterTimeout, "", launcher.options().interrupted},
                         [&] { return OpenVolumes(launcher, wanted, why); });
  if (!absl::IsDeadlineExceeded(waited)) return waited;
  return process::Failed(absl::StatusCode::kUnavailable, {"the computes are not ready after 60 s",
                                                          why, process::Command({"doctor"})});
}

}  // namespace hexad::launcher
