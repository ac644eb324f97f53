// The functions of open_archive.h that do not touch the archive.
#include <algorithm>
#include <filesystem>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "replication/store/amazon_endpoints.h"
#include "replication/store/credential_provider.h"
#include "replication/store/durable_file.h"
#include "replication/store/open_archive.h"
#include "replication/store/s3_address.h"
#include "replication/store/secret_files.h"

namespace hexad::backup {
namespace {

void FillFromEnvironment(std::string& field, std::initializer_list<const char*> variables) {
  for (const char* variable : variables) {
    if (field.empty()) field = EnvironmentValue(variable);
  }
}

// Leaves an empty path empty. Keeps ".." and symbolic links, which only the kernel resolves correctly.
absl::Status MakeAbsolute(std::string& path) {
  if (path.empty()) return absl::OkStatus();
  if (std::ranges::any_of(path, absl::ascii_iscntrl)) {
    return absl::InvalidArgumentError("a path has a control character; remove it");
  }
  if (path == "~" || path.starts_with("~/")) {
    return absl::InvalidArgumentError("the shell did not expand " + path + "; write the full path");
  }
  std::error_code error;
  std::filesystem::path absolute;
  for (const auto& part : std::filesystem::absolute(path, error)) {
    if (!part.empty() && part != ".") absolute /= part;
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot resolve " + path);
  path = absolute;
  return absl::OkStatus();
}

std::string AwsFile(const char* variable, const char* name) {
  const std::string named = EnvironmentValue(variable);
  const std::string home = EnvironmentValue("HOME");
  return named.empty() && !home.empty() ? absl::StrCat(home, "/.aws/", name) : named;
}

// Chooses the source of the credentials, unless the location names one. Returns the profile that has
// the other settings.
absl::StatusOr<AwsProfile> ChooseCredentials(ArchiveLocation& location) {
  if (!location.credentials_file.empty()) return AwsProfile();
  const std::string name = EnvironmentValue("AWS_PROFILE");
  const std::string credentials_file = AwsFile("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const std::string config_file = AwsFile("AWS_CONFIG_FILE", "config");
  const CredentialKind of_environment = KindOf(ProfileOfEnvironment());
  const bool ignores_files =
      location.instance_role ? name.empty() : of_environment < CredentialKind::kContainer;
  auto profile = LoadProfile(ignores_files ? "" : credentials_file, config_file, name);
  const bool needs_none = ignores_files && !location.endpoint.empty();
  // A service often has the HOME of another user.
  if (absl::IsNotFound(profile.status()) || absl::IsPermissionDenied(profile.status()) ||
      (!profile.ok() && needs_none)) {
    profile = AwsProfile();
  }
  if (!profile.ok()) return absl::InvalidArgumentError(profile.status().message());
  const bool uses_container =
      of_environment == CredentialKind::kContainer && KindOf(*profile) == CredentialKind::kNone;
  if (ignores_files || uses_container) return profile;
  location.profile = name;
  location.credentials_file = credentials_file;
  if (LoadProfile("", config_file, name).ok()) {
    std::error_code error;
    const bool has_both = std::filesystem::exists(credentials_file, error);
    (has_both ? location.config_file : location.credentials_file) = config_file;
  }
  return profile;
}

// Stores Amazon's FIPS endpoints like ones that the user named, because a runner has other variables.
// `role` is the profile of the credentials, and `settings` the one that has the region.
absl::Status ChooseEndpointVariant(const AwsProfile& role, const AwsProfile& settings,
                                   const std::string& bucket, ArchiveLocation& location) {
  std::string use_fips = EnvironmentValue("AWS_USE_FIPS_ENDPOINT");
  if (use_fips.empty()) use_fips = role.Get(kFipsSetting);
  if (use_fips.empty()) use_fips = settings.Get(kFipsSetting);
  if (use_fips.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const EndpointVariant variant, ParseEndpointVariant(use_fips, location.region));
  if (location.endpoint.empty() && variant == EndpointVariant::kFips) {
    location.endpoint = AmazonS3Endpoint(bucket, location.region, variant);
  }
  const bool names_sts = !location.sts_endpoint.empty() || !role.EndpointOf("sts").empty();
  if (!names_sts && !role.Get("role_arn").empty()) {
    location.sts_endpoint = AmazonStsEndpoint(location.region, variant);
  }
  return absl::OkStatus();
}

absl::Status ResolveS3(ArchiveLocation& location) {
  FillFromEnvironment(location.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  ASSIGN_OR_RETURN(const auto profile, ChooseCredentials(location));
  const auto fill = [](std::string& field, std::initializer_list<const char*> variables,
                       const std::string& otherwise) {
    FillFromEnvironment(field, variables);
    if (field.empty()) field = otherwise;
  };
  if (location.endpoint.empty()) location.endpoint = profile.EndpointOf("s3");
  fill(location.region, {"AWS_REGION", "AWS_DEFAULT_REGION"}, profile.Get("region"));
  if (location.region.empty()) location.region = "us-east-1";
  fill(location.ca_bundle, {"AWS_CA_BUNDLE"}, profile.Get("ca_bundle"));
  ASSIGN_OR_RETURN(const auto address,
                   ParseS3Address(location.url, location.endpoint, location.region));
  location.url = absl::StrCat("s3://", address.bucket, "/", address.prefix);
  location.url.pop_back();

  absl::Status status;
  for (std::string* path :
       {&location.credentials_file, &location.config_file, &location.ca_bundle}) {
    status.Update(MakeAbsolute(*path));
  }
  const AwsProfile role = ProfileOf(location).value_or(AwsProfile());
  if (!role.Get("role_arn").empty()) {
    fill(location.sts_endpoint, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"},
         profile.EndpointOf("sts"));
    // It is stored and shown, so it must hold no password.
    status.Update(ParseS3Address(location.url, location.sts_endpoint, location.region).status());
  }
  status.Update(ChooseEndpointVariant(role, profile, address.bucket, location));
  return status;
}

absl::Status SaveAs(const std::string& text, const std::string& path, std::string& field) {
  field = path;
  absl::Status status = MakeAbsolute(field);
  return status.ok() ? WriteSecretFile(path, text, IfExists::kReplace) : status;
}

absl::Status SaveIfPipe(const std::string& path, std::string& field) {
  if (!IsPipe(field)) return absl::OkStatus();
  const auto pipe = ReadSecretFile(field);
  return pipe.ok() ? SaveAs(pipe->bytes, path, field) : pipe.status();
}

absl::Status ResolveDirectory(ArchiveLocation& location) {
  // A mistyped URL must not become a local directory.
  if (location.url.empty() ||
      absl::StrContains(location.url.substr(0, location.url.find('/')), ':')) {
    return absl::InvalidArgumentError(
        "an archive is s3://BUCKET/PREFIX or the path of a directory; a server's address belongs "
        "in the endpoint");
  }
  location = {
      .url = location.url, .key_file = location.key_file, .may_delete = location.may_delete};
  return MakeAbsolute(location.url);
}

}  // namespace

absl::StatusOr<ArchiveLocation> ResolveLocation(ArchiveLocation location) {
  if (location.url.starts_with("S3://")) location.url[0] = 's';
  absl::Status status = location.is_s3() ? ResolveS3(location) : ResolveDirectory(location);
  FillFromEnvironment(location.key_file, {"HEXAD_BACKUP_KEY_FILE"});
  status.Update(MakeAbsolute(location.key_file));
  if (!status.ok()) return status;
  if (location.key_file.empty()) {
    return absl::InvalidArgumentError(
        "archives are encrypted, and no key file is named; pass --key-file, or set "
        "HEXAD_BACKUP_KEY_FILE");
  }
  return location;
}

absl::StatusOr<ArchiveLocation> SaveSecrets(ArchiveLocation location,
                                            const std::string& credentials_path,
                                            const std::string& key_path) {
  absl::Status status = SaveIfPipe(key_path, location.key_file);
  status.Update(SaveIfPipe(credentials_path, location.credentials_file));
  if (status.ok() && location.is_s3() && location.credentials_file.empty()) {
    AwsProfile profile = ProfileOf(location).value();  // without files it cannot fail
    if (!location.sts_endpoint.empty())
      profile.settings["sts.endpoint_url"] = location.sts_endpoint;
    location.profile = "default";
    status = SaveAs(FormatProfile(profile), credentials_path, location.credentials_file);
  }
  if (!status.ok()) return status;
  return location;
}

absl::StatusOr<CredentialsSummary> DescribeCredentials(const ArchiveLocation& location) {
  constexpr size_t kShownOfKey = 4;
  ASSIGN_OR_RETURN(const auto profile, ProfileOf(location));
  const std::string key = profile.Get("aws_access_key_id");
  switch (KindOf(profile)) {
    case CredentialKind::kWebIdentity:
    case CredentialKind::kAssumedRole:
      return CredentialsSummary{"the role " + profile.Get("role_arn")};
    case CredentialKind::kProcess:
      return CredentialsSummary{"the credential_process of " + profile.where};
    case CredentialKind::kContainer:
      return CredentialsSummary{"the container's role"};
    case CredentialKind::kInstanceRole:
      return CredentialsSummary{"the instance's role"};
    default:
      return CredentialsSummary{
          "the access key ..." + key.substr(key.size() - std::min(key.size(), kShownOfKey)),
          !profile.Get("aws_session_token").empty()};
  }
}

}  // namespace hexad::backup
