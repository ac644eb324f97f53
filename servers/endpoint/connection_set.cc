#include "servers/endpoint/connection_set.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "process/socket_handover.h"
#include "quorum/base/check.h"
#include "servers/endpoint/other_users.h"
#include "servers/endpoint/server_sockets.h"

namespace hexad::endpoint {
namespace {

constexpr uint32_t kReadable = EPOLLIN;
constexpr uint32_t kWritable = EPOLLOUT;
constexpr uint32_t kBroken = EPOLLERR | EPOLLHUP;
constexpr int kAcceptBatch = 32;
// A client that never notices the end of its session must not keep the server awake.
constexpr Duration kLingerTimeout = Duration::Seconds(5);

bool IsOutOfFiles() { return errno == EMFILE || errno == ENFILE; }

uint32_t InterestOf(const Stream& from, const Stream& to) {
  return (from.wants_read() ? kReadable : 0) | (to.wants_write() ? kWritable : 0);
}

}  // namespace

void SharedPoller::Interrupt() const { eventfd_write(interrupt.fd(), 1); }

PolledSocket::PolledSocket(SharedPoller& poller, Socket socket, SharedPoller::Owner owner)
    : poller_(poller), socket_(std::move(socket)), tag_(++poller.last_tag) {
  poller_.owners.emplace(tag_, owner);
}

ConnectionSet::ConnectionSet(SharedPoller& poller, EndpointOptions options)
    : poller_(poller),
      options_(std::move(options)),
      router_({.is_guarded = options_.guard != nullptr,
               .wait_timeout = options_.wait_timeout,
               .max_waiting = options_.max_waiting}) {
  if (options_.is_paused) router_.NotePaused();
}

ConnectionSet::~ConnectionSet() { poller_.waiting -= counted_waiting_; }

EndpointState ConnectionSet::State(Instant now) const {
  EndpointState state = router_.state();
  for (const auto& [index, target] : backends_) {
    const auto meter = meters_.find(index);
    state.loads[index] = meter == meters_.end() ? 0 : meter->second.Load(now);
  }
  return state;
}

Router& ConnectionSet::MutableRouter() {
  needs_step_ = true;
  return router_;
}

std::optional<int> ConnectionSet::PortAt(Route route, const std::string& address) const {
  const Listener& listener = listeners_.at(static_cast<size_t>(route));
  if (!listener.polled || listener.address != address) return std::nullopt;
  return process::LocalPort(listener.polled->socket().fd());
}

bool ConnectionSet::Listen(Route route, const std::string& address, Socket socket) {
  Listener& listener = listeners_.at(static_cast<size_t>(route));
  listener.address = address;
  listener.polled.emplace(poller_, std::move(socket), SharedPoller::Owner{this, 0});
  if (!listener.polled->Watch(kReadable)) listener.polled.reset();
  return listener.polled.has_value();
}

void ConnectionSet::StopListening(Route route) {
  listeners_.at(static_cast<size_t>(route)).polled.reset();
}

bool ConnectionSet::IsOffered(const Backend& backend) const {
  const auto found = backends_.find(backend.index);
  return found != backends_.end() && found->second.backend == backend;
}

void ConnectionSet::Offer(ResolvedBackend backend) {
  const int index = backend.backend.index;
  MutableRouter().Offer(index, backend.backend.generation);
  backends_.insert_or_assign(index, std::move(backend));
}

void ConnectionSet::Withdraw(int index) {
  if (backends_.erase(index) > 0) MutableRouter().Withdraw(index);
}

void ConnectionSet::WithdrawAll() {
  while (!backends_.empty()) Withdraw(backends_.begin()->first);
}

void ConnectionSet::Accept(Route route, Instant now) {
  const int listener = listeners_.at(static_cast<size_t>(route)).polled->socket().fd();
  for (int i = 0; i < kAcceptBatch; ++i) {
    Socket socket(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!socket.is_open()) {
      if (!IsOutOfFiles()) return;
      poller_.spare = Socket();
      const bool had_client = Socket(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)).is_open();
      poller_.spare = Socket(eventfd(0, EFD_CLOEXEC));
      if (!had_client) return;
      router_.NoteRefused();
      continue;
    }
    if (RefuseOtherUser(socket, options_)) continue;
    const ClientId id = ++last_client_;
    if (!MutableRouter().Arrive(id, route, poller_.waiting < poller_.max_waiting, now)) continue;
    ++poller_.waiting;
    ++counted_waiting_;
    Client& client = clients_[id];
    client.route = route;
    client.front.emplace(poller_, std::move(socket), SharedPoller::Owner{this, id});
    if (!client.front->Watch(EPOLLRDHUP)) Close(id);
  }
}

void ConnectionSet::Close(ClientId id) {
  MutableRouter().Leave(id);
  if (const auto found = clients_.find(id); found != clients_.end()) {
    Client& client = found->second;
    SetHasQuery(client, false);
    // The backend may be paused, and still hold the socket.
    if (client.is_handed_over) shutdown(client.front->socket().fd(), SHUT_RDWR);
  }
  clients_.erase(id);
  lingering_.erase(id);
}

void ConnectionSet::Connect(ClientId id, Client& client, Instant now) {
  const ResolvedBackend& target = backends_.at(client.index);
  client.address = target.current;
  Socket socket = BeginConnect(target.addresses[target.current], target.sources);
  if (socket.is_open()) {
    client.back.emplace(poller_, std::move(socket), SharedPoller::Owner{this, id});
    if (!client.back->Watch(kWritable)) Close(id);
  } else if (IsOutOfFiles()) {  // waiting could deadlock, if waiting clients hold all descriptors
    router_.NoteRefused();
    Close(id);
  } else {
    DropBackendSocket(client);
    MutableRouter().ConnectFailed(id, now);
  }
}

void ConnectionSet::FinishConnect(ClientId id, Client& client, Instant now) {
  if (const auto target = backends_.find(client.index); target != backends_.end()) {
    // A dying server still accepts connections, and its successor does before it is ready.
    if (std::ranges::any_of(target->second.backend.pids, IsDying)) {
      Withdraw(client.index);
    } else if (HasConnected(client.back->socket()) && client.back->Watch(0)) {
      return MutableRouter().Connected(id);
    }
  }
  DropBackendSocket(client);
  MutableRouter().ConnectFailed(id, now);
}

void ConnectionSet::Forward(ClientId id, Client& client, Instant now) {
  client.is_forwarded = true;
  process::UniqueFd link;
  if (const auto target = backends_.find(client.index);
      options_.hands_over && target != backends_.end())
    link = process::HandOver(client.front->socket().fd(), target->second.backend.address);
  if (!link.is_open()) return Settle(id, client, now);
  INVARIANT(!options_.may_pass);
  client.is_handed_over = true;
  client.back.emplace(poller_, Socket(link.Release()), SharedPoller::Owner{this, id});
  if (!client.front->Watch(0) || !client.back->Watch(kReadable)) Close(id);
}

void ConnectionSet::DropBackendSocket(Client& client) {
  client.back.reset();
  // It waits again, so an earlier hang-up counts now. A socket that cannot be watched is shut down.
  if (!client.front->Watch(EPOLLRDHUP)) shutdown(client.front->socket().fd(), SHUT_RDWR);
  const auto target = backends_.find(client.index);
  if (target == backends_.end() || target->second.current != client.address) return;
  target->second.current = (client.address + 1) % target->second.addresses.size();
}

void ConnectionSet::BeginCheck(ClientId id, const Client& client) {
  std::packaged_task<bool()> task(options_.guard);
  Check& check = checks_.emplace_back(Check{id, client.back->tag(), task.get_future(), {}});
  check.thread =
      std::async(std::launch::async, [task = std::move(task), &poller = poller_]() mutable {
        task();
        poller.Interrupt();
      });
}

void ConnectionSet::CollectChecks() {
  checks_.remove_if([&](Check& check) {
    if (check.passed.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return false;
    if (poller_.owners.contains(check.back_tag)) {
      MutableRouter().Checked(check.client, check.passed.get());
    }
    return true;
  });
}

std::vector<std::future<void>> ConnectionSet::TakeGuards() {
  std::vector<std::future<void>> guards;
  for (Check& check : std::exchange(checks_, {})) guards.push_back(std::move(check.thread));
  return guards;
}

void ConnectionSet::Execute(const Router::Effect& effect, Instant now) {
  using Kind = Router::Effect::Kind;
  const ClientId id = effect.client;
  Client& client = clients_.at(id);
  switch (effect.kind) {
    case Kind::kConnect:
      client.index = effect.backend;
      return Connect(id, client, now);
    case Kind::kCheck:
      return BeginCheck(id, client);
    case Kind::kAbandon:
      return DropBackendSocket(client);
    case Kind::kForward:
      return Forward(id, client, now);
    case Kind::kClose:
      return Close(id);
  }
}

// A close looks like a half-close. So a client that hangs up is served only if a backend is being
// connected already. Otherwise its request could run long after it has given up.
void ConnectionSet::HandleHangUp(ClientId id, Client& client, uint32_t events) {
  if ((events & kBroken) != 0 || !client.back || !client.front->Watch(0)) Close(id);
}

// Only the backend that has the session knows its key. The others ignore the request.
void ConnectionSet::CopyCancelRequest(ClientId id, Client& client, std::string_view chunk) {
  if (!options_.is_postgres || client.route != Route::kReader || !client.cancel.Feed(chunk)) return;
  for (const auto& [index, target] : backends_) {
    if (index == client.index) continue;
    PolledSocket& copy = client.cancel_copies.emplace_back(
        poller_, BeginConnect(target.addresses[target.current], target.sources),
        SharedPoller::Owner{this, id});
    if (!copy.Watch(kWritable)) client.cancel_copies.pop_back();
  }
}

void ConnectionSet::SetHasQuery(Client& client, bool has_query) {
  if (std::exchange(client.has_query, has_query) == has_query) return;
  LoadMeter& meter = meters_[client.index];
  has_query ? meter.BeginQuery(now_) : meter.EndQuery(now_);
}

void ConnectionSet::Pump(ClientId id, Client& client, bool is_front, uint32_t events) {
  const Socket& socket = (is_front ? client.front : client.back)->socket();
  const Socket& other = (is_front ? client.back : client.front)->socket();
  Stream& from = is_front ? client.up : client.down;
  Stream& to = is_front ? client.down : client.up;
  if ((events & (kWritable | kBroken)) != 0 && to.wants_write()) to.Flush(socket);
  if ((events & (kReadable | kBroken)) == 0 || !from.wants_read()) return;
  const std::string_view chunk = from.Copy(socket, other, poller_.scratch);
  if (!chunk.empty()) SetHasQuery(client, is_front);
  if (is_front) CopyCancelRequest(id, client, chunk);
}

void ConnectionSet::Settle(ClientId id, Client& client, Instant now) {
  Stream& up = client.up;
  Stream& down = client.down;
  const bool is_cancelling = !client.cancel_copies.empty();
  if (up.has_ended()) SetHasQuery(client, false);  // its last message was a goodbye
  up.PassEnd(client.back->socket());
  if (!is_cancelling) down.PassEnd(client.front->socket());
  const bool is_over = up.was_reset() || down.was_reset() || (up.has_ended() && down.has_ended());
  if ((is_over && !is_cancelling) || !client.front->Watch(InterestOf(up, down)) ||
      !client.back->Watch(InterestOf(down, up))) {
    return Close(id);
  }
  if (down.has_ended()) lingering_[id] = now + kLingerTimeout;
}

void ConnectionSet::HandleEvent(uint64_t tag, ClientId id, uint32_t events, Instant now) {
  now_ = now;
  if (id == 0) {
    const auto& writer = listeners_.front().polled;
    return Accept(writer && writer->tag() == tag ? Route::kWriter : Route::kReader, now);
  }
  Client& client = clients_.at(id);
  const bool is_front = tag == client.front->tag();
  if (!client.is_forwarded) {
    return is_front ? HandleHangUp(id, client, events) : FinishConnect(id, client, now);
  }
  if (client.is_handed_over) {
    if (!is_front) Close(id);
    return;
  }
  if (options_.may_pass && !options_.may_pass()) return Close(id);
  if (is_front || tag == client.back->tag()) Pump(id, client, is_front, events);
  client.cancel_copies.remove_if([&](PolledSocket& copy) {
    if (copy.tag() != tag) return false;
    const std::string& request = client.cancel.request();
    return events != kWritable ||
           send(copy.socket().fd(), request.data(), request.size(), MSG_NOSIGNAL) < 0 ||
           !copy.Watch(kReadable);
  });
  Settle(id, client, now);
}

// A subscriber that paused would make its publisher retain all WAL. That may be restarting just now.
bool ConnectionSet::WriterFollowsAnother() {
  constexpr int kIdlePeriodsToWait = 5;
  const auto writer = backends_.find(kWriterIndex);
  const bool follows = writer != backends_.end() && writer->second.backend.pids.size() > 1 &&
                       std::ranges::count(ReadTcpSockets(writer->second.backend.pids[1]),
                                          ServerSocket::Kind::kOutbound, &ServerSocket::kind) > 0;
  pauses_to_skip_ = follows ? kIdlePeriodsToWait : std::max(pauses_to_skip_ - 1, 0);
  return pauses_to_skip_ > 0;
}

Instant ConnectionSet::Advance(Instant now) {
  now_ = now;
  CollectChecks();
  Instant next = Instant::Never();
  for (auto at = lingering_.begin(); at != lingering_.end();) {
    const auto [id, deadline] = *at++;
    if (now < deadline) {
      next = std::min(next, deadline);
    } else {
      Close(id);
    }
  }
  while (std::exchange(needs_step_, false) || now >= router_.NextDeadline()) {
    const Activity before = router_.activity();
    for (const Router::Effect& effect : router_.Step(now)) Execute(effect, now);
    if (before == Activity::kRunning && router_.activity() == Activity::kPausing &&
        WriterFollowsAnother())
      MutableRouter().NoteRunning();
    if (router_.activity() != before && options_.on_request) options_.on_request();
  }
  poller_.waiting += router_.waiting() - std::exchange(counted_waiting_, router_.waiting());
  return std::min(next, router_.NextDeadline());
}

}  // namespace hexad::endpoint
