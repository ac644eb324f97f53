// AWS Signature Version 4, in a request's Authorization header.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

// Views of the request.
struct Signature {
  std::string_view key_id;
  std::string_view scope;         // DATE/REGION/dynamodb/aws4_request
  std::string_view header_names;  // separated by semicolons
  std::string_view digest;        // hexadecimal

  static absl::StatusOr<Signature> Of(const HttpRequest& request);
  absl::Status Verify(const HttpRequest& request, const std::string& secret, absl::Time now) const;
};

// Covers all headers. REQUIRES: `host` is one of them.
void SignRequest(HttpRequest& request, const std::string& key_id, const std::string& secret,
                 absl::Time now, std::string_view region = "us-east-1");

}  // namespace hexad::dynamodb
