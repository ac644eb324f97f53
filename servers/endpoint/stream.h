// One direction of a forwarded connection. It reads only when it has written everything, so it holds
// at most one chunk, and a peer that does not read stalls nobody but its own sender.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "servers/endpoint/sockets.h"

namespace hexad::endpoint {

inline constexpr size_t kChunkBytes = size_t{64} << 10;

class Stream {
 public:
  bool wants_read() const { return state_ == State::kOpen && unsent_.empty(); }
  bool wants_write() const { return !unsent_.empty(); }
  bool has_ended() const { return state_ != State::kOpen; }
  bool was_reset() const { return state_ == State::kReset; }

  // Passes on one chunk, and returns it. REQUIRES: wants_read().
  std::string_view Copy(const Socket& from, const Socket& to, std::span<char> scratch);
  void Flush(const Socket& to);
  // Half-closes `to` once the source has ended.
  void PassEnd(const Socket& to);

 private:
  enum class State : uint8_t { kOpen, kEndOfInput, kClosed, kReset };

  std::string_view Write(const Socket& to, std::string_view bytes);  // returns the rest

  State state_ = State::kOpen;
  std::string unsent_;
};

}  // namespace hexad::endpoint
