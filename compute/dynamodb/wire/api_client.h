// Calls DynamoDB's API for Hexad's own commands and jobs.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/wire/http_client.h"

namespace hexad::dynamodb {

struct ApiAccess {
  std::vector<std::string> addresses;  // HOST:PORT; each leads to the writer
  std::string ca_file = {};            // empty: no TLS
  std::string key_id = "hexad";
  std::string secret = "hexad";
  // These two are for another vendor's server.
  std::string region = "us-east-1";
  std::string session_token = {};

  std::string Url(const std::string& address, const std::string& volume) const {
    return Concat(ca_file.empty() ? "http://" : "https://", address, "/", volume);
  }
};

// It stays with an address until that fails. Not thread-safe.
class ApiClient {
 public:
  // REQUIRES: it has an address.
  ApiClient(ApiAccess access, std::string volume, HttpClient::Limits limits = {})
      : access_(std::move(access)),
        volume_(std::move(volume)),
        limits_(std::move(limits)),
        http_(access_.ca_file) {}

  // Returns the response's body. After an error without a type, a write may have happened.
  absl::StatusOr<std::string> Call(std::string_view operation, std::string body);
  // Reads the volume. Without one, it describes all that are open.
  absl::StatusOr<std::string> CheckHealth() { return Exchange({"GET", "/" + volume_}); }

  const std::string& address() const { return access_.addresses.front(); }

 private:
  absl::StatusOr<std::string> Exchange(const HttpRequest& request);

  ApiAccess access_;
  std::string volume_;
  HttpClient::Limits limits_;
  HttpClient http_;
};

}  // namespace hexad::dynamodb
