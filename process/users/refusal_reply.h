// Tells a refused client why, in its own protocol, apart from the code that serves sessions.
#pragma once

#include <sys/types.h>

#include "process/unique_fd.h"

namespace hexad::process {

enum class ClientProtocol { kOther, kPostgres, kDynamodb };

// Does not block: a thread replies, and closes the connection within 5 s. Beyond 8 such threads, and
// for kOther, it is closed at once.
void SendRefusal(UniqueFd connection, ClientProtocol protocol, uid_t user);

}  // namespace hexad::process
