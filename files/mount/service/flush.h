// Makes everything that was written to a mount durable, at the request of a control client.
#pragma once

#include <sys/types.h>

#include <future>

#include "absl/status/status.h"
#include "files/mount/mounted_files.h"

namespace hexad::compute::files {

// Covers the shared memory maps that /proc shows on `device`, too. It waits for a write quorum without
// a deadline, and the caller may abandon the result. `files` must live until the process exits.
std::future<absl::Status> StartFlush(MountedFiles& files, dev_t device);

}  // namespace hexad::compute::files
