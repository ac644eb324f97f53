// CivetWeb, which serves the metrics and the console, looks whether it shall stop every two seconds
// (SOCKET_TIMEOUT_QUANTUM), and whenever somebody connects. Who stops it knocks meanwhile.
#pragma once

#include <chrono>
#include <string>

namespace hexad::metrics {

inline constexpr std::chrono::milliseconds kKnockEvery{10};

// Connects and hangs up, without waiting. Does nothing unless `host` is an IPv4 address.
void Knock(const std::string& host, int port);

}  // namespace hexad::metrics
