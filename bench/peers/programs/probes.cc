#include "bench/peers/programs/probes.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "bench/peers/programs/loopback.h"

namespace hexad::peers {
namespace {

constexpr std::chrono::milliseconds kProbeTime{300};
constexpr size_t kMessageBytes = 300;

template <typename Step>
absl::StatusOr<Latencies> Repeat(const Step& step) {
  Latencies latencies;
  const Clock::time_point end = Clock::now() + kProbeTime;
  do {
    const Clock::time_point began = Clock::now();
    if (absl::Status done = step(); !done.ok()) return done;
    latencies.AddSince(began);
  } while (Clock::now() < end);
  return latencies;
}

absl::Status Pass(const Socket& from, const Socket& to) {
  const absl::Status sent = from.Write(std::string(kMessageBytes, 'x'));
  return sent.ok() ? to.Read(kMessageBytes).status() : sent;
}

}  // namespace

absl::StatusOr<Latencies> TimeRoundTrips(const std::string& listen, const std::string& via) {
  const auto listener = Socket::Listen(listen);
  if (!listener.ok()) return listener.status();
  const auto near = Socket::Connect(via);
  if (!near.ok()) return near.status();
  const auto far = listener->Accept();
  if (!far.ok()) return far.status();
  return Repeat([&] {
    const absl::Status there = Pass(*near, *far);
    return there.ok() ? Pass(*far, *near) : there;
  });
}

absl::StatusOr<Latencies> TimeSyncs(const std::string& file) {
  const int fd = open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", file));
  auto latencies = Repeat([&] {
    if (fdatasync(fd) == 0) return absl::OkStatus();
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot sync ", file));
  });
  close(fd);
  return latencies;
}

}  // namespace hexad::peers
