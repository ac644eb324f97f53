// The files of a simulated compute process: the mount's own code (files/mount/mounted_files.h)
// over the process' volume, with clients in the place of the kernel, and somebody who looks at
// everything: when the volume was opened, now and then at a read point, and in a process that only
// reads.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "files/mount/mounted_files.h"
#include "quorum/base/prng.h"
#include "tests/sim/event.h"
#include "tests/sim/fabric.h"
#include "tests/sim/fiber_port.h"
#include "tests/sim/files_workload.h"
#include "tests/sim/sim_volume.h"

namespace hexad::sim {

class FileClients {
 public:
  // REQUIRES: the process lives as long as this, and its volume is open.
  FileClients(SimCompute& compute, const FileLoad& load, Fabric::Tell tell, uint64_t seed);
  ~FileClients();
  FileClients(const FileClients&) = delete;
  FileClients& operator=(const FileClients&) = delete;

  // They ask for nothing more; what they have asked for goes on.
  void Quiesce() { quiet_ = true; }
  // They hardly pause any more.
  void Hurry() { hurried_ = true; }
  // Somebody looks at everything, again and again until it could be seen.
  void LookOnceMore();
  uint64_t looks() const { return looks_; }
  // The mount has given up: its process ends.
  bool over() const { return over_; }

 private:
  using MountedFiles = compute::files::MountedFiles;
  using MountState = compute::files::MountState;
  struct Mount {
    MountedFiles files;
    std::shared_ptr<compute::Event> woken = nullptr;
    bool ends = false;
    void Wake() {
      if (woken != nullptr) woken->Set();  // nullptr: it has not slept yet
    }
  };

  Mount& AddMount(Lsn read_point);
  compute::files::MountOptions OptionsAt(Lsn read_point);
  // Gives way until there is an answer.
  template <class Operation>
  auto Ask(MountedFiles& files, const Operation& operation, bool changes);

  void Write();
  void KeepHouse(Mount& mount);
  template <class Operation>
  void Free(Operation operation);
  void Tidy();
  void Serve();
  void Change();
  void Read();
  // Returns the path of the next attempt, if one is needed.
  std::optional<compute::ReadPath> TryRead(const FileOperation& where, compute::ReadPath path);
  void Sync();
  // The event is set when the sync has its answer.
  std::shared_ptr<compute::Event> StartSync(compute::files::Scope scope);
  void Watch();
  // False: not everything could be seen.
  bool LookAtPast();
  // `mount`: of who writes and has just come, or 0.
  bool Look(MountedFiles& files, Lsn read_point, uint64_t mount);

  SimCompute& compute_;
  const FileLoad load_;
  const Fabric::Tell tell_;
  Prng prng_;
  FiberPort port_;
  const std::shared_ptr<SimVolume> volume_;
  // All that there were: the volume may still call them back.
  std::vector<std::unique_ptr<Mount>> mounts_;
  MountedFiles* files_ = nullptr;  // the mount that writes
  uint64_t mount_ = 0;             // its number
  uint64_t done_ = 0;              // its operations
  uint64_t looks_ = 0;
  bool quiet_ = false;
  bool over_ = false;
  bool hurried_ = false;
};

}  // namespace hexad::sim
