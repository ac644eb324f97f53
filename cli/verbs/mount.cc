// hexad mount VOLUME[@WHEN] FOLDER: a volume as a file system, now or as it was. hexad umount ends
// it, and returns when all that was written there is durable.
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/mount_target.h"
#include "cli/syntax/value_options.h"
#include "cli/verbs/verbs.h"
#include "launcher/machine/failed_mounts.h"
#include "launcher/mounts.h"
#include "launcher/servers/servers.h"
#include "process/cache_flags.h"
#include "process/messages/explain.h"
#include "process/mount_table.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;

struct MountOptions {
  std::string volume;
  std::string at;
  std::string folder;
  bool force = false;
  bool use_reserve = false;
  process::CacheSettings cache;
};

absl::Status RunMount(const Session& session, const MountOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  ASSIGN_OR_RETURN(auto spec, ParseMountTarget(*launcher, options.volume, options.at));
  spec.folder = options.folder;
  spec.force = options.force;
  spec.use_reserve = options.use_reserve;
  spec.cache = options.cache;
  ASSIGN_OR_RETURN(const auto lock, launcher->Lock());
  ASSIGN_OR_RETURN(const auto mounted, launcher::StartMount(*launcher, spec));
  if (session.json) {
    session.Print({{"name", mounted.name},
                   {"mounted_at", mounted.folder},
                   {"pid", mounted.process.pid},
                   {"read_only", spec.at.has_value()}});
    return absl::OkStatus();
  }
  std::cout << "volume " << mounted.name << " is mounted at " << mounted.folder
            << (spec.at ? ", read-only" : "") << " (pid " << mounted.process.pid
            << ").  Next: " << process::Command({"umount", mounted.name}) << std::endl;
  return absl::OkStatus();
}

// Clears the mount point of a mount that has failed or was killed.
absl::Status ClearDeadMount(const launcher::ClusterDir& dir, const std::string& name) {
  const std::string folder = launcher::MountPointOf(name);
  for (const launcher::FailedMount& failed : launcher::FailedMountsIn(dir.folder())) {
    const bool is_named =
        failed.read_only ? name.starts_with(failed.volume + "@") : name == failed.volume;
    if (!is_named && failed.folder != folder) continue;
    absl::Status cleared = launcher::ClearFailedMount(failed);
    if (!cleared.ok() || failed.read_only) return cleared;
    return Failed(
        absl::StatusCode::kDataLoss,
        {absl::StrCat(failed.folder,
                      " is unmounted, but its mount had failed, and unsynced writes may be lost"),
         failed.reason, process::Command({"logs", failed.volume})});
  }
  const auto top = process::MountTable::Of().At(folder);
  if (top.has_value() && top->is_hexad() && process::HasFailed(folder)) {
    return process::DetachFailedMounts(folder);
  }
  return Failed(absl::StatusCode::kNotFound,
                {absl::StrCat("nothing is mounted as or at ", name), "",
                 absl::StrCat("list the mounts: ", process::Command({"status"}))});
}

absl::Status RunUmount(const Session& session, const std::string& name) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  // A supervisor would mount it again.
  if (const auto served = launcher::FindMount(launcher->dir(), name);
      served && !served->serves.empty() && launcher::HasServer(launcher->dir(), served->name)) {
    absl::Status stopped = launcher::StopServer(*launcher, served->serves, served->name);
    if (stopped.ok() && session.json) session.Print({{"unmounted", served->name}});
    return stopped;
  }
  ASSIGN_OR_RETURN(const auto lock, launcher->Lock());
  const auto mount = launcher::FindMount(launcher->dir(), name);
  if (mount.has_value()) {
    RETURN_IF_ERROR(launcher::StopMount(*launcher, *mount));
  } else {
    RETURN_IF_ERROR(ClearDeadMount(launcher->dir(), name));
    session.Say(absl::StrCat(name, " was a stale mount point and has been cleared"));
  }
  if (session.json) session.Print({{"unmounted", mount ? mount->name : name}});
  return absl::OkStatus();
}

}  // namespace

void AddMount(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("mount", "Mount a volume as a file system, now or at an earlier time");
  auto options = std::make_shared<MountOptions>();
  verb->add_option("VOLUME", options->volume,
                   "Volume name; VOLUME@WHEN mounts it read-only as of an LSN or time: files@-10m")
      ->required();
  verb->add_option("FOLDER", options->folder, "Mount point: an empty directory")->required();
  AddTimeOption(*verb, options->at,
                "Read-only, as of an LSN, a timestamp or a relative time (-10m)");
  verb->add_flag("--force", options->force, "Take over the volume, fencing its current writer");
  verb->add_flag("--use-reserve", options->use_reserve,
                 "Keep writing when disk space is low, in order to delete data");
  process::AddCacheFlags(*verb, options->cache);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunMount(session, *options); };
  });

  CLI::App* end = app.add_subcommand("umount", "Flush all writes and unmount a volume");
  auto name = std::make_shared<std::string>();
  end->add_option("VOLUME", *name, "Volume name or mount point")->required();
  end->callback(
      [&session, name] { session.run = [&session, name] { return RunUmount(session, *name); }; });
}

}  // namespace hexad::cli
