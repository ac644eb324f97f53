// The folder of one local cluster (`--dir`, default .hexad), and everything that is remembered in
// it.
//
//   cluster.json     what was decided once: nodes, AZs, ports, the cluster's id. Written here only
//   topology.toml    the same nodes as the cluster file that every process is started with
//   pids/NAME.json   who was started as NAME (process.h says how it is recognised). It counts only
//                    while that process works in this very folder (folder_processes.h): copies of
//                    the folder have copies of these files
//   pids/computes    where the computes find each other (compute/server/peer_computes.h)
//   data/NODE/       a storage node's disk
//   logs/NAME.log    what a process said
//   faults/          of a test cluster: its links, and what they and the disks suffer (faults.h)
//   faults.jsonl     who was hurt when, by which command (fault_journal.h)
//   recovery/        the plan of a `hexad recover` that has not ended, and reports of earlier ones
//   mounts/NAME/     where a volume is mounted if nobody names another folder (mounts.h)
//   temporary/NAME/  what a database server needs while it runs, and its volume does not
//   servers/NAME/    the settings and state of a database server (server_files.h)
//   secrets/NAME/    those options of a database server that may contain a password
//   users/           who may connect besides the owner (process/users/user_filter.h)
//   floor/           the bare floor's databases, while a bench measures it
//   lock             held by the command that changes processes
//
// The administrator's directory of a cluster on hosts (ClusterRecord::on_hosts) runs no nodes, and
// adds certificates, passwords and bundles (docs/reference/formats.md).
//
// A folder that exists, is not empty and has no cluster.json is somebody else's: it is never
// touched.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"
#include "launcher/machine/folder_processes.h"
#include "launcher/machine/process.h"
#include "process/unique_fd.h"

namespace hexad::launcher {

// Held while a command changes processes; released when destroyed, or by the kernel at our death.
struct DirLock {
  process::UniqueFd file;
};

class ClusterDir {
 public:
  // NOT_FOUND without a cluster; FAILED_PRECONDITION for a foreign folder or one of a newer Hexad.
  static absl::StatusOr<ClusterDir> Open(const std::string& folder);
  // Makes the folder, chooses ports (`choose_ports`: node addresses too, else those of the record
  // are kept) and writes the record. ALREADY_EXISTS if there is a cluster.
  static absl::StatusOr<ClusterDir> Create(const std::string& folder, ClusterRecord record,
                                           bool choose_ports);

  const std::string& folder() const { return folder_; }  // absolute
  const std::string& shown() const { return shown_; }    // as the user wrote it
  const ClusterRecord& record() const { return record_; }
  absl::Status Save(const ClusterRecord& record);

  std::string topology_file() const { return folder_ + "/topology.toml"; }
  std::string tls_dir() const;  // the administrator's certificate; empty for plaintext
  // Writes the cluster file anew if it does not say what the record says.
  absl::Status EnsureTopologyFile() const;
  // Refuses a cluster file in which a person has moved a node to another AZ, or left one out.
  absl::Status CheckTopologyFile() const;
  std::string computes_file() const { return folder_ + "/pids/computes"; }
  std::string backtrack_file() const { return folder_ + "/pids/backtracks"; }
  absl::Status WriteComputesFile() const;
  std::string server_folder(const std::string& volume) const {
    return folder_ + "/servers/" + volume;
  }
  std::string data_folder(const std::string& node) const { return folder_ + "/data/" + node; }
  std::string log_file(const std::string& process) const;
  std::string secrets_folder() const { return folder_ + "/secrets"; }
  std::string fault_journal() const { return folder_ + "/faults.jsonl"; }
  std::string recovery_folder() const { return folder_ + "/recovery"; }
  std::string recovery_file() const { return recovery_folder() + "/unfinished.json"; }
  // Fails while that file exists: no volume may be opened before the recovery has ended.
  absl::Status CheckNotRecovering() const;
  std::string rebuilding_file() const { return recovery_folder() + "/rebuilding.json"; }
  std::string temporary_folder(const std::string& server) const;
  std::string floor_folder() const;  // of `hexad bench write --with-floor`, while it runs

  // Who runs as `process`, or who ended without being stopped. A process that works here is found
  // also if its file in pids/ is lost, as of the last LookForProcesses.
  std::optional<ProcessIdentity> Remembered(const std::string& process) const;
  // kUp for every node and compute on a host: only a call can tell more.
  ProcessState StateOf(const std::string& process) const;
  void LookForProcesses() const { *found_ = ProcessesIn(folder_); }
  // Those that work here and are none of the cluster's: started by hand, under another name.
  std::vector<FolderProcess> Strays() const;
  absl::Status Remember(const std::string& process, const ProcessIdentity& identity) const;
  void Forget(const std::string& process) const;

  // The record as it is on disk now. NOT_FOUND if the folder was wiped, or is another cluster's by
  // now (its nodes, ports or AZs differ): what was made of the old record does not hold for it.
  absl::Status Reload();

  // Waits for another command that is at work here, up to a deadline that the message names. The
  // record may have changed meanwhile: Reload().
  absl::StatusOr<DirLock> Lock() const;

  // Deletes all of it, and gives the ports back; nothing while a process works in it
  // (FAILED_PRECONDITION).
  absl::Status Wipe();
  // Empties a node's folder, on the same condition. The folder stays: it may be a disk of its own.
  absl::Status WipeData(const std::string& node) const;

 private:
  ClusterDir(std::string folder, std::string shown, ClusterRecord record);

  std::string folder_;
  std::string shown_;
  ClusterRecord record_;
  // Copies of this object are the same folder.
  std::shared_ptr<std::vector<FolderProcess>> found_ =
      std::make_shared<std::vector<FolderProcess>>();
  // The folder, open for as long as a command works in it, so that others can see that.
  std::shared_ptr<const process::UniqueFd> open_;
};

// What the folder remembers of mounts by name, also of those that ended, and of servers.
ProcessNames MountNames(const ClusterDir& dir);
// The volumes that have a database server, running or not.
ProcessNames ServerNames(const ClusterDir& dir);

}  // namespace hexad::launcher
