#include "tests/sim/sim_node_calls.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "compute/repair/repair_registers.h"
#include "proto/release.h"

namespace hexad::sim {
namespace {

// Few, so that a listing has several pages.
constexpr size_t kRegistersPerPage = 4;

storage_node::NodeInput InputOf(storage_node::CallId call, const compute::JoinCluster& join) {
  return storage_node::FormAsked{call, join.cluster, join.founders, /*joins=*/true};
}

storage_node::NodeInput InputOf(storage_node::CallId call, const quorum::DropCopies& drop) {
  return storage_node::DropSegmentsAsked{call, drop.cluster, drop.timeline, drop.pgs};
}

template <class Order>
storage_node::NodeInput InputOf(storage_node::CallId call, const Order& order) {
  return storage_node::OrderAsked<Order>{call, order};
}

}  // namespace

void SimNodeCalls::TripAfter(uint64_t messages, bool mute, Task trip) {
  until_trip_ = messages;
  mute_at_trip_ = mute;
  trip_ = std::move(trip);
}

void SimNodeCalls::CountMessage() {
  if (trip_ == nullptr || until_trip_-- > 0) return;
  mute_ = mute_at_trip_;
  process_.After(Duration(), std::exchange(trip_, nullptr));
}

std::map<NodeId, AzId> SimNodeCalls::Nodes() {
  std::map<NodeId, AzId> nodes;
  for (NodeIndex i = 0; i < machine_.fabric->nodes(); ++i) {
    const storage_node::NodeOptions& node = machine_.fabric->node(i).options();
    nodes.emplace(node.node, node.az);
  }
  return nodes;
}

// The messages may outlive this object, and refer to the process and the fabric alone.
template <class Answer>
void SimNodeCalls::Call(const NodeId& node, Duration timeout,
                        std::function<void(SimNode&, Done<Answer>)> serve, Done<Answer> done) {
  if (stopped() || mute_) {
    if (stopped()) done(absl::CancelledError("the process has ended"));
    return;
  }
  const auto waiting = std::make_shared<Done<Answer>>(std::move(done));
  const auto end = [waiting](absl::StatusOr<Answer> answer) {
    if (*waiting != nullptr) std::exchange(*waiting, nullptr)(std::move(answer));
  };
  process_.After(timeout, [end] { end(absl::DeadlineExceededError("no answer")); });
  Network& network = machine_.fabric->network();
  SimNode& to = machine_.fabric->node(machine_.fabric->IndexOf(node));
  const Done<Answer> back = [&network, &to, &process = process_, life = process_.life(),
                             self = machine_.self, end](absl::StatusOr<Answer> answer) {
    network.Send(to.index(), self, [&process, life, end, answer = std::move(answer)] {
      if (process.life() == life) process.After(Duration(), [end, answer] { end(answer); });
    });
  };
  network.Send(machine_.self, to.index(), [&to, serve = std::move(serve), back] {
    if (to.core() == nullptr) return back(absl::UnavailableError("connection refused"));
    to.process().After(Duration(), [&to, serve, back] { serve(to, back); });
  });
}

void SimNodeCalls::Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) {
  const auto serve = [](SimNode& at, const Done<quorum::DiskReport>& back) {
    const absl::Status serving = at.core()->stamps().CheckServing();
    if (absl::IsUnavailable(serving)) return back(serving);
    quorum::DiskReport report = at.core()->Report(at.process().now(), /*with_segments=*/true);
    report.level = proto::kRegisterCompactionLevel;
    back(std::move(report));
  };
  Call<quorum::DiskReport>(node, timeout, serve, std::move(done));
}

void SimNodeCalls::ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration timeout,
                              Done<quorum::CopiesPage> done) {
  const auto serve = [ask](SimNode& at, const Done<quorum::CopiesPage>& back) {
    back(at.core()->Copies(ask, at.process().now()));
  };
  Call<quorum::CopiesPage>(node, timeout, serve, std::move(done));
}

void SimNodeCalls::Vote(const NodeId& node, const compute::BallotAsk& ask, Duration timeout,
                        Done<compute::RegisterVote> done) {
  const auto serve = [ask, cluster = machine_.cluster](SimNode& at,
                                                       const Done<compute::RegisterVote>& back) {
    const storage_node::CallId call = at.Expect([&at, back](const SimNode::CallEnd& end) {
      if (!end.status.ok()) return back(end.status);
      back(compute::RegisterVote{end.granted, end.state, at.options().incarnation,
                                 at.core()->voters(), at.core()->seat()});
    });
    at.Give(storage_node::RegisterAsked{call, cluster, ask.key, ask.ballot, ask.value});
  };
  CountMessage();
  if (ask.key == compute::kOrdersKey && ask.value.has_value() && !stopped()) {
    const auto order = compute::DecodeOrders(*ask.value).value().spread;
    const std::map<NodeId, AzId> nodes = Nodes();
    if (order.has_value()) machine_.tell(SpreadProposed{&*order, &nodes});
  }
  Call<compute::RegisterVote>(node, timeout, serve, std::move(done));
}

void SimNodeCalls::ReadRegisters(const NodeId& node, const compute::RegistersAsk& ask,
                                 Duration timeout, Done<compute::RegisterPage> done) {
  const auto serve = [ask, cluster = machine_.cluster](SimNode& at,
                                                       const Done<compute::RegisterPage>& back) {
    const storage_node::NodeCore& core = *at.core();
    if (absl::Status votes = core.CheckVoter(cluster, ask.salvage); !votes.ok()) return back(votes);
    const size_t most =
        ask.most == 0 ? kRegistersPerPage : std::min<size_t>(ask.most, kRegistersPerPage);
    auto entries = core.Registers(ask.prefix, ask.after, most + 1);
    const bool more = entries.size() > most;
    if (more) entries.pop_back();
    back(compute::RegisterPage{{entries.begin(), entries.end()},
                               more,
                               at.options().incarnation,
                               core.voters(),
                               core.seat(),
                               core.floors()});
  };
  Call<compute::RegisterPage>(node, timeout, serve, std::move(done));
}

void SimNodeCalls::Fill(const NodeId& node, const quorum::FillAsk& ask, Duration timeout,
                        Done<quorum::FillAnswer> done) {
  const auto serve = [ask, fabric = machine_.fabric](SimNode& at,
                                                     const Done<quorum::FillAnswer>& back) {
    fabric->GiveFill(at.index(), ask, back);
  };
  Call<quorum::FillAnswer>(node, timeout, serve, std::move(done));
}

void SimNodeCalls::Order(const NodeId& node, const compute::DiskOrder& order, Duration timeout,
                         std::function<void(absl::Status)> done) {
  const auto serve = [order](SimNode& at, const Done<std::monostate>& back) {
    const storage_node::CallId call = at.Expect([back](const SimNode::CallEnd& end) {
      end.status.ok() ? back(std::monostate()) : back(end.status);
    });
    at.Give(std::visit([call](const auto& each) { return InputOf(call, each); }, order));
  };
  CountMessage();
  const auto* install = std::get_if<quorum::InstallMembership>(&order);
  if (install != nullptr && !stopped()) machine_.tell(MembershipTold{&install->membership});
  Call<std::monostate>(
      node, timeout, serve,
      [done = std::move(done)](const absl::StatusOr<std::monostate>& end) { done(end.status()); });
}

}  // namespace hexad::sim
