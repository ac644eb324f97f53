// What /proc shows about the threads that send FUSE requests.
//
// These functions may wait for a thread's exec(), which may close files on this mount. Hold no lock
// that a request needs.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

#include "files/mount/write_parts.h"

namespace hexad::compute::files {

// How many of the thread's write calls have returned. Nothing if it is gone or cannot be inspected.
std::optional<uint64_t> WriteCallsOf(pid_t thread);

ThreadActivity ActivityOf(pid_t thread);

// The thread has a fatal signal pending, and exits as soon as its request is answered.
bool HasFatalSignal(pid_t thread);

}  // namespace hexad::compute::files
