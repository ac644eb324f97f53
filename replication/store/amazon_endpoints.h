// Amazon's own endpoints of S3 and STS, with the names that the AWS SDKs give them.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "replication/store/aws_profile.h"

namespace hexad::backup {

enum class EndpointVariant : uint8_t { kStandard, kFips };

inline constexpr char kFipsSetting[] = "use_fips_endpoint";

// Parses the value of kFipsSetting, which may be empty. INVALID_ARGUMENT unless it is true or false,
// or if the region has no such endpoints.
absl::StatusOr<EndpointVariant> ParseEndpointVariant(const std::string& use_fips,
                                                     const std::string& region);

// In the form of ArchiveLocation::endpoint.
std::string AmazonS3Endpoint(const std::string& bucket, const std::string& region,
                             EndpointVariant variant);
std::string AmazonStsEndpoint(const std::string& region, EndpointVariant variant);

// The endpoint that the profile names, or else the variant of Amazon's that it asks for.
absl::StatusOr<std::string> StsEndpointOf(const AwsProfile& profile, const std::string& region);

}  // namespace hexad::backup
