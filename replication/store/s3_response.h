// The XML that S3 sends: listings and errors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::backup {

// A response to ListObjectsV2.
struct S3Page {
  std::vector<std::string> keys;
  std::vector<std::string> common_prefixes;
  std::string next_token;  // empty on the last page
};

// UNAVAILABLE unless it is a complete listing; S3 may send invalid XML with status 200.
absl::StatusOr<S3Page> ParseS3Page(std::string_view xml);

// The error for a failed response, with its cause and remedy. Only UNAVAILABLE is worth a retry, and
// only the code NoSuchKey gives NOT_FOUND. Text from the server is shortened and made printable.
absl::Status S3Error(long http_status, std::string_view body);

}  // namespace hexad::backup
