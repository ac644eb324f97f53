#include "replication/store/amazon_endpoints.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::backup {
namespace {

bool IsInChina(const std::string& region) { return region.starts_with("cn-"); }

std::string RegionalDomain(const std::string& region) {
  return absl::StrCat(region, ".amazonaws.com", IsInChina(region) ? ".cn" : "");
}

}  // namespace

absl::StatusOr<EndpointVariant> ParseEndpointVariant(const std::string& use_fips,
                                                     const std::string& region) {
  if (use_fips.empty() || absl::EqualsIgnoreCase(use_fips, "false")) {
    return EndpointVariant::kStandard;
  }
  if (!absl::EqualsIgnoreCase(use_fips, "true")) {
    return absl::InvalidArgumentError(
        "use_fips_endpoint (AWS_USE_FIPS_ENDPOINT) must be true or false");
  }
  if (!IsInChina(region)) return EndpointVariant::kFips;
  return absl::InvalidArgumentError(absl::StrCat(
      region, " has no FIPS endpoints; turn off use_fips_endpoint (AWS_USE_FIPS_ENDPOINT)"));
}

std::string AmazonS3Endpoint(const std::string& bucket, const std::string& region,
                             EndpointVariant variant) {
  // Amazon's certificates cover one label, so a name with a dot goes into the path.
  const bool is_label = std::ranges::all_of(
      bucket, [](char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-'; });
  return absl::StrCat("https://", is_label ? "{bucket}." : "",
                      variant == EndpointVariant::kFips ? "s3-fips." : "s3.",
                      RegionalDomain(region));
}

std::string AmazonStsEndpoint(const std::string& region, EndpointVariant variant) {
  // GovCloud's standard endpoints are its FIPS endpoints.
  const bool is_standard = variant == EndpointVariant::kStandard || region.starts_with("us-gov-");
  return absl::StrCat(is_standard ? "https://sts." : "https://sts-fips.", RegionalDomain(region));
}

absl::StatusOr<std::string> StsEndpointOf(const AwsProfile& profile, const std::string& region) {
  if (std::string named = profile.EndpointOf("sts"); !named.empty()) return named;
  ASSIGN_OR_RETURN(const EndpointVariant variant,
                   ParseEndpointVariant(profile.Get(kFipsSetting), region));
  return AmazonStsEndpoint(region, variant);
}

}  // namespace hexad::backup
