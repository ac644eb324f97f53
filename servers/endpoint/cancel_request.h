// Recognizes PostgreSQL's CancelRequest at the start of a client's stream. It may follow requests for
// encryption that the server has declined, and its key has 4 to 256 bytes.
#pragma once

#include <string>
#include <string_view>

namespace hexad::endpoint {

class CancelRequestReader {
 public:
  // True for the chunk that completes the request. Any other stream is ignored after a few bytes.
  bool Feed(std::string_view chunk);
  // REQUIRES: Feed has returned true.
  const std::string& request() const { return bytes_; }

 private:
  std::string bytes_;
  bool is_decided_ = false;
};

}  // namespace hexad::endpoint
