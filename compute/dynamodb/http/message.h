// Parses HTTP requests, and formats responses.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

std::string FormatResponse(const HttpResponse& response, uint64_t request_id, bool keep_alive);

// Parses the requests of one connection. It keeps Boost.Beast, which is slow to compile, in one file.
class HttpParser {
 public:
  static constexpr size_t kMaxHeaderBytes = size_t{16} << 10;
  static constexpr size_t kMaxBodyBytes = size_t{16} << 20;

  HttpParser();
  ~HttpParser();

  void Append(std::string_view bytes) { unparsed_ += bytes; }
  // Nothing if it needs more bytes. After an error, the connection must end. RESOURCE_EXHAUSTED: a limit.
  absl::StatusOr<std::optional<HttpRequest>> Next();
  // True once for a request whose client waits for "100 Continue".
  bool TakeExpectation();
  size_t buffered_bytes() const { return unparsed_.size() + parsed_bytes_; }

 private:
  struct State;

  std::unique_ptr<State> state_;
  std::string unparsed_;
  size_t parsed_bytes_ = 0;  // of the unfinished request
};

}  // namespace hexad::dynamodb
