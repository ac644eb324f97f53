// Finds out whether a database server follows another one, without logging in to it.
#pragma once

#include <sys/types.h>

namespace hexad::endpoint {

// Whether the process, or a child of its main thread, has an established TCP connection that it did
// not accept. False if /proc does not show its descriptors.
bool HasOutboundConnection(pid_t server);

}  // namespace hexad::endpoint
