// A blocking HTTP client on libcurl. It keeps its connections, and never sends a body twice.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

// Not thread-safe.
class HttpClient {
 public:
  struct Limits {
    absl::Duration timeout = absl::Seconds(30);
    std::function<bool()> gives_up = nullptr;  // called at least once a second
  };

  // With a file of authorities it uses TLS, and trusts no others.
  explicit HttpClient(std::string ca_file);

  // UNAVAILABLE: the server has not got the body. UNKNOWN: it may have.
  absl::StatusOr<HttpResponse> Send(const std::string& address, const HttpRequest& request,
                                    const Limits& limits);

 private:
  std::string ca_file_;
  std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace hexad::dynamodb
