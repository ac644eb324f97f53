// Small POSIX ustar archives of regular files, in memory.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::launcher {

// Contents by relative path.
using TarFiles = std::map<std::string, std::string>;

// At most 100 bytes of letters, digits and "._-/", with no component that is empty or starts with
// a dot. Such a path cannot leave its directory.
bool IsSafeTarPath(std::string_view path);

// Every file gets mode 600. REQUIRES: IsSafeTarPath for every path.
std::string WriteTar(const TarFiles& files);

// Skips directory entries and a leading "./". INVALID_ARGUMENT for a damaged or truncated archive,
// an unsafe or repeated path, a link, or any other kind of entry.
absl::StatusOr<TarFiles> ReadTar(std::string_view archive);

}  // namespace hexad::launcher
