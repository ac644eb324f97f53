// Notices a server that no longer accepts connections.
//
// gRPC 1.51 gives up a listener for good when accept() once fails for want of file descriptors
// (CVE-2023-4785): the process lives, its connections work, and nobody new is ever let in. The
// socket stays open, so the kernel still completes connections; only a reaction tells that somebody
// accepted. A TLS server does not speak first, so the probe closes its side and waits for bytes or for
// the server's close. A process like that is worth less than one that starts again.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/cond_var.h"
#include "process/unique_fd.h"

namespace hexad::storage_node {

struct ListenerWatchOptions {
  std::string host = "127.0.0.1";  // without brackets; Linux routes a wildcard to loopback
  int port = 0;
  std::chrono::milliseconds every{5000};
  std::chrono::milliseconds patience{5000};  // for the reaction
  int failures = 3;                          // in a row
};

class ListenerWatch {
 public:
  // `alive`: has the server's thread made a round since this was last asked? A thread that hangs in
  // the disk accepts nobody either, but that is another matter. `deaf` is called once, on the
  // watch's own thread.
  ListenerWatch(const ListenerWatchOptions& options, std::function<bool()> alive,
                std::function<void()> deaf);
  ~ListenerWatch() { Stop(); }

  void Stop();  // idempotent

 private:
  void Run();
  bool Answers();

  const ListenerWatchOptions options_;
  const std::function<bool()> alive_;
  const std::function<void()> deaf_;
  // A busy server accepts late, so a probe stays open until it does. Only thread_ uses it.
  process::UniqueFd unanswered_;
  absl::Mutex mutex_;
  process::CondVar stopped_;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace hexad::storage_node
