// A password or key that nobody can guess.
#pragma once

#include <sys/random.h>

#include <cerrno>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"

namespace hexad::launcher {

// 48 hexadecimal digits.
inline absl::StatusOr<std::string> RandomSecret() {
  std::string random(24, '\0');
  if (getrandom(random.data(), random.size(), 0) != std::ssize(random))
    return absl::ErrnoToStatus(errno, "cannot generate a password");
  return absl::BytesToHexString(random);
}

}  // namespace hexad::launcher
