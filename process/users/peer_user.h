// Asks the kernel which user of this machine is at the other end of a connection (sock_diag(7)).
// /proc/net/tcp has the same facts, but reading it costs time for every socket of the machine.
#pragma once

#include <sys/types.h>

#include <optional>

#include "process/unique_fd.h"

namespace hexad::process {

inline constexpr uid_t kUnknownUser = static_cast<uid_t>(-1);
// What a user namespace calls every user that it does not map.
inline constexpr uid_t kOverflowUser = 65534;

// Its answers have the ids of the user namespace that opened it, wherever it is used.
UniqueFd OpenSocketDiag();

// Nothing for a TCP connection without a loopback address at either end. kUnknownUser if the peer
// has closed its socket, has none in this network namespace, or the kernel does not answer.
// Thread-safe, and does not block. REQUIRES: no other process uses `diag` at the same time.
std::optional<uid_t> PeerUser(int diag, int connection);

}  // namespace hexad::process
