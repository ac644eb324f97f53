// One direction of a relayed connection: bytes that were read at one end and wait until they are
// due at the other. Bounded; a full pipe is not read into, as a network's window would close.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <random>
#include <string>

#include "control/injected_faults.h"

namespace hexad::faults {

inline constexpr size_t kPipeBytes = 4 << 20;

enum class PipeState { kOpen, kEnded, kBroken };

// One direction of a link, which all its connections share. Times are microseconds of a clock that
// never goes back.
class Wire {
 public:
  const control::LinkRule& rule() const { return rule_; }
  void Apply(const control::LinkRule& rule);
  // When `bytes` that are sent now arrive.
  uint64_t Send(uint64_t now_us, size_t bytes);
  // How much a pipe may hold. It is little on a narrow wire, so that no backlog outlasts the fault.
  size_t window() const;

 private:
  control::LinkRule rule_;
  uint64_t busy_until_us_ = 0;
  std::minstd_rand random_;
};

class Pipe {
 public:
  // Takes what the socket has; `wire` decides when it is due. kEnded at its end of
  // stream, kBroken on an error.
  PipeState ReadFrom(int socket, uint64_t now_us, Wire& wire);
  // Hands on what is due, and after the last byte the end of stream.
  PipeState WriteTo(int socket, uint64_t now_us);

  bool wants_read(const Wire& wire) const { return !ended_ && queued_ < wire.window(); }
  bool wants_write(uint64_t now_us) const { return due_us() <= now_us; }
  // When the next byte (or the end of stream) is due; UINT64_MAX if nothing waits.
  uint64_t due_us() const;
  bool done() const { return ended_ && pieces_.empty() && told_end_; }

 private:
  struct Piece {
    uint64_t due_us;
    std::string bytes;
    size_t written = 0;
  };
  std::deque<Piece> pieces_;
  size_t queued_ = 0;
  bool ended_ = false;
  bool told_end_ = false;
  uint64_t end_due_us_ = 0;
};

}  // namespace hexad::faults
