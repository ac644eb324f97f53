// What a mount does by itself: windows that nobody syncs leave, what was held back is tried again,
// and what removed files hold is given back.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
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

  // Starts to free the files that the last mount left without a name. REQUIRES: the files are open.
  void TidySoon();

 private:
  void Run();

  MountedFiles& files_;
  const std::shared_ptr<std::atomic<bool>> tidy_again_ = std::make_shared<std::atomic<bool>>(false);
  absl::Mutex mutex_;
  process::CondVar changed_;
  bool ends_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_due_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// As MountedFiles::Sync, including the modification times that are still only in memory.
void SyncWithTimes(MountedFiles& files, MountedFiles::Synced done);

}  // namespace hexad::compute::files
