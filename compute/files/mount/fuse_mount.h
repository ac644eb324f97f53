// The connection to the kernel: from mount(2) until nobody can ask any more.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/files/mount/mounted_files.h"

struct fuse_session;

namespace hexad::compute::files {

struct FusePlace {
  std::string folder;  // absolute, and empty
  std::string volume;  // as mount(8) shows it
  bool read_only = false;
  bool absolute_links = true;  // see RefuseAbsoluteLinks
};

class FuseMount {
 public:
  // Mounted and answering when it returns. `ended` is told, on a thread of its own, when the
  // connection is gone: somebody unmounted it. FAILED_PRECONDITION says what is missing.
  static absl::StatusOr<std::unique_ptr<FuseMount>> Mount(const FusePlace& place,
                                                          MountedFiles& files,
                                                          std::function<void()> ended);
  ~FuseMount();

  // Nobody finds the files any more; who has some open goes on with them while this process lives.
  void Detach();
  // Whoever waits for an answer gets an error, and so does everybody after them.
  void Abort();

 private:
  FuseMount(FusePlace place, fuse_session* session) : place_(std::move(place)), session_(session) {}

  const FusePlace place_;
  fuse_session* const session_;
  std::thread loop_;
};

// This process can open /dev/fuse. FAILED_PRECONDITION says what is missing.
absl::Status CheckDevice();

// The folder can be mounted on: it is there, and empty. What a killed mount left in its place is
// cleared away.
absl::Status PrepareFolder(const std::string& folder);

// From now on this process, and all that it starts, has mounts of its own, which nobody else sees.
// REQUIRES: no other thread runs.
absl::Status HideMounts();

}  // namespace hexad::compute::files
