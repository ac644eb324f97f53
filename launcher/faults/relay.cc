#include "launcher/faults/relay.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/sockets.h"
#include "process/status_macros.h"
#include "topology/address.h"

namespace hexad::faults {
namespace {

constexpr int kBacklog = 128;
constexpr int kEventsPerStep = 256;
constexpr uint64_t kLongestWaitUs = 1'000'000;

uint64_t NowUs() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000 + static_cast<uint64_t>(now.tv_nsec) / 1'000;
}

std::optional<process::SocketAddress> AddressOf(const std::string& text) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  const auto parsed = topology::ParseListenAddress(text);
  if (!parsed.has_value() || inet_pton(AF_INET, parsed->host.c_str(), &address.sin_addr) != 1) {
    return std::nullopt;
  }
  address.sin_port = htons(static_cast<uint16_t>(parsed->port));
  return process::SocketAddress::Of(&address, sizeof address);
}

void SendAtOnce(int fd) {
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

// Closes with a reset, as a connection that broke.
void Reset(process::UniqueFd& fd) {
  if (!fd.is_open()) return;
  const linger now{.l_onoff = 1, .l_linger = 0};
  setsockopt(fd.get(), SOL_SOCKET, SO_LINGER, &now, sizeof now);
  fd.Reset();
}

bool PeerHasGone(int fd) {
  pollfd ask{.fd = fd, .events = POLLRDHUP, .revents = 0};
  return poll(&ask, 1, 0) > 0 && (ask.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
}

absl::StatusOr<process::UniqueFd> ListenAt(const std::string& where) {
  const auto address = AddressOf(where);
  if (!address) return absl::InvalidArgumentError(absl::StrCat("not IPv4:PORT: ", where));
  process::UniqueFd fd = process::NewSocket(*address);
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(fd.get(), address->raw(), address->size) == 0 && listen(fd.get(), kBacklog) == 0) {
    return fd;
  }
  return absl::UnavailableError(absl::StrCat("cannot listen on ", where, ": ", strerror(errno)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Relay>> Relay::Listen(const std::vector<Link>& links) {
  const int epoll_fd = epoll_create1(EPOLL_CLOEXEC);
  if (epoll_fd < 0) return absl::ErrnoToStatus(errno, "cannot make an epoll set");
  auto relay = std::unique_ptr<Relay>(new Relay(epoll_fd));
  RETURN_IF_ERROR(relay->Add(links));
  return relay;
}

absl::Status Relay::Add(const std::vector<Link>& links) {
  for (const Link& link : links) {
    if (!AddressOf(link.target)) {
      return absl::InvalidArgumentError(absl::StrCat("not IPv4:PORT: ", link.target));
    }
    const auto known = std::ranges::find_if(
        listeners_, [&](const Listener& listener) { return listener.link.listen == link.listen; });
    if (known != listeners_.end()) {
      known->link = link;
      continue;
    }
    ASSIGN_OR_RETURN(auto fd, ListenAt(link.listen));
    listeners_.push_back({link, {.fd = std::move(fd)}});
    if (!Watch(listeners_.back().socket, EPOLLIN)) {
      return absl::ErrnoToStatus(errno, absl::StrCat("cannot watch ", link.listen));
    }
  }
  for (Connection& connection : connections_) CopyRules(connection);
  return absl::OkStatus();
}

void Relay::Apply(LinkRules rules) {
  rules_ = std::move(rules);
  for (Connection& connection : connections_) CopyRules(connection);
}

void Relay::CopyRules(Connection& c) {
  c.out_wire = &wires_[{c.link->from, c.link->to}];
  c.back_wire = &wires_[{c.link->to, c.link->from}];
  c.out_wire->Apply(rules_.Of(c.link->from, c.link->to));
  c.back_wire->Apply(rules_.Of(c.link->to, c.link->from));
}

// A socket without an interest leaves the set: epoll reports hang-ups unasked.
bool Relay::Watch(Socket& socket, uint32_t events) const {
  if (events == socket.watched) return true;
  int change = EPOLL_CTL_MOD;
  if (socket.watched == 0) change = EPOLL_CTL_ADD;
  if (events == 0) change = EPOLL_CTL_DEL;
  epoll_event event{.events = events, .data = {.ptr = &socket}};
  if (epoll_ctl(epoll_fd_.get(), change, socket.fd.get(), &event) != 0) return false;
  socket.watched = events;
  return true;
}

Relay::~Relay() {
  for (Connection& connection : connections_) {
    Reset(connection.near.fd);
    Reset(connection.far.fd);
  }
}

void Relay::Accept(const Listener& listener) {
  for (;;) {
    const int fd =
        accept4(listener.socket.fd.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) return;
    SendAtOnce(fd);
    connections_.push_back({.link = &listener.link, .near = {.fd = process::UniqueFd(fd)}});
    CopyRules(connections_.back());
  }
}

// Begins to connect to the far end. False if that is refused at once.
bool Relay::Dial(Connection& connection) {
  connection.far.fd = process::ConnectTcp(*AddressOf(connection.link->target));
  if (!connection.far.fd.is_open()) return false;
  SendAtOnce(connection.far.fd.get());
  connection.connecting = true;
  return true;
}

std::pair<uint32_t, uint32_t> Relay::Interests(const Connection& c, uint64_t now_us) {
  // Not made yet: only whether who connected gave up.
  if (!c.far.fd.is_open()) return {EPOLLRDHUP, 0};
  if (c.connecting) return {0, EPOLLOUT};
  if (c.broken) return {0, 0};
  uint32_t near = 0;
  uint32_t far = 0;
  if (!c.out_wire->rule().cut) {
    if (c.out.wants_read(*c.out_wire)) near |= EPOLLIN;
    if (c.out.wants_write(now_us)) far |= EPOLLOUT;
  }
  if (!c.back_wire->rule().cut) {
    if (c.back.wants_read(*c.back_wire)) far |= EPOLLIN;
    if (c.back.wants_write(now_us)) near |= EPOLLOUT;
  }
  return {near, far};
}

uint64_t Relay::NextDue(uint64_t now_us) const {
  uint64_t next = now_us + kLongestWaitUs;
  for (const Connection& c : connections_) {
    // What is due already waits for its socket, which epoll watches.
    for (const auto& [pipe, cut] :
         {std::pair(&c.out, c.out_wire->rule().cut), std::pair(&c.back, c.back_wire->rule().cut)}) {
      if (!cut && pipe->due_us() > now_us) next = std::min(next, pipe->due_us());
    }
  }
  return next;
}

// Over: both ends learn it, unless a cut stands between them.
bool Relay::Finish(Connection& c) {
  c.broken = true;
  if (c.far.fd.is_open() && Held(c)) return true;
  Reset(c.near.fd);
  Reset(c.far.fd);
  return false;
}

bool Relay::Move(Connection& c, uint64_t now_us) {
  if (c.broken) return Finish(c);
  if (!c.far.fd.is_open()) {
    if (PeerHasGone(c.near.fd.get())) return Finish(c);
    if (Held(c)) return true;
    if (!Dial(c)) return Finish(c);
  }
  if (c.connecting) {
    pollfd ask{.fd = c.far.fd.get(), .events = POLLOUT, .revents = 0};
    if (poll(&ask, 1, 0) == 0) return true;
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(c.far.fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return Finish(c);
    c.connecting = false;
  }
  for (const auto& [pipe, wire, from, to] : {std::tuple(&c.out, c.out_wire, &c.near, &c.far),
                                             std::tuple(&c.back, c.back_wire, &c.far, &c.near)}) {
    const bool ready = std::exchange(from->ready, false);
    if (wire->rule().cut) continue;
    if (ready && pipe->ReadFrom(from->fd.get(), now_us, *wire) == PipeState::kBroken) {
      return Finish(c);
    }
    if (pipe->WriteTo(to->fd.get(), now_us) == PipeState::kBroken) return Finish(c);
  }
  if (!c.out.done() || !c.back.done()) return true;
  c.near.fd.Reset();
  c.far.fd.Reset();
  return false;
}

void Relay::MarkReadySockets() const {
  std::array<epoll_event, kEventsPerStep> events;
  const int count = epoll_wait(epoll_fd_.get(), events.data(), kEventsPerStep, 0);
  for (int i = 0; i < count; ++i) static_cast<Socket*>(events[i].data.ptr)->ready = true;
}

bool Relay::Step(int wake_fd) {
  const uint64_t now_us = NowUs();
  std::erase_if(connections_, [&](Connection& c) {
    const auto [near, far] = Interests(c, now_us);
    return !(Watch(c.near, near) && Watch(c.far, far)) && !Finish(c);
  });
  // epoll_wait counts in milliseconds, so ppoll does the waiting.
  std::array<pollfd, 2> polled = {{{wake_fd, POLLIN, 0}, {epoll_fd_.get(), POLLIN, 0}}};
  const uint64_t wait_us = NextDue(now_us) - now_us;
  const timespec wait{static_cast<time_t>(wait_us / 1'000'000),
                      static_cast<long>(wait_us % 1'000'000) * 1'000};
  ppoll(polled.data(), polled.size(), &wait, nullptr);
  if (polled[1].revents != 0) MarkReadySockets();
  for (Listener& listener : listeners_) {
    if (std::exchange(listener.socket.ready, false)) Accept(listener);
  }
  const uint64_t after_us = NowUs();
  std::erase_if(connections_, [&](Connection& c) { return !Move(c, after_us); });
  return polled[0].revents != 0;
}

}  // namespace hexad::faults
