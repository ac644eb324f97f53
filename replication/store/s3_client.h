// Signed HTTP requests to S3, several at a time on reused connections, with retries.
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/store/credential_response.h"
#include "replication/store/s3_address.h"

namespace hexad::backup {

// Before any other call of libcurl. Thread-safe.
void InitializeCurl();

struct S3Timeouts {
  // An attempt fails after this long without a byte in either direction, or after `attempt` in all.
  std::chrono::milliseconds stall = std::chrono::seconds(20);
  std::chrono::milliseconds attempt = std::chrono::minutes(15);
  // No attempt starts later than this after a request's first failure.
  std::chrono::milliseconds retry = std::chrono::seconds(20);
};

struct S3Connection {
  S3Address address;
  std::string ca_bundle = {};
  S3Timeouts timeouts = {};
  std::stop_token stop = {};
  size_t parallel = 8;  // requests
};

struct S3Request {
  enum class Kind { kGet, kPut, kDelete, kList };

  Kind kind = Kind::kGet;
  std::string url;
  std::string_view body = {};
};

class S3Client {
 public:
  explicit S3Client(S3Connection connection);

  const S3Address& address() const { return connection_.address; }

  // The response bodies of a prefix of `requests`, and at least one. The prefix ends at about
  // kGetBudgetBytes, or with an error other than NOT_FOUND and DATA_LOSS. Later requests may have
  // been sent.
  std::vector<absl::StatusOr<std::string>> Run(std::span<const S3Request> requests,
                                               const S3Credentials& credentials);

 private:
  S3Connection connection_;
  std::unique_ptr<void, void (*)(void*)> multi_;  // libcurl's connection pool
  size_t last_object_bytes_ = 0;                  // predicts the size of the next
};

}  // namespace hexad::backup
