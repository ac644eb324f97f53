#include "compute/repair/repair_registers.h"

#include "absl/strings/str_cat.h"
#include "proto/node.pb.h"

namespace hexad::compute {

std::string MembersKey(PgId pg) {
  return absl::StrCat(kMembersPrefix, absl::Hex(pg.value(), absl::kZeroPad16));
}

std::string EncodeOrders(const NodeOrders& orders) {
  v1::NodeOrders wire;
  for (const auto& [node, order] : orders) {
    v1::NodeOrders::Order& out = *wire.add_orders();
    out.set_node(node.value());
    out.set_held_until_ms(order.held_until.value() / 1000);
    out.set_drained(order.drained);
    out.set_replaced(order.replaced.value());
    out.set_by(order.by.value());
  }
  return wire.SerializeAsString();
}

absl::StatusOr<NodeOrders> DecodeOrders(const std::string& value) {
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
  return orders;
}

absl::StatusOr<NodeOrders> ReadOrders(RegisterClient& registers, Duration timeout) {
  const auto value = registers.Read(kOrdersKey, timeout);
  if (!value.ok()) return value.status();
  return DecodeOrders(*value);
}

}  // namespace hexad::compute
