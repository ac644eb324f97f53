// Replaces a file in one step: a reader sees the old text or the new one.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>

#include "absl/status/status.h"

namespace hexad::process {

struct WriteOptions {
  mode_t mode = 0644;  // less the umask
  bool sync = true;    // false: after a power loss the file may be empty
  // Runs on the complete draft before the rename, to set its owner, for example.
  std::function<absl::Status(const std::string& draft)> prepare = nullptr;
};

// Writes the draft PATH.new.PID, syncs it and renames it. After an error the old file is intact and
// the draft is deleted. The directory is not synced, so a power loss may bring back the old text.
// REQUIRES: no other thread of this process writes `path`.
absl::Status WriteFileAtomically(const std::string& path, const std::string& text,
                                 const WriteOptions& options);
absl::Status WriteFileAtomically(const std::string& path, const std::string& text,
                                 mode_t mode = 0644);

}  // namespace hexad::process
