// Key files and S3 credentials. People copy and edit these files, so a byte order mark, any line
// endings, blanks and comments are accepted. No message quotes their contents.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {

// One line of 64 hex digits. `path` is for messages.
absl::StatusOr<SecretKey> ParseKeyFile(std::string_view text, const std::string& path);
// NOT_FOUND if the file is missing.
absl::StatusOr<SecretKey> ReadKeyFile(const std::string& path);

struct KeyFile {
  SecretKey key;
  bool created = false;
};
// Never overwrites. Processes that race for one path get the same key.
absl::StatusOr<KeyFile> ReadOrCreateKeyFile(const std::string& path);

// All printable ASCII, so safe in a header.
struct S3Credentials {
  std::string access_key_id = {};
  std::string secret_access_key = {};
  std::string session_token = {};

  bool operator==(const S3Credentials&) const = default;
};

// The format of ~/.aws/credentials. An empty profile means "default".
absl::StatusOr<S3Credentials> ParseCredentials(std::string_view text, const std::string& path,
                                               const std::string& profile);
std::string FormatCredentials(const S3Credentials& credentials);
// From the AWS_* variables if `path` is empty. Refuses a file that others can access.
absl::StatusOr<S3Credentials> LoadCredentials(const std::string& path, const std::string& profile);

// Without surrounding blanks; empty if it is not set.
std::string EnvironmentValue(const char* variable);

}  // namespace hexad::backup
