// Serves proto/mount.proto and Prometheus metrics.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "compute/engine.h"
#include "files/mount/mounted_files.h"

namespace hexad::compute::files {

struct MountAddresses {
  std::string listen = "127.0.0.1:0";
  std::string advertise = {};           // the host that clients connect to; empty: that of `listen`
  std::string metrics = "127.0.0.1:0";  // empty: none
};

// Its destructor cancels the calls in progress.
class MountServer {
 public:
  // REQUIRES: the process has made no gRPC call yet. The server shares the call thread, because a second
  // polling thread would slow down commits (compute/io/call_thread.h).
  MountServer();
  ~MountServer();

  // Listens, and announces the address to the nodes.
  // REQUIRES: before the volume is opened, because the Log streams carry the announcement.
  absl::Status Start(const std::string& volume, const std::string& directory,
                     const MountAddresses& addresses, const std::string& tls_dir);
  // Called at most once. `files` must live until the process exits.
  void Attach(std::shared_ptr<Volume> volume, MountedFiles& files);
  // Once the files are mounted.
  void set_device(dev_t device);

 private:
  struct Handlers;
  const std::unique_ptr<Handlers> service_;
};

}  // namespace hexad::compute::files
