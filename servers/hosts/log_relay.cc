#include "servers/hosts/log_relay.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/str_join.h"

namespace hexad::servers {

LogRelay::LogRelay(std::string path, Sink sink) : path_(std::move(path)), sink_(std::move(sink)) {}

void LogRelay::Emit() {
  constexpr size_t kKeptLines = 4;
  if (line_.empty()) return;
  sink_(line_);
  last_lines_.push_back(std::exchange(line_, ""));
  if (last_lines_.size() > kKeptLines) last_lines_.pop_front();
}

bool LogRelay::Relay() {
  constexpr size_t kMaxLineBytes = size_t{16} << 10;
  constexpr off_t kBytesPerCall = off_t{1} << 20;
  if (!fd_.is_open()) fd_.Reset(open(path_.c_str(), O_RDWR | O_CLOEXEC));
  if (!fd_.is_open()) return false;  // the mount has not created it yet
  const off_t began = offset_;
  std::array<char, kMaxLineBytes> buffer{};
  while (offset_ - began < kBytesPerCall) {
    const ssize_t length = pread(fd_.get(), buffer.data(), buffer.size(), offset_);
    if (length <= 0) break;
    offset_ += length;
    for (const char c : std::string_view(buffer.data(), static_cast<size_t>(length))) {
      // A predecessor leaves zeros where it has freed the space.
      if (c != '\n' && c != '\0') line_.push_back(c);
      if (c == '\n' || line_.size() >= kMaxLineBytes) Emit();
    }
  }
  if (offset_ == began) return false;
  // Unlike truncation, this loses no concurrent write. Where it is unsupported, the file just grows.
  fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, offset_);
  return true;
}

std::string LogRelay::LastLines() {
  Relay();
  return absl::StrJoin(last_lines_, "\n        ");
}

std::string LogRelay::Finish() {
  while (Relay()) {
  }
  Emit();
  fd_.Reset();
  unlink(path_.c_str());
  offset_ = 0;
  return absl::StrJoin(std::exchange(last_lines_, {}), "\n        ");
}

}  // namespace hexad::servers
