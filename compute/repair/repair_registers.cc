#include "compute/repair/repair_registers.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "proto/node.pb.h"

namespace hexad::compute {
namespace {

void SpreadToWire(const SpreadOrder& order, v1::NodeOrders::Spread& wire) {
  for (const NodeId& node : order.nodes) wire.add_nodes(node.value());
  wire.set_cancelled(order.cancelled);
  if (!order.move.has_value()) return;
  v1::NodeOrders::Spread::Move& move = *wire.mutable_move();
  move.set_pg(order.move->pg.value());
  move.set_membership_epoch(order.move->epoch.value());
  move.set_from(order.move->from.value());
  move.set_to(order.move->to.value());
}

SpreadOrder SpreadFromWire(const v1::NodeOrders::Spread& wire) {
  SpreadOrder order;
  for (const std::string& node : wire.nodes()) order.nodes.emplace(node);
  order.cancelled = wire.cancelled();
  if (!wire.has_move()) return order;
  const v1::NodeOrders::Spread::Move& move = wire.move();
  order.move = SegmentMove{PgId(move.pg()), MembershipEpoch(move.membership_epoch()),
                           NodeId(move.from()), NodeId(move.to())};
  return order;
}

}  // namespace

std::string MembersKey(PgId pg) {
  return absl::StrCat(kMembersPrefix, absl::Hex(pg.value(), absl::kZeroPad16));
}

absl::StatusOr<uint32_t> TakeHealingNumber(RegisterClient& registers, Duration timeout) {
  uint32_t number = 0;
  const auto next = [&number](const std::string& last) -> absl::StatusOr<std::string> {
    number = 0;
    if ((!last.empty() && !absl::SimpleAtoi(last, &number)) || number >= quorum::kMaxHealing) {
      return absl::DataLossError("the register \"healing\" holds no number that can be raised");
    }
    return absl::StrCat(++number);
  };
  const auto taken = registers.Change(kHealingKey, timeout, next);
  if (!taken.ok()) return taken.status();
  return number;
}

std::string EncodeOrders(const StoredOrders& orders) {
  v1::NodeOrders wire;
  for (const auto& [node, order] : orders.nodes) {
    v1::NodeOrders::Order& out = *wire.add_orders();
    out.set_node(node.value());
    out.set_held_until_ms(order.held_until.value() / 1000);
    out.set_drained(order.drained);
    out.set_replaced(order.replaced.value());
    out.set_by(order.by.value());
  }
  if (orders.spread.has_value()) SpreadToWire(*orders.spread, *wire.mutable_spread());
  return wire.SerializeAsString();
}

absl::StatusOr<StoredOrders> DecodeOrders(const std::string& value) {
  constexpr int64_t kLatestMs = int64_t{1} << 43;  // as nanoseconds, it fits a Duration
  const auto damaged = [] { return absl::DataLossError("the register \"orders\" is damaged"); };
  v1::NodeOrders wire;
  if (!wire.ParseFromString(value)) return damaged();
  NodeOrders orders;
  for (const v1::NodeOrders::Order& order : wire.orders()) {
    if (order.held_until_ms() < 0 || order.held_until_ms() > kLatestMs) return damaged();
    orders[NodeId(order.node())] = {CommitTime(order.held_until_ms() * 1000), order.drained(),
                                    Incarnation(order.replaced()), NodeId(order.by())};
  }
  if (!wire.has_spread()) return StoredOrders{std::move(orders)};
  return StoredOrders{std::move(orders), SpreadFromWire(wire.spread())};
}

absl::StatusOr<StoredOrders> ReadStoredOrders(RegisterClient& registers, Duration timeout) {
  const auto value = registers.Peek(kOrdersKey, timeout);
  if (!value.ok()) return value.status();
  return DecodeOrders(*value);
}

absl::StatusOr<NodeOrders> ReadOrders(RegisterClient& registers, Duration timeout) {
  auto orders = ReadStoredOrders(registers, timeout);
  if (!orders.ok()) return orders.status();
  return std::move(orders->nodes);
}

}  // namespace hexad::compute
