#include "compute/repair/give_orders.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "compute/io/gather.h"

namespace hexad::compute {

std::vector<absl::Status> GiveOrders(NodeCalls& calls, const AddressedOrders& orders,
                                     Duration timeout) {
  if (orders.empty()) return {};
  const auto gather = std::make_shared<Gather<bool>>(orders.size(), calls.port().NewEvent(),
                                                     [](const auto&) { return false; });
  for (size_t i = 0; i < orders.size(); ++i) {
    calls.Order(orders[i].first, orders[i].second, timeout, [gather, i](const absl::Status& done) {
      gather->Add(i, done.ok() ? absl::StatusOr<bool>(true) : done);
    });
  }
  std::vector<absl::Status> statuses;
  for (const auto& answer : gather->WaitUntil(calls.port().Now() + timeout)) {
    const absl::Status status =
        answer.has_value() ? answer->status() : absl::UnavailableError("no answer in time");
    const NodeId& node = orders[statuses.size()].first;
    statuses.emplace_back(status.code(), absl::StrCat(node.value(), ": ", status.message()));
  }
  return statuses;
}

}  // namespace hexad::compute
