#include "compute/io/grpc_node_calls.h"

#include <stop_token>
#include <utility>

#include "compute/io/clocks.h"
#include "proto/copy_codec.h"
#include "proto/fill_codec.h"
#include "proto/node_codec.h"
#include "proto/repair_codec.h"

namespace hexad::compute {
namespace {

class StoppableEvent final : public Event {
 public:
  StoppableEvent(std::shared_ptr<Event> event, std::stop_token stop)
      : event_(std::move(event)), stop_(std::move(stop)) {}
  void Set() override { event_->Set(); }
  bool WaitUntil(Instant deadline) override {
    const std::stop_callback wake(stop_, [this] { event_->Set(); });
    return event_->WaitUntil(deadline) && !stop_.stop_requested();
  }

 private:
  const std::shared_ptr<Event> event_;
  const std::stop_token stop_;
};

absl::StatusOr<quorum::DiskReport> Plain(const v1::NodeDescription& wire) {
  return proto::FromWire(wire);
}

absl::StatusOr<quorum::CopiesPage> Plain(const v1::ReadCopiesAnswer& wire) {
  auto copies = proto::FromWire(wire.copies());
  if (!copies.ok()) return copies.status();
  return quorum::CopiesPage{*std::move(copies), wire.more()};
}

absl::StatusOr<RegisterVote> Plain(const v1::RegisterAnswer& wire) {
  auto state = proto::FromWire(wire.state());
  if (!state.ok()) return state.status();
  auto voters = proto::FromWire(wire.voters());
  if (!voters.ok()) return voters.status();
  return RegisterVote{wire.granted(), *std::move(state), Incarnation(wire.incarnation()),
                      *std::move(voters), NodeId(wire.seat())};
}

absl::StatusOr<RegisterPage> Plain(const v1::ReadRegistersAnswer& wire) {
  auto voters = proto::FromWire(wire.voters());
  if (!voters.ok()) return voters.status();
  RegisterPage page{
      {}, wire.more(), Incarnation(wire.incarnation()), *std::move(voters), NodeId(wire.seat())};
  page.floors = proto::FromWire(wire.floors());
  for (const auto& entry : wire.entries()) {
    auto state = proto::FromWire(entry.state());
    if (!state.ok()) return state.status();
    page.entries[entry.key()] = *std::move(state);
  }
  return page;
}

// A channel's callback that hands the plain answer on.
template <class Answer>
auto Plainly(NodeCalls::Done<Answer> done) {
  return [done = std::move(done)](const auto& wire) {
    done(wire.ok() ? Plain(*wire) : absl::StatusOr<Answer>(wire.status()));
  };
}

v1::FormRequest AsRequest(const JoinCluster& order) {
  v1::FormRequest wire;
  wire.set_cluster(order.cluster.value());
  wire.set_joins(true);
  for (const quorum::RosterNode& founder : order.founders)
    proto::ToWire(founder, wire.add_roster());
  return wire;
}

template <class Wire, class Order>
Wire AsRequest(const Order& order) {
  Wire wire;
  proto::ToWire(order, &wire);
  return wire;
}

}  // namespace

class GrpcNodeCalls::StoppablePort final : public BlockingPort {
 public:
  explicit StoppablePort(std::shared_ptr<BlockingPort> port) : port_(std::move(port)) {}
  Instant Now() const override { return port_->Now(); }
  std::shared_ptr<Event> NewEvent() override {
    return std::make_shared<StoppableEvent>(port_->NewEvent(), stop_.get_token());
  }
  std::stop_source& stop() { return stop_; }

 private:
  const std::shared_ptr<BlockingPort> port_;
  std::stop_source stop_;
};

GrpcNodeCalls::GrpcNodeCalls(std::shared_ptr<const ClusterNodes> nodes)
    : nodes_(std::move(nodes)), port_(std::make_shared<StoppablePort>(nodes_->port)) {}

void GrpcNodeCalls::Stop() { port_->stop().request_stop(); }
bool GrpcNodeCalls::stopped() const { return port_->stop().stop_requested(); }
BlockingPort& GrpcNodeCalls::port() { return *port_; }
CommitTime GrpcNodeCalls::WallClock() { return WallClockNow(); }
uint64_t GrpcNodeCalls::Random() { return RandomNumber(); }

std::map<NodeId, AzId> GrpcNodeCalls::Nodes() {
  std::map<NodeId, AzId> nodes;
  for (const auto& [id, channel] : nodes_->directory->Refresh()) nodes[id] = channel->az();
  return nodes;
}

void GrpcNodeCalls::Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) {
  const auto channel = nodes_->ChannelOf(node);
  if (!channel.ok()) return done(channel.status());
  v1::DescribeRequest wire;
  wire.set_with_pgs(true);
  wire.set_copies_suffice(true);
  (*channel)->Describe(wire, timeout, Plainly(std::move(done)));
}

void GrpcNodeCalls::ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration timeout,
                               Done<quorum::CopiesPage> done) {
  const auto channel = nodes_->ChannelOf(node);
  if (!channel.ok()) return done(channel.status());
  v1::ReadCopiesRequest wire;
  wire.set_pg(ask.pg.value());
  wire.set_after(ask.after.value());
  (*channel)->ReadCopies(wire, timeout, Plainly(std::move(done)));
}

void GrpcNodeCalls::Vote(const NodeId& node, const BallotAsk& ask, Duration timeout,
                         Done<RegisterVote> done) {
  const auto channel = nodes_->ChannelOf(node);
  if (!channel.ok()) return done(channel.status());
  const auto address = [&](auto wire) {
    wire.set_cluster(nodes_->id.value());
    wire.set_key(ask.key);
    proto::ToWire(ask.ballot, wire.mutable_ballot());
    return wire;
  };
  if (!ask.value.has_value()) {
    return (*channel)->Prepare(address(v1::PrepareRegisterRequest()), timeout,
                               Plainly(std::move(done)));
  }
  v1::AcceptRegisterRequest wire = address(v1::AcceptRegisterRequest());
  wire.set_value(*ask.value);
  (*channel)->Accept(wire, timeout, Plainly(std::move(done)));
}

void GrpcNodeCalls::ReadRegisters(const NodeId& node, const RegistersAsk& ask, Duration timeout,
                                  Done<RegisterPage> done) {
  const auto channel = nodes_->ChannelOf(node);
  if (!channel.ok()) return done(channel.status());
  v1::ReadRegistersRequest wire;
  wire.set_cluster(nodes_->id.value());
  wire.set_prefix(ask.prefix);
  wire.set_after(ask.after);
  wire.set_most(ask.most);
  wire.set_salvage(ask.salvage);
  (*channel)->ReadRegisters(wire, timeout, Plainly(std::move(done)));
}

void GrpcNodeCalls::Fill(const NodeId& node, const quorum::FillAsk& ask, Duration timeout,
                         Done<quorum::FillAnswer> done) {
  const auto channel = nodes_->ChannelOf(node);
  if (!channel.ok()) return done(channel.status());
  const auto decode = [done = std::move(done)](absl::StatusOr<v1::FillPart> wire) {
    if (!wire.ok()) return done(wire.status());
    done(proto::FromWire(*std::move(wire)));
  };
  (*channel)->Fill(AsRequest<v1::FillAsk>(ask), timeout, decode);
}

void GrpcNodeCalls::Order(const NodeId& node, const DiskOrder& order, Duration timeout,
                          std::function<void(absl::Status)> done) {
  const auto found = nodes_->ChannelOf(node);
  if (!found.ok()) return done(found.status());
  NodeChannel& channel = **found;
  const auto taken = [done = std::move(done)](const auto& answer) { done(answer.status()); };
  if (const auto* join = std::get_if<JoinCluster>(&order)) {
    channel.Form(AsRequest(*join), timeout, taken);
  } else if (const auto* install = std::get_if<quorum::InstallMembership>(&order)) {
    channel.Install(AsRequest<v1::InstallMembershipRequest>(*install), timeout, taken);
  } else if (const auto* rebuild = std::get_if<quorum::RebuildCopies>(&order)) {
    channel.RebuildCopies(AsRequest<v1::RebuildCopiesRequest>(*rebuild), timeout, taken);
  } else if (const auto* drop = std::get_if<quorum::DropCopies>(&order)) {
    channel.DropSegments(AsRequest<v1::DropSegmentsRequest>(*drop), timeout, taken);
  } else if (const auto* discard = std::get_if<quorum::DiscardDisk>(&order)) {
    channel.Discard(AsRequest<v1::DiscardDiskRequest>(*discard), timeout, taken);
  } else if (const auto* expire = std::get_if<quorum::ExpireHistory>(&order)) {
    channel.Expire(AsRequest<v1::ExpireHistoryRequest>(*expire), timeout, taken);
  } else if (const auto* floor = std::get_if<quorum::RaiseFloor>(&order)) {
    channel.RaiseFloor(AsRequest<v1::RaiseFloorRequest>(*floor), timeout, taken);
  } else {
    channel.Reform(AsRequest<v1::ReformRequest>(std::get<quorum::Reform>(order)), timeout, taken);
  }
}

}  // namespace hexad::compute
