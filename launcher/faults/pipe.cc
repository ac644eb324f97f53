#include "launcher/faults/pipe.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <limits>

namespace hexad::faults {
namespace {

constexpr size_t kReadBytes = 64 << 10;

bool TryAgain(int error) { return error == EAGAIN || error == EWOULDBLOCK || error == EINTR; }

}  // namespace

void Wire::Apply(const control::LinkRule& rule) {
  if (rule.bytes_per_s != rule_.bytes_per_s) busy_until_us_ = 0;
  rule_ = rule;
}

uint64_t Wire::Send(uint64_t now_us, size_t bytes) {
  uint64_t sent_us = now_us;
  if (rule_.bytes_per_s != 0) {
    sent_us = std::max(now_us, busy_until_us_) + bytes * 1'000'000 / rule_.bytes_per_s;
    busy_until_us_ = sent_us;
  }
  return sent_us + rule_.delay_us + random_() % (rule_.jitter_us + 1);
}

size_t Wire::window() const {
  constexpr uint64_t kQueueMs = 50;
  constexpr uint64_t kSmallest = 256;
  if (rule_.bytes_per_s == 0) return kPipeBytes;
  const uint64_t in_flight_ms = kQueueMs + (rule_.delay_us + rule_.jitter_us) / 1'000;
  return std::clamp<uint64_t>(rule_.bytes_per_s / 1'000 * in_flight_ms, kSmallest, kPipeBytes);
}

uint64_t Pipe::due_us() const {
  if (!pieces_.empty()) return pieces_.front().due_us;
  return ended_ && !told_end_ ? end_due_us_ : std::numeric_limits<uint64_t>::max();
}

PipeState Pipe::ReadFrom(int socket, uint64_t now_us, Wire& wire) {
  char buffer[kReadBytes];
  while (wants_read(wire)) {
    const size_t most = std::min(sizeof buffer, wire.window());
    const ssize_t n = recv(socket, buffer, most, MSG_DONTWAIT);
    if (n < 0) return TryAgain(errno) ? PipeState::kOpen : PipeState::kBroken;
    if (n == 0) {
      ended_ = true;
      end_due_us_ = wire.Send(now_us, 0);
      return PipeState::kEnded;
    }
    pieces_.push_back(
        {wire.Send(now_us, static_cast<size_t>(n)), std::string(buffer, static_cast<size_t>(n))});
    queued_ += static_cast<size_t>(n);
    if (static_cast<size_t>(n) < most) break;
  }
  return PipeState::kOpen;
}

PipeState Pipe::WriteTo(int socket, uint64_t now_us) {
  while (!pieces_.empty() && pieces_.front().due_us <= now_us) {
    Piece& piece = pieces_.front();
    const ssize_t n = send(socket, piece.bytes.data() + piece.written,
                           piece.bytes.size() - piece.written, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n < 0) return TryAgain(errno) ? PipeState::kOpen : PipeState::kBroken;
    piece.written += static_cast<size_t>(n);
    queued_ -= static_cast<size_t>(n);
    if (piece.written == piece.bytes.size()) pieces_.pop_front();
  }
  if (pieces_.empty() && ended_ && !told_end_ && end_due_us_ <= now_us) {
    shutdown(socket, SHUT_WR);
    told_end_ = true;
    return PipeState::kEnded;
  }
  return PipeState::kOpen;
}

}  // namespace hexad::faults
