// From s3://BUCKET/PREFIX, an endpoint and a region to HTTP URLs.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::backup {

struct S3Address {
  std::string bucket;
  std::string prefix;  // empty, or ends with '/'; not encoded
  std::string region;
  std::string origin;       // http[s]://HOST[:PORT]
  std::string bucket_path;  // "/BUCKET" for path-style addressing, after the endpoint's own path
  bool is_loopback = false;

  std::string ObjectUrl(const std::string& name) const;
  // `query` is sorted and encoded, since libcurl 7.88 signs it as it is.
  std::string BucketUrl(const std::string& query) const;
};

// An empty endpoint means Amazon S3. Messages do not repeat input that might hold a password.
absl::StatusOr<S3Address> ParseS3Address(const std::string& url, const std::string& endpoint,
                                         const std::string& region);

// As Signature Version 4 defines it: all but A-Z, a-z, 0-9 and "-._~", in upper-case hex.
std::string PercentEncode(std::string_view text);

}  // namespace hexad::backup
