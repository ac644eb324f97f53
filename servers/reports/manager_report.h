// What a host's clone manager reports, in its caller metadata, about clones that have no candidate
// there. Each entry is a hash of the volume's name, a state, the generation and a semicolon.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "servers/reports/candidates.h"

namespace hexad::servers {

inline constexpr char kManagerCaller[] = "clone manager";

// None is a hexadecimal digit.
enum class CloneState : char {
  kPaused = 'p',
  kUntried = 'u',  // it is treated as paused, but the manager is newer than its spec
  kNotPermitted = 'n',
  kCannotStart = 'x'
};

std::string EncodeCloneEntry(const std::string& volume, CloneState state, uint64_t generation);
// The candidate that `manager` stands in for, if it lists the volume.
std::optional<ServerReport> StandInOf(const proto::Caller& manager, const std::string& volume);

}  // namespace hexad::servers
