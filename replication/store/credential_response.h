// S3 credentials, and the responses that carry temporary ones. No message quotes a response.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace hexad::backup {

// All printable ASCII, so safe in a header.
struct S3Credentials {
  std::string access_key_id = {};
  std::string secret_access_key = {};
  std::string session_token = {};
  std::optional<absl::Time> expires = std::nullopt;

  bool operator==(const S3Credentials&) const = default;
};

// These return INVALID_ARGUMENT. `source` is for messages.
absl::StatusOr<S3Credentials> CheckCredentials(S3Credentials credentials,
                                               const std::string& source);
// From a credential process, a container's endpoint or the instance metadata service.
absl::StatusOr<S3Credentials> ParseJsonCredentials(std::string_view json,
                                                   const std::string& source);
// From STS.
absl::StatusOr<S3Credentials> ParseXmlCredentials(std::string_view xml, const std::string& source);

// ", CODE: MESSAGE" of an error of STS, short and printable; empty for any other text.
std::string DescribeStsError(std::string_view xml);
// STS sends these errors with HTTP status 400, like its refusals.
bool IsTransientStsError(std::string_view xml);

}  // namespace hexad::backup
