// The connection to the kernel: from mount(2) until nobody can ask any more.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "files/mount/mounted_files.h"
#include "files/mount/write_through.h"
#include "process/mount_table.h"

struct fuse_lowlevel_ops;
struct fuse_session;

namespace hexad::compute::files {

struct FusePlace {
  std::string folder;  // absolute, and empty
  std::string volume;  // as mount(8) shows it
  bool read_only = false;
  bool absolute_links = true;    // see RefuseAbsoluteLinks
  bool is_private = false;       // it vanishes with its mount namespace
  bool syncs_on_close = false;   // close() is also an fdatasync()
  bool serves_postgres = false;  // see postgres_files.h
  WriteThrough write_through = {};
};

struct FuseHandlers {
  const fuse_lowlevel_ops* operations = nullptr;
  void* context = nullptr;  // libfuse's threads use it until the process exits
  unsigned max_threads = 1;
  unsigned idle_threads = 1;
  fuse_session** session = nullptr;  // if not null, set before the first request
};

class FuseMount {
 public:
  // Mounted and answering when it returns. `ended` is told, on a thread of its own, when the
  // connection is gone: somebody unmounted it. FAILED_PRECONDITION says what is missing.
  static absl::StatusOr<std::unique_ptr<FuseMount>> Mount(const FusePlace& place,
                                                          MountedFiles& files,
                                                          std::function<void()> ended);
  // The same for another file system, which also applies `place.absolute_links` itself.
  static absl::StatusOr<std::unique_ptr<FuseMount>> Mount(const FusePlace& place,
                                                          const FuseHandlers& handlers,
                                                          std::function<void()> ended);
  ~FuseMount();

  // Nobody finds the files any more; who has some open goes on with them while this process lives.
  void Detach();
  // Makes the kernel write back and drop what it has cached of these files. Only for a mount that is
  // ending: a concurrent read may cache the bytes that a pending write replaces. It waits for requests
  // uninterruptibly, so the process must not exit before it returns.
  void DropCaches(const std::vector<Ino>& cached);
  // Leaves the mount in place, returning EIO (placeholder.h). REQUIRES: the files are closed.
  void Fail(const std::vector<Ino>& cached, const absl::Status& why);

  dev_t device() const { return entry_.device; }

 private:
  FuseMount(FusePlace place, process::MountEntry entry, fuse_session* session)
      : place_(std::move(place)), entry_(std::move(entry)), session_(session) {}

  const FusePlace place_;
  const process::MountEntry entry_;
  fuse_session* const session_;
  std::thread loop_;
};

// This process can open /dev/fuse. FAILED_PRECONDITION says what is missing.
absl::Status CheckDevice();

// The folder can be mounted on: it is empty, or holds a failed mount, which Mount replaces.
absl::Status PrepareFolder(const std::string& folder);

// From now on this process, and all that it starts, has mounts of its own, which nobody else sees.
// REQUIRES: no other thread runs.
absl::Status HideMounts();

}  // namespace hexad::compute::files
