// Key files, and other files that hold secrets. People copy and edit these files, so a byte order mark,
// any line endings, blanks and comments are accepted. No message quotes their contents.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {

struct SecretFile {
  std::string bytes;
  bool is_private = true;       // or read-only, as a container's secret is, whose mode is given
  bool is_open_to_all = false;  // anybody can write it
};
// A regular file, or a pipe. A pipe is read once, and this process remembers it by its path.
// NOT_FOUND if it is missing. Thread-safe.
absl::StatusOr<SecretFile> ReadSecretFile(const std::string& path);
// The path is a pipe or a descriptor of this process, so no other process can read it.
bool IsPipe(const std::string& path);

struct SecretLine {
  std::string where;  // "FILE:LINE: "
  std::string text;   // not empty; without blanks around it, and without a comment
  bool is_indented = false;
};
// `path` is for messages.
absl::StatusOr<std::vector<SecretLine>> SecretLines(std::string_view text, const std::string& path);

// One line of 64 hex digits.
absl::StatusOr<SecretKey> ParseKeyFile(std::string_view text, const std::string& path);
// NOT_FOUND if the file is missing.
absl::StatusOr<SecretKey> ReadKeyFile(const std::string& path);

struct KeyFile {
  SecretKey key;
  bool created = false;
};
// Never overwrites. Processes that race for one path get the same key.
absl::StatusOr<KeyFile> ReadOrCreateKeyFile(const std::string& path);

}  // namespace hexad::backup
