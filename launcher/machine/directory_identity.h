// Tells a directory from a copy of it.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace hexad::launcher {

// A rename or a reboot keeps it, and a copy does not. It has only digits, '-' and '.'.
absl::StatusOr<std::string> IdentityOfDirectory(const std::string& folder);

// Where the directory `part` of `folder` is, as text to store in it: one line each for its identity, its
// device, the machine and the path of `folder`.
absl::StatusOr<std::string> PlaceOfDirectory(const std::string& folder, const std::string& part);

// Whether a directory that is at the place `now`, and has stored the place `earlier`, is a copy.
//
// A move to another file system also makes new inodes. Unlike after a copy, the original is
// then neither at its path nor beside it. A snapshot keeps the inodes, and leaves the original too.
bool IsCopiedDirectory(const std::string& earlier, const std::string& now, const std::string& part);

}  // namespace hexad::launcher
