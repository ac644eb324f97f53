#include "storage-node/io/listener_watch.h"

#include <poll.h>
#include <sys/socket.h>

#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "process/sockets.h"

namespace hexad::storage_node {
namespace {

// Within `patience`, is something to be had from (or to be done with) this socket?
bool Ready(int fd, short events, std::chrono::milliseconds patience) {
  pollfd poll_fd{fd, events, 0};
  return poll(&poll_fd, 1, static_cast<int>(patience.count())) == 1;
}

// Nothing if this process cannot ask, or nothing listens at this one of the name's addresses.
std::optional<bool> Reacts(const process::SocketAddress& address,
                           std::chrono::milliseconds patience, process::UniqueFd& unanswered) {
  process::UniqueFd fd = process::ConnectTcp(address);
  if (!fd.is_open()) return std::nullopt;
  if (!Ready(fd.get(), POLLOUT, patience)) return false;  // the backlog is full
  if (shutdown(fd.get(), SHUT_WR) != 0) return std::nullopt;
  if (Ready(fd.get(), POLLIN, patience)) return true;
  unanswered = std::move(fd);
  return false;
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
bool ListenerWatch::Answers() {
  if (unanswered_.is_open()) {
    if (!Ready(unanswered_.get(), POLLIN, options_.patience)) return false;
    unanswered_.Reset();
    return true;
  }
  const auto addresses = process::ResolveTcp(options_.host, std::to_string(options_.port));
  if (!addresses.ok()) return true;
  for (const process::SocketAddress& address : *addresses) {
    if (const std::optional<bool> reacts = Reacts(address, options_.patience, unanswered_))
      return *reacts;
  }
  return true;
}

}  // namespace hexad::storage_node
