// What a mount does by itself: windows that nobody syncs leave, what was held back is tried again,
// and what removed files hold is given back.
#pragma once

#include <functional>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "files/mount/mounted_files.h"
#include "process/cond_var.h"

namespace hexad::compute::files {

class Housekeeping {
 public:
  explicit Housekeeping(MountedFiles& files);
  ~Housekeeping();

 private:
  void Run();

  MountedFiles& files_;
  absl::Mutex mutex_;
  process::CondVar changed_;
  bool ends_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_due_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// As MountedFiles::Sync, including the modification times that are still only in memory.
void SyncWithTimes(MountedFiles& files, MountedFiles::Synced done);

}  // namespace hexad::compute::files
