// The kernel counts each thread's write calls when they return (syscw in /proc/PID/task/TID/io). A
// count that has grown since a request of a write() shows that this write() has returned.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace hexad::compute::files {

// Nothing: the thread is gone, or the kernel does not tell this process.
// REQUIRES: no lock is held that a request needs. It waits for an exec(), which may close files here.
std::optional<uint64_t> WriteCallsOf(pid_t thread);

}  // namespace hexad::compute::files
