// The functions of open_archive.h that do not touch the archive.
#include <algorithm>
#include <filesystem>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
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

absl::Status ResolveS3(ArchiveLocation& location) {
  FillFromEnvironment(location.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  FillFromEnvironment(location.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (location.region.empty()) location.region = "us-east-1";
  FillFromEnvironment(location.ca_bundle, {"AWS_CA_BUNDLE"});
  const auto address = ParseS3Address(location.url, location.endpoint, location.region);
  if (!address.ok()) return address.status();
  location.url = absl::StrCat("s3://", address->bucket, "/", address->prefix);
  location.url.pop_back();

  if (EnvironmentValue("AWS_ACCESS_KEY_ID").empty() &&
      EnvironmentValue("AWS_SECRET_ACCESS_KEY").empty()) {
    FillFromEnvironment(location.credentials_file, {"AWS_SHARED_CREDENTIALS_FILE"});
    const std::string home = EnvironmentValue("HOME");
    if (location.credentials_file.empty() && !home.empty()) {
      location.credentials_file = home + "/.aws/credentials";
    }
  }
  if (!location.credentials_file.empty()) FillFromEnvironment(location.profile, {"AWS_PROFILE"});
  absl::Status status = MakeAbsolute(location.credentials_file);
  status.Update(MakeAbsolute(location.ca_bundle));
  return status;
}

absl::Status ResolveDirectory(ArchiveLocation& location) {
  // A mistyped URL must not become a local directory.
  if (location.url.empty() ||
      absl::StrContains(location.url.substr(0, location.url.find('/')), ':')) {
    return absl::InvalidArgumentError(
        "an archive is s3://BUCKET/PREFIX or the path of a directory; a server's address belongs "
        "in the endpoint");
  }
  location = {.url = location.url, .key_file = location.key_file};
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

absl::StatusOr<ArchiveLocation> SaveCredentials(ArchiveLocation location, const std::string& path) {
  if (!location.is_s3() || !location.credentials_file.empty()) return location;
  const auto credentials = LoadCredentials("", "");
  if (!credentials.ok()) return credentials.status();
  location.credentials_file = path;
  location.profile = "default";
  absl::Status status = MakeAbsolute(location.credentials_file);
  if (status.ok()) {
    status = WriteSecretFile(path, FormatCredentials(*credentials), IfExists::kReplace);
  }
  if (!status.ok()) return status;
  return location;
}

}  // namespace hexad::backup
