// Finds the S3 credentials of an archive's location, and renews temporary ones (docs/guides/backup.md).
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "replication/store/aws_profile.h"
#include "replication/store/credential_response.h"
#include "replication/store/open_archive.h"
#include "replication/store/role_services.h"

namespace hexad::backup {

// From the location's files; without any, from the environment.
absl::StatusOr<AwsProfile> ProfileOf(const ArchiveLocation& location);

// Not thread-safe.
class CredentialProvider {
 public:
  CredentialProvider(ArchiveLocation location, std::stop_token stop,
                     std::function<absl::Time()> clock = absl::Now);

  // It reads the profile each time, so that a rotated key is used at once. It renews temporary
  // credentials before they expire, and if the store has refused them, as it does when our clock is behind.
  // Unless the old ones may still work, it retries a service that is UNAVAILABLE a few times.
  absl::StatusOr<S3Credentials> Get(bool were_refused = false);

 private:
  struct Cached {
    AwsProfile profile;
    S3Credentials credentials;
    absl::Time renewed_at;
    absl::Time renew_at;
  };

  absl::StatusOr<S3Credentials> ObtainWithRetries(const AwsProfile& profile) const;
  absl::StatusOr<S3Credentials> Obtain(const AwsProfile& profile, int depth) const;
  absl::StatusOr<AwsProfile> CallerOf(const AwsProfile& role) const;

  const ArchiveLocation location_;
  const RoleServices services_;
  const std::function<absl::Time()> clock_;
  std::optional<Cached> cached_;
};

}  // namespace hexad::backup
