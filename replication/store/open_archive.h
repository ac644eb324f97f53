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

#include <memory>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "replication/store/object_store.h"

namespace hexad::backup {

// It holds no secret, so it may be stored and shown. A directory uses only `url` and `key_file`.
struct ArchiveLocation {
  std::string url = {};       // s3://BUCKET/PREFIX, or a directory
  std::string key_file = {};  // HEXAD_BACKUP_KEY_FILE
  // AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL; empty for Amazon S3. The bucket goes into the path, or
  // into the host name if that starts with "{bucket}.".
  std::string endpoint = {};
  std::string region = {};     // AWS_REGION, AWS_DEFAULT_REGION, us-east-1
  std::string ca_bundle = {};  // AWS_CA_BUNDLE; empty for the system's
  // Empty if the credentials are in AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.
  // Otherwise AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials. It is read again for every call.
  std::string credentials_file = {};
  std::string profile = {};  // in that file: AWS_PROFILE, or empty for "default"

  bool is_s3() const { return url.starts_with("s3://"); }
  bool operator==(const ArchiveLocation&) const = default;
};

// Fills empty fields from the environment, validates all, and makes paths absolute. It opens nothing.
// The functions below take its result.
absl::StatusOr<ArchiveLocation> ResolveLocation(ArchiveLocation location);

// For a process that will not have this environment. If the credentials are in variables, writes them
// to `path` with mode 600, replacing that file, and returns a location that names it. Otherwise it
// returns the location unchanged.
absl::StatusOr<ArchiveLocation> SaveCredentials(ArchiveLocation location, const std::string& path);

// Writes nothing. After a stop request, the store's calls return CANCELLED.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenArchive(const ArchiveLocation& location,
                                                         const std::stop_token& stop = {});

struct CreatedArchive {
  std::unique_ptr<ObjectStore> store;
  bool is_new = false;
  bool created_key_file = false;  // the user must be told to keep a copy
};

// Opens the archive, or creates it if the URL is empty. Only a new archive gets a new key file.
// Checks that put, get, list and delete work.
absl::StatusOr<CreatedArchive> CreateArchive(const ArchiveLocation& location,
                                             const std::stop_token& stop = {});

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
