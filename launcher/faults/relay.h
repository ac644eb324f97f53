// The network of a test cluster: every connection between two of its processes goes through this
// relay, which can hold back what travels in one direction or let it arrive later.
//
//   n1 --connects to 127.7.0.1:7003--> relay --connects to 127.0.0.1:7003--> n3
//
// A cut direction loses nothing: bytes stay where they are, as TCP keeps them through a partition,
// and travel on once it is healed. No reset and no end of stream crosses a cut, and a connection
// that begins while either direction is cut is not made before the heal, as a handshake needs both.
// (Over a real network a one-way cut also loses the acknowledgements of the other direction, which
// TCP then stalls; here the other direction goes on, which is the harder case.)
//
// One thread, one epoll set. It copies bytes and understands none of them. Benches run through it
// on the cores that they measure, so an idle connection costs no system call.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/faults/link_rules.h"
#include "launcher/faults/pipe.h"
#include "process/unique_fd.h"

namespace hexad::faults {

class Relay {
 public:
  // Listens for every link. UNAVAILABLE names an address that is in use.
  static absl::StatusOr<std::unique_ptr<Relay>> Listen(const std::vector<Link>& links);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // Listens for those of `links` that are new. A known address leads where `links` says from now on.
  absl::Status Add(const std::vector<Link>& links);
  void Apply(LinkRules rules);
  const LinkRules& rules() const { return rules_; }
  size_t connections() const { return connections_.size(); }

  // Moves what can be moved, or waits until something can or `wake_fd` is readable. True if
  // `wake_fd` is readable.
  bool Step(int wake_fd);

 private:
  // The epoll set points at these, so they never move.
  struct Socket {
    process::UniqueFd fd = {};
    uint32_t watched = 0;  // epoll events; 0: it is not in the set
    bool ready = false;    // an event came in this step
  };
  struct Listener {
    Link link;
    Socket socket;
  };
  // `near` is the end of who connected, `far` the end of who was connected to (closed: not yet).
  struct Connection {
    const Link* link;
    Socket near = {};
    Socket far = {};
    Wire* out_wire = nullptr;  // in wires_
    Wire* back_wire = nullptr;
    bool connecting = false;
    bool broken = false;
    Pipe out = {};   // near -> far
    Pipe back = {};  // far -> near
  };

  explicit Relay(int epoll_fd) : epoll_fd_(epoll_fd) {}
  static bool Held(const Connection& c) {
    return c.out_wire->rule().cut || c.back_wire->rule().cut;
  }
  void CopyRules(Connection& connection);
  // False if the kernel refuses.
  bool Watch(Socket& socket, uint32_t events) const;
  void MarkReadySockets() const;
  void Accept(const Listener& listener);
  static bool Dial(Connection& connection);
  // What each of its two sockets waits for, as epoll events; 0: leave it alone.
  static std::pair<uint32_t, uint32_t> Interests(const Connection& connection, uint64_t now_us);
  uint64_t NextDue(uint64_t now_us) const;
  // False once it is over.
  static bool Move(Connection& connection, uint64_t now_us);
  static bool Finish(Connection& connection);

  process::UniqueFd epoll_fd_;
  LinkRules rules_;
  std::map<Direction, Wire> wires_;
  std::deque<Listener> listeners_;  // connections point at their links
  std::list<Connection> connections_;
};

}  // namespace hexad::faults
