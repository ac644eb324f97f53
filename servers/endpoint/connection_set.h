// The sockets of one Endpoint: feeds its Router, and executes the effects. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <future>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "servers/core/load_meter.h"
#include "servers/core/router.h"
#include "servers/endpoint/cancel_request.h"
#include "servers/endpoint/forwarder.h"
#include "servers/endpoint/sockets.h"
#include "servers/endpoint/stream.h"

namespace hexad::endpoint {

class ConnectionSet;

// What the endpoints of a forwarder share.
struct SharedPoller {
  struct Owner {
    ConnectionSet* connections;
    ClientId client;  // 0: a listener
  };

  void Interrupt() const;  // ends epoll_wait; thread-safe

  Socket epoll;
  Socket interrupt;
  Socket spare;  // closed for a moment, to refuse a client when no descriptor is left
  size_t max_waiting = 0;
  size_t waiting = 0;
  uint64_t last_tag = 0;  // tags are never reused, so a stale event finds no owner
  std::unordered_map<uint64_t, Owner> owners = {};
  std::vector<char> scratch = std::vector<char>(kChunkBytes);
};

// A socket that is registered in a SharedPoller.
class PolledSocket {
 public:
  PolledSocket(SharedPoller& poller, Socket socket, SharedPoller::Owner owner);
  ~PolledSocket() { poller_.owners.erase(tag_); }
  PolledSocket(const PolledSocket&) = delete;
  PolledSocket& operator=(const PolledSocket&) = delete;

  const Socket& socket() const { return socket_; }
  uint64_t tag() const { return tag_; }
  bool Watch(uint32_t events) { return socket_.Watch(poller_.epoll.fd(), events, tag_); }

 private:
  SharedPoller& poller_;
  Socket socket_;
  const uint64_t tag_;
};

struct ResolvedBackend {
  Backend backend;
  std::vector<process::SocketAddress> addresses;
  std::vector<process::SocketAddress> sources;
  size_t current = 0;  // moves to the next address when a connect fails
};

class ConnectionSet {
 public:
  ConnectionSet(SharedPoller& poller, EndpointOptions options);
  ~ConnectionSet();

  EndpointState State(Instant now) const;
  Router& MutableRouter();
  // Nothing unless the route listens on this address.
  std::optional<int> PortAt(Route route, const std::string& address) const;
  bool Listen(Route route, const std::string& address, Socket socket);
  void StopListening(Route route);
  bool IsOffered(const Backend& backend) const;
  void Offer(ResolvedBackend backend);
  void Withdraw(int index);
  void WithdrawAll();

  void HandleEvent(uint64_t tag, ClientId id, uint32_t events, Instant now);
  // Does what is due, and returns when to call it again at the latest.
  Instant Advance(Instant now);
  // Destroying the result waits for the guards.
  std::vector<std::future<void>> TakeGuards();

 private:
  struct Listener {
    std::string address;
    std::optional<PolledSocket> polled;
  };
  struct Client {
    Route route = Route::kWriter;
    int index = kWriterIndex;  // of its backend
    size_t address = 0;
    std::optional<PolledSocket> front;
    std::optional<PolledSocket> back;
    bool is_forwarded = false;
    bool is_handed_over = false;  // `back` is then the link
    bool has_query = false;       // it has sent bytes since its backend last did
    Stream up;
    Stream down;
    CancelRequestReader cancel;
    std::list<PolledSocket> cancel_copies;  // the client sees the end when these have ended too
  };
  struct Check {
    ClientId client;
    uint64_t back_tag;
    std::future<bool> passed;
    std::future<void> thread;
  };

  void Accept(Route route, Instant now);
  void Execute(const Router::Effect& effect, Instant now);
  void Connect(ClientId id, Client& client, Instant now);
  void FinishConnect(ClientId id, Client& client, Instant now);
  void Forward(ClientId id, Client& client, Instant now);
  void DropBackendSocket(Client& client);
  void BeginCheck(ClientId id, const Client& client);
  void CollectChecks();
  void HandleHangUp(ClientId id, Client& client, uint32_t events);
  void Pump(ClientId id, Client& client, bool is_front, uint32_t events);
  void SetHasQuery(Client& client, bool has_query);
  void CopyCancelRequest(ClientId id, Client& client, std::string_view chunk);
  void Settle(ClientId id, Client& client, Instant now);
  void Close(ClientId id);
  bool WriterFollowsAnother();

  SharedPoller& poller_;
  const EndpointOptions options_;
  Router router_;
  bool needs_step_ = false;
  int pauses_to_skip_ = 0;      // since the writer last followed another server
  size_t counted_waiting_ = 0;  // our part of SharedPoller::waiting
  std::array<Listener, 2> listeners_;
  std::map<int, ResolvedBackend> backends_;
  std::map<int, LoadMeter> meters_;  // by index
  Instant now_;                      // of the last event or Advance
  ClientId last_client_ = 0;
  std::unordered_map<ClientId, Client> clients_;
  std::map<ClientId, Instant> lingering_;  // their backend has closed; with the time to give up
  std::list<Check> checks_;
};

}  // namespace hexad::endpoint
