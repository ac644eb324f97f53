// Serves proto/mount.proto on a loopback port, and Prometheus metrics.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "compute/engine.h"
#include "compute/files/mount/mounted_files.h"

namespace hexad::compute::files {

// Its destructor cancels the calls in progress.
class MountServer {
 public:
  // REQUIRES: the process has made no gRPC call yet. The server shares the call thread, because a second
  // polling thread would slow down commits (compute/io/call_thread.h).
  MountServer();
  ~MountServer();

  // Listens, and announces the address to the nodes. An empty `metrics_address` disables metrics.
  // REQUIRES: before the volume is opened, because the Log streams carry the announcement.
  absl::Status Start(const std::string& volume, const std::string& directory,
                     const std::string& metrics_address);
  // Called at most once. `files` must live until the process exits.
  void Attach(std::shared_ptr<Volume> volume, MountedFiles& files);
  // Once the files are mounted.
  void set_device(dev_t device);

 private:
  struct Handlers;
  const std::unique_ptr<Handlers> service_;
};

}  // namespace hexad::compute::files
