#include "cli/branches/volume_protect.h"

#include <CLI/App.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/servers/groups.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "launcher/plan_cluster.h"
#include "process/status_macros.h"
#include "servers/commands/server_request.h"

namespace hexad::cli {
namespace {

absl::Status SetProtection(const Session& session, const std::string& name, bool is_protected) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(name));
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto volume, control::FindVolume(launcher.cluster(), name));
  const compute::VolumeEvent event = control::EventNow(is_protected ? "protect" : "unprotect");
  RETURN_IF_ERROR(
      control::ChangeVolumePolicy(launcher.cluster(), volume, [&](compute::VolumePolicy& policy) {
        if (std::exchange(policy.is_protected, is_protected) != is_protected)
          policy.AddEvent(event);
      }));
  if (session.json) session.Print({{"name", name}, {"protected", is_protected}});
  session.Say(absl::StrCat(
      "volume ", name,
      is_protected ? " is protected from drops, resets and backtracks" : " is unprotected now"));
  return absl::OkStatus();
}

}  // namespace

void AddVolumeProtect(CLI::App& volume, Session& session) {
  for (const bool protects : {true, false}) {
    CLI::App* command =
        protects ? volume.add_subcommand("protect", "Refuse to drop, reset or backtrack a volume")
                 : volume.add_subcommand("unprotect", "Lift a volume's protection");
    const auto name = std::make_shared<std::string>();
    command->fallthrough();
    command->add_option("NAME", *name, "Volume name")->required();
    command->callback([&session, name, protects] {
      session.run = [&session, name, protects] {
        return ForVolumeOrGroup(session, *name, [&](const std::string& one) {
          return SetProtection(session, one, protects);
        });
      };
    });
  }
}

}  // namespace hexad::cli
