// The states of a database server (docs/guides/databases.md). servers/core/assess_server.h decides
// which one applies.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace hexad::control {

enum class ServerState : uint8_t {
  kUp,
  kPaused,
  kStarting,
  kUnresponsive,
  kStopping,
  kUnsupervised,
  kDown,
};

inline const char* NameOf(ServerState state) {
  constexpr std::array kNames = {"up",       "paused",       "starting", "unresponsive",
                                 "stopping", "unsupervised", "down"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace hexad::control
