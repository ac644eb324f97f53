// Transactions. Each is one snapshot or one commit, so none ever conflicts with another.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/item_action.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

struct Transaction {
  Usage usage;
  std::vector<ItemAction> actions = {};
  std::string token = {};
  std::string hash = {};  // of the actions

  // Without its actions, which that member lists.
  static Transaction Of(const Request& request, std::string_view member);
};

absl::StatusOr<std::string> RunTransactGet(const Transaction& transaction, Store& store);
absl::StatusOr<std::string> RunTransactWrite(const Transaction& transaction, Store& store);

absl::StatusOr<Plan> PlanTransactGetItems(const Request& request);
absl::StatusOr<Plan> PlanTransactWriteItems(const Request& request);

}  // namespace hexad::dynamodb
