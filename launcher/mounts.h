// Volumes that are mounted as file systems, each by a process of its own (hexad-mount). Such a
// process is one of the cluster's under the name of its volume, or VOLUME@LSN if it shows the past:
// kill, pause, logs, status and down know it by that name.
//
// A mount may own a command, such as a database server that works on its files: the command ends
// with the mount, and the mount with the command.
//
// Whoever starts or stops one holds the folder's lock (Launcher::Lock).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"
#include "launcher/local_cluster.h"
#include "process/cache_settings.h"
#include "process/wait.h"
#include "quorum/base/types.h"

namespace hexad::launcher {

struct MountSpec {
  std::string volume;
  std::string folder;                     // an empty one; MountFolder() if nothing else is wanted
  std::optional<Lsn> at = {};             // read-only, as the volume was then
  bool hidden = false;                    // only the command sees the files (a mount namespace)
  std::string user = {};                  // whom the command runs as; empty: who runs this
  std::vector<std::string> command = {};  // runs in `folder`; may be empty
  std::string log_level = "info";
  bool force = false;                 // even if another writer has the volume, which is fenced
  std::string serves = {};            // the engine, if `command` is a database server (engines/)
  bool pauses_syncs = false;          // files/mount/sync_pause.h
  std::string lineage_file = {};      // files/mount/lineage.h
  bool lease = false;                 // the command runs only while no other writer can take over
  int metrics_port = 0;               // 0: any free one
  bool use_reserve = false;           // of the nodes' disks
  process::CacheSettings cache = {};  // overrides the cluster's
  bool syncs_on_close = false;        // Redis acknowledges a slot's move without an fsync
  uint64_t volume_id = 0;             // refuses a later volume of that name; 0: takes any
};

struct Mount {
  std::string name;  // VOLUME or VOLUME@LSN
  std::string folder;
  ProcessIdentity process;
  ProcessState state = ProcessState::kDown;
  std::string serves = {};  // as in its MountSpec
};

// As the kernel names a mount point: absolute, without symbolic links. It may hold a failed mount.
std::string MountPointOf(const std::string& folder);

std::string NameOf(const MountSpec& spec);
// A folder for this mount inside the cluster's own; made if it does not exist.
absl::StatusOr<std::string> MountFolder(const ClusterDir& dir, const std::string& name);

// Refused if another process of the cluster has that name, or the volume.
absl::Status CheckMayMount(const LocalCluster& launcher, const MountSpec& spec);
// argv of hexad-mount; it may be exec'd instead of StartMount, after Remember(NameOf(spec)).
absl::StatusOr<std::vector<std::string>> MountCommand(const LocalCluster& launcher,
                                                      const MountSpec& spec);

// Starts a process that outlives this one, and returns when the files are there and the command, if
// any, is being started. The error says why they are not.
absl::StatusOr<Mount> StartMount(LocalCluster& launcher, const MountSpec& spec);

// Those that run or are paused.
std::vector<Mount> MountsOf(const ClusterDir& dir);
// `folder` and `serves` are empty unless it runs or is paused.
Mount DescribeMount(const ClusterDir& dir, const std::string& name);
// The volume's last local mount wrote its epoch there, as NUMBER.HEX_CLAIMANT.
std::string EpochFile(const ClusterDir& dir, const std::string& volume);
// By name, or by folder.
std::optional<Mount> FindMount(const ClusterDir& dir, const std::string& name_or_folder);

// SIGTERM: its command ends first, and then all that was written becomes durable. Whatever is left
// after `patience` is killed. DATA_LOSS: it has ended, and writes that nobody synced may be lost.
absl::Status StopMount(LocalCluster& launcher, const Mount& mount,
                       process::Millis patience = process::Millis(75'000));
// REQUIRES: it has ended. Forgets it. DATA_LOSS as StopMount says it.
absl::Status ForgetMount(const ClusterDir& dir, const Mount& mount);
absl::Status StopMounts(LocalCluster& launcher);  // all of them, side by side

}  // namespace hexad::launcher
