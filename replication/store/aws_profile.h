// The settings that the AWS tools read from ~/.aws/credentials, ~/.aws/config and the environment.
// No message quotes a value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::backup {

// One profile, with the names of the configuration file. A nested setting is "s3.endpoint_url".
struct AwsProfile {
  std::map<std::string, std::string> settings = {};
  std::string where = {};  // for messages: "profile [x] of FILE", or "the environment"

  std::string Get(const std::string& name) const;  // empty if it is not set
  // For "s3" or "sts": the service's own endpoint, or else the common one.
  std::string EndpointOf(const std::string& service) const;
  bool operator==(const AwsProfile&) const = default;
};

// Where a profile gets its credentials, in order of precedence.
enum class CredentialKind : uint8_t {
  kWebIdentity,
  kAssumedRole,
  kKey,
  kProcess,
  kContainer,
  kInstanceRole,
  kSingleSignOn,  // not supported
  kNone,
};
CredentialKind KindOf(const AwsProfile& profile);

// The section [NAME] or [profile NAME]; an empty name means "default". NOT_FOUND if there is none.
absl::StatusOr<AwsProfile> ParseProfile(std::string_view text, const std::string& path,
                                        const std::string& name);
// As the section [default].
std::string FormatProfile(const AwsProfile& profile);

// Either path may be empty. The credentials file takes precedence. It refuses a file with a secret that
// others can read, and one that anybody can write. NOT_FOUND if neither has the profile.
absl::StatusOr<AwsProfile> LoadProfile(const std::string& credentials_file,
                                       const std::string& config_file, const std::string& name);

// What the variables say about credentials: keys, or else a web identity, or else a container's role.
AwsProfile ProfileOfEnvironment();
// Only one of those, whatever else is set.
AwsProfile ProfileOfKeyVariables();
AwsProfile ProfileOfContainer();
// The role of this EC2 instance, at the address that the environment gives, or the usual one.
AwsProfile ProfileOfInstance();

// Without surrounding blanks; empty if it is not set.
std::string EnvironmentValue(const char* variable);

}  // namespace hexad::backup
