// The users of this machine. Thread-safe.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

namespace hexad::process {

std::optional<uid_t> AccountId(const std::string& name);
// The id itself if it has no name.
std::string AccountName(uid_t id);

}  // namespace hexad::process
