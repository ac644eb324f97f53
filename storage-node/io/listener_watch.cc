#include "storage-node/io/listener_watch.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <utility>

#include "absl/time/time.h"

namespace hexad::storage_node {
namespace {

// Within `patience`, is something to be had from (or to be done with) this socket?
bool Ready(int fd, short events, std::chrono::milliseconds patience) {
  pollfd poll_fd{fd, events, 0};
  return poll(&poll_fd, 1, static_cast<int>(patience.count())) == 1;
}

// Nothing if this process cannot ask, or nothing listens at this one of the name's addresses.
std::optional<bool> Reacts(const addrinfo& address, std::chrono::milliseconds patience) {
  const int fd = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return std::nullopt;
  std::optional<bool> reacts;
  if (connect(fd, address.ai_addr, address.ai_addrlen) == 0 || errno == EINPROGRESS) {
    if (!Ready(fd, POLLOUT, patience)) {
      reacts = false;  // the backlog is full
    } else if (shutdown(fd, SHUT_WR) == 0) {
      reacts = Ready(fd, POLLIN, patience);
    }
  }
  close(fd);
  return reacts;
}

}  // namespace

ListenerWatch::ListenerWatch(const ListenerWatchOptions& options, std::function<bool()> alive,
                             std::function<void()> deaf)
    : options_(options), alive_(std::move(alive)), deaf_(std::move(deaf)) {
  thread_ = std::thread([this] { Run(); });
}

void ListenerWatch::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    stopped_.Signal();
  }
  if (thread_.joinable()) thread_.join();
}

void ListenerWatch::Run() {
  int failures = 0;
  for (;;) {
    {
      absl::MutexLock lock(&mutex_);
      const auto next = std::chrono::steady_clock::now() + options_.every;
      while (!stopping_ && stopped_.WaitUntil(&mutex_, next)) {
      }
      if (stopping_) return;
    }
    alive_();  // from here on
    const bool answers = Answers();
    failures = answers || !alive_() ? 0 : failures + 1;
    if (failures < options_.failures) continue;
    deaf_();
    return;
  }
}

// True also if this process cannot even ask: that proves nothing about the listener.
bool ListenerWatch::Answers() const {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(options_.port);
  if (getaddrinfo(options_.host.c_str(), port.c_str(), &hints, &found) != 0) return true;
  std::optional<bool> reacts;
  for (const addrinfo* next = found; next != nullptr && !reacts.has_value(); next = next->ai_next) {
    reacts = Reacts(*next, options_.patience);
  }
  freeaddrinfo(found);
  return reacts.value_or(true);
}

}  // namespace hexad::storage_node
