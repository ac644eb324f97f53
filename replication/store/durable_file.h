// The file operations of the directory store, key files and credentials files.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::backup {

struct FileContents {
  std::string bytes;
  mode_t mode = 0;
};

// Errors have the codes of absl::ErrnoToStatus. OUT_OF_RANGE if the file exceeds `max_bytes`;
// FAILED_PRECONDITION if it is not a regular file.
absl::StatusOr<FileContents> ReadRegularFile(const std::string& path, size_t max_bytes);

// Creates and fsyncs a file that must not exist, and removes it on failure. Returns 0 or an errno.
int WriteNewFile(const std::string& path, std::string_view bytes, mode_t mode);
// Returns 0 or an errno.
int SyncDirectory(const std::string& path);

enum class IfExists { kFail, kReplace };
// Atomic and durable, with mode 600. With kFail, an existing file gives ALREADY_EXISTS.
absl::Status WriteSecretFile(const std::string& path, std::string_view text, IfExists if_exists);

}  // namespace hexad::backup
