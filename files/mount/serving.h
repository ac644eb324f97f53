// A mount from its first signal to its end: when its command is stopped, and what is stored then.
#pragma once

#include <signal.h>

#include <atomic>
#include <chrono>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "files/mount/fuse_mount.h"
#include "files/mount/mounted_files.h"
#include "files/mount/owned_command.h"

namespace hexad::compute::files {

inline constexpr int kFailed = 1;
inline constexpr int kFenced = 75;

// What other threads tell the one that waits for signals.
struct Events {
  std::atomic<bool> unmounted{false};
  absl::Mutex mutex;
  absl::Status over ABSL_GUARDED_BY(mutex);  // why nothing can be answered any more

  static void Wake();
  // Waits for Wake, or for a moment. True: a signal asks to end.
  static bool Pause();
  absl::Status WhyOver();
};

struct Ending {
  int code = 0;         // of the process
  absl::Status status;  // OK: the mount did its part, and all that was written is durable
};

class Serving {
 public:
  Serving(Events& events, MountedFiles& files, FuseMount& mount, OwnedCommand& command,
          bool has_command)
      : events_(events),
        files_(files),
        mount_(mount),
        command_(command),
        has_command_(has_command) {}

  // REQUIRES: `signals` are blocked.
  Ending Run(const sigset_t& signals);

 private:
  using Clock = std::chrono::steady_clock;

  // Why the mount must end at once, if it must.
  absl::Status Failure();
  bool CommandHangsDying();
  void Stop();
  Ending GiveUp(const absl::Status& why);
  // `code`: nothing if the command has not ended by itself.
  Ending Finish(std::optional<int> code);
  void EndChanges();
  absl::Status StoreAll(Clock::time_point give_up);
  absl::Status WriteBackMappedPages();

  Events& events_;
  MountedFiles& files_;
  FuseMount& mount_;
  OwnedCommand& command_;
  const bool has_command_;
  bool is_ending_ = false;
  bool is_hurried_ = false;  // a signal has come during Finish
  Clock::time_point kill_at_;
  std::optional<Clock::time_point> dying_since_;
};

}  // namespace hexad::compute::files
