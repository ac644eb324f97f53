#include "tests/sim/replication/connection.h"

#include <utility>

#include "quorum/base/check.h"

namespace hexad::sim {

void Connection::Dial() {
  INVARIANT(endpoint_ == nullptr && !free_endpoints().empty());
  endpoint_ = std::make_shared<const Endpoint>(free_endpoints().front());
  free_endpoints().pop_front();
  fabric().Dial(*endpoint_, actor().process(), *this);
}

void Connection::Hangup() {
  if (endpoint_ == nullptr) return;
  fabric().Hangup(*endpoint_);
  free_endpoints().push_back(*endpoint_);
  endpoint_.reset();
}

void Connection::Send(const quorum::Send& send) {
  if (endpoint_ == nullptr || !actor().Step()) return;
  fabric().Send(*endpoint_, fabric().IndexOf(send.node), send.request);
}

void Connection::Read(const NodeId& node, const quorum::ReadPage& read, Fabric::PageDone done) {
  if (endpoint_ == nullptr) return;
  fabric().Read(
      *endpoint_, fabric().IndexOf(node), read,
      [open = std::weak_ptr(endpoint_), done = std::move(done)](std::optional<PageOutcome> page) {
        if (!open.expired()) done(std::move(page));
      });
}

void Connection::At(Instant when, Task task) {
  actor().process().AtLocal(when, [open = std::weak_ptr(endpoint_), task = std::move(task)] {
    if (!open.expired()) task();
  });
}

void Connection::TickAt(Instant deadline) {
  if (deadline >= tick_at_) return;
  tick_at_ = deadline;
  At(deadline, [this, deadline] {
    if (tick_at_ != deadline) return;  // an earlier one was armed meanwhile
    tick_at_ = Instant::Never();
    Take(follow::FollowerTick{});
  });
}

void Connection::OnUp(NodeIndex node, Incarnation incarnation) {
  Take(quorum::NodeUp{fabric().node(node).options().node, incarnation});
}

void Connection::OnDown(NodeIndex node) {
  Take(quorum::NodeDown{fabric().node(node).options().node});
}

void Connection::OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) {
  Take(quorum::NodeAnswered{fabric().node(node).options().node, std::move(answer)});
}

}  // namespace hexad::sim
