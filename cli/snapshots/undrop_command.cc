// hexad volume undrop NAME [--as NEW] [--id ID]
#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_output.h"
#include "cli/snapshots/commands.h"
#include "cli/snapshots/take_snapshot.h"
#include "cli/target.h"
#include "control/server_register.h"
#include "control/snapshots.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/snapshots/dropped_volumes.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using compute::VolumeEntry;

struct UndropOptions {
  std::string name;
  std::string as;
  std::string id;
};

// The newest dropped volume of that name and id, or the newest of each shard of that group. The first shard is
// last, because its server completes the group.
absl::StatusOr<std::vector<VolumeEntry>> ChooseDropped(const launcher::Launcher& launcher,
                                                       const std::string& name,
                                                       const std::string& id) {
  ASSIGN_OR_RETURN(const auto all, launcher::FindDropped(launcher, name, id));
  if (all.empty()) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {"no dropped volume " + name + (id.empty() ? "" : " with the id " + id) + " is kept",
         "a drop can be undone for 24 hours, except that of a mirror, an empty volume or a clone "
         "without named snapshots, and one before level 4",
         process::Command({"volume", "list"})});
  }
  const std::string& group = all.front().policy.snapshot->group;
  if (group.empty()) return std::vector{all.front()};
  if (group != name) {
    return process::Refused({absl::StrCat("volume ", name, " was one shard of ", group), "",
                             process::Command({"volume", "undrop", group})});
  }
  std::map<std::string, VolumeEntry, std::greater<>> shards;
  ASSIGN_OR_RETURN(const auto newest,
                   control::DecodeServerSpec(name, all[0].policy.snapshot->server));
  for (const VolumeEntry& entry : all) {
    const compute::SnapshotInfo& last = *entry.policy.snapshot;
    if (last.group != group) continue;
    ASSIGN_OR_RETURN(const auto server, control::DecodeServerSpec(name, last.server));
    if (server.shard.group_id == newest.shard.group_id) shards.emplace(last.volume, entry);
  }
  std::vector<VolumeEntry> chosen;
  chosen.reserve(shards.size());
  for (const auto& [shard, entry] : shards) chosen.push_back(entry);
  return chosen;
}

bool WasJustUndropped(const launcher::Launcher& launcher, const std::string& name,
                      const std::string& id) {
  const auto set = VolumeSet::Find(launcher, name);
  if (!set.ok()) return false;
  const auto has_id = [&id](const VolumeEntry& one) { return control::IdText(one.id()) == id; };
  if (!id.empty() && std::ranges::none_of(set->volumes, has_id)) return false;
  const auto& events = set->volumes.front().policy.events;
  return !events.empty() && events.back().what == "undrop";
}

absl::Status RunUndrop(const Session& session, const UndropOptions& options) {
  const std::string& name = options.as.empty() ? options.name : options.as;
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.name));
  RETURN_IF_ERROR(launcher::CheckVolumeName(name));
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto lock, launcher::LockBranch(launcher, name));
  const auto chosen = ChooseDropped(launcher, options.name, options.id);
  if (absl::IsNotFound(chosen.status()) && WasJustUndropped(launcher, name, options.id)) {
    ASSIGN_OR_RETURN(const VolumeSet back, VolumeSet::Find(launcher, name));
    for (const VolumeEntry& volume : back.volumes) {
      RETURN_IF_ERROR(launcher::RenameOwner(launcher, volume.id(), volume.name));
    }
    session.Say(absl::StrCat("volume ", name, " is back already"));
    if (session.json) session.Print({{"volume", name}});
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto dropped, chosen);
  std::optional<servers::ServerRequest> server;
  for (const VolumeEntry& entry : dropped) {
    ASSIGN_OR_RETURN(server, launcher::Undrop(launcher, entry, name));
  }
  const compute::SnapshotInfo& last = *dropped.back().policy.snapshot;
  const std::string time = TimeText(last.time_ms * 1'000);
  session.Say(absl::StrCat("volume ", name, " is back, as it was at ", time));
  if (last.kind == compute::SnapshotKind::kNamed)
    session.Say("that is its snapshot " + last.name + "; later commits and its settings are lost");
  if (server && !last.group.empty()) {
    RETURN_IF_ERROR(RunGroupServer(session, launcher, *server, 0));
  } else if (server) {
    RETURN_IF_ERROR(launcher::CheckServerRequest(launcher, *server));
    ASSIGN_OR_RETURN(const servers::RunningServer running, launcher::Serve(launcher, *server));
    PrintRunningServer(session, running);
  }
  for (const VolumeEntry& entry : dropped) RETURN_IF_ERROR(launcher::FinishUndrop(launcher, entry));
  if (session.json && !server) session.Print({{"volume", name}});
  if (session.json) session.Add("dropped_at", time);
  return absl::OkStatus();
}

}  // namespace

void AddVolumeUndrop(CLI::App& volume, Session& session) {
  const auto options = std::make_shared<UndropOptions>();
  CLI::App* undrop = volume.add_subcommand(
      "undrop", "Bring back a dropped volume that volume list shows, and start its server");
  undrop->fallthrough();
  undrop->add_option("NAME", options->name, "Its name when it was dropped")->required();
  undrop->add_option("--as", options->as, "Give it this name instead")->type_name("NEW");
  undrop->add_option("--id", options->id, "Which one of that name; default: the newest")
      ->type_name("ID");
  undrop->callback([&session, options] {
    session.run = [&session, options] { return RunUndrop(session, *options); };
  });
}

}  // namespace hexad::cli
