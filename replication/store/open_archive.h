// Opens, creates and rekeys an encrypted archive in a directory or an S3 bucket.
//
// Besides the codes of ObjectStore:
//
//   INVALID_ARGUMENT     a malformed location, key file or credentials file
//   NOT_FOUND            there is no archive at the URL, or no such key file
//   UNAUTHENTICATED      the key file is not this archive's
//   FAILED_PRECONDITION  no such bucket, wrong region, wrong clock, or a URL that holds other data
//
// They give up within about ten seconds if an S3 store is down. The store that they return retries
// for longer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "replication/store/object_store.h"

namespace hexad::backup {

// It holds no secret, so it may be stored and shown. A directory uses only `url`, `key_file` and
// `may_delete`. The comments name where ResolveLocation looks, before it looks in the profile.
struct ArchiveLocation {
  static constexpr uint32_t kMaxParallel = 64;

  std::string url = {};       // s3://BUCKET/PREFIX, or a directory
  std::string key_file = {};  // HEXAD_BACKUP_KEY_FILE
  // AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL; empty for Amazon S3. The bucket goes into the path, or
  // into the host name if that starts with "{bucket}.".
  std::string endpoint = {};
  std::string region = {};     // AWS_REGION, AWS_DEFAULT_REGION; at last us-east-1
  std::string ca_bundle = {};  // AWS_CA_BUNDLE; empty for the system's
  // Empty if the environment gives the credentials, or the instance does. Otherwise
  // AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials. Both files are read again for every call.
  std::string credentials_file = {};
  std::string profile = {};       // in those files: AWS_PROFILE, or empty for "default"
  std::string config_file = {};   // AWS_CONFIG_FILE or ~/.aws/config; empty if it lacks the profile
  std::string sts_endpoint = {};  // AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL; only for a role
  bool instance_role = false;     // without it, nothing contacts the EC2 metadata service
  bool may_delete = true;         // false: the credentials lack that right
  uint32_t parallel = 32;         // requests

  bool is_s3() const { return url.starts_with("s3://"); }
  // How many chunks to put or get with one call.
  size_t chunks_per_call() const { return is_s3() ? parallel : 8; }
  bool operator==(const ArchiveLocation&) const = default;
};

// Fills empty fields from the environment and the AWS profile, validates all, and makes paths absolute.
// It contacts nobody. The functions below take its result.
absl::StatusOr<ArchiveLocation> ResolveLocation(ArchiveLocation location);

// For a process that will not have this one's environment and pipes. It writes what the location takes
// from those to files with mode 600, replacing them, and returns a location that names them.
absl::StatusOr<ArchiveLocation> SaveSecrets(ArchiveLocation location,
                                            const std::string& credentials_path,
                                            const std::string& key_path);

struct CredentialsSummary {
  std::string text;          // "access key ...WXYZ", "the role ARN"
  bool will_expire = false;  // a session that nothing renews
};
absl::StatusOr<CredentialsSummary> DescribeCredentials(const ArchiveLocation& location);

// Writes nothing. After a stop request, the store's calls return CANCELLED.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenArchive(const ArchiveLocation& location,
                                                         const std::stop_token& stop = {});

struct CreatedArchive {
  std::unique_ptr<ObjectStore> store;
  bool is_new = false;
  bool created_key_file = false;  // the user must be told to keep a copy
};

// Opens the archive, or creates it if the URL is empty. Only a new archive gets a new key file.
// Checks that put, get and list work, and delete if the location may.
absl::StatusOr<CreatedArchive> CreateArchive(const ArchiveLocation& location,
                                             const std::stop_token& stop = {});

// The same checks, of an archive that must exist.
absl::StatusOr<CreatedArchive> ReopenArchive(const ArchiveLocation& location);

struct RekeyedArchive {
  bool created_key_file = false;
};

// Afterwards `new_key_file` opens the archive, and `location.key_file` does not. Creates that file if
// it is missing. It can be interrupted and repeated. Open stores keep working, since the data key
// stays the same.
absl::StatusOr<RekeyedArchive> RekeyArchive(const ArchiveLocation& location,
                                            const std::string& new_key_file,
                                            const std::stop_token& stop = {});

}  // namespace hexad::backup
