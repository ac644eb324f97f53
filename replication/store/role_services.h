// Asks STS, a container's endpoint or the EC2 metadata service for a role's temporary credentials.
// Each call makes one attempt, of ten seconds at most. Only UNAVAILABLE is worth another; a refusal is
// PERMISSION_DENIED.
#pragma once

#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "replication/store/aws_profile.h"
#include "replication/store/credential_response.h"

namespace hexad::backup {

struct RoleServices {
  std::string region;        // as ParseS3Address allows
  std::string sts_endpoint;  // empty: the profile's, or else Amazon's in the region
  std::string ca_bundle;
  std::stop_token stop;

  absl::StatusOr<S3Credentials> AssumeRole(const AwsProfile& profile,
                                           const S3Credentials& caller) const;
  absl::StatusOr<S3Credentials> AssumeRoleWithWebIdentity(const AwsProfile& profile) const;
  absl::StatusOr<S3Credentials> AskContainer(const AwsProfile& profile) const;
  // IMDSv2 only.
  absl::StatusOr<S3Credentials> AskInstance(const AwsProfile& profile) const;
};

}  // namespace hexad::backup
