#include "servers/endpoint/stream.h"

#include <sys/socket.h>

#include <cerrno>

#include "quorum/base/check.h"

namespace hexad::endpoint {

std::string_view Stream::Copy(const Socket& from, const Socket& to, std::span<char> scratch) {
  INVARIANT(wants_read());
  const ssize_t length = recv(from.fd(), scratch.data(), scratch.size(), 0);
  if (length == 0) state_ = State::kEndOfInput;
  if (length < 0 && errno != EAGAIN && errno != EINTR) state_ = State::kReset;
  if (length <= 0) return {};
  const std::string_view chunk(scratch.data(), static_cast<size_t>(length));
  unsent_ = Write(to, chunk);
  return chunk;
}

void Stream::Flush(const Socket& to) {
  std::string(Write(to, unsent_)).swap(unsent_);  // an idle session keeps no buffer
}

void Stream::PassEnd(const Socket& to) {
  if (state_ != State::kEndOfInput) return;
  shutdown(to.fd(), SHUT_WR);  // if it fails, the opposite stream sees that too
  state_ = State::kClosed;
}

// After an error, the opposite stream still delivers what `to` sent before, such as an error message.
std::string_view Stream::Write(const Socket& to, std::string_view bytes) {
  const ssize_t length = send(to.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (length >= 0) return bytes.substr(static_cast<size_t>(length));
  if (errno == EAGAIN || errno == EINTR) return bytes;
  state_ = State::kClosed;
  return {};
}

}  // namespace hexad::endpoint
