#include "compute/dynamodb/api/item_operations.h"

#include <string>
#include <utility>

#include "compute/dynamodb/api/item_action.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

absl::StatusOr<Plan> PlanWrite(ItemAction::Kind kind, const Request& request) {
  ASSIGN_OR_RETURN(ItemAction parsed, ItemAction::Parse(kind, request.json));
  const std::string returns(request["ReturnValues"].text("NONE"));
  if (kind != ItemAction::Kind::kUpdate && returns != "NONE" && returns != "ALL_OLD") {
    return Invalid("ReturnValues ", returns, " is only for UpdateItem; use ALL_OLD or NONE");
  }
  const Usage unused(request.json, Usage::Scope::kSingle);
  return
      [action = std::move(parsed), returns, unused](Store& store) -> absl::StatusOr<std::string> {
        ASSIGN_OR_RETURN(const BoundAction bound, BoundAction::Bind(store, action));
        RETURN_IF_ERROR(bound.Admit(store));
        Usage usage = unused;
        ASSIGN_OR_RETURN(const Item returned, bound.WriteReturning(store, usage, returns));
        JsonWriter out;
        if (Exists(returned)) WriteItem(out, "Attributes", returned);
        return usage.Finish(out);
      };
}

}  // namespace

absl::StatusOr<Plan> PlanGetItem(const Request& request) {
  ASSIGN_OR_RETURN(ItemAction parsed, ItemAction::Parse(ItemAction::Kind::kGet, request.json));
  const bool is_consistent = request["ConsistentRead"].boolean();
  request.needs.writer = is_consistent;
  const Usage unused(request.json, Usage::Scope::kSingle);
  return [action = std::move(parsed), is_consistent,
          unused](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const BoundAction bound, BoundAction::Bind(store, action));
    RETURN_IF_ERROR(bound.Admit(store));
    Usage usage = unused;
    ASSIGN_OR_RETURN(Item item, bound.Read(store, usage, is_consistent));
    JsonWriter out;
    if (Exists(item)) WriteItem(out, "Item", action.clauses.Projected(std::move(item)));
    return usage.Finish(out);
  };
}

absl::StatusOr<Plan> PlanPutItem(const Request& request) {
  return PlanWrite(ItemAction::Kind::kPut, request);
}

absl::StatusOr<Plan> PlanUpdateItem(const Request& request) {
  return PlanWrite(ItemAction::Kind::kUpdate, request);
}

absl::StatusOr<Plan> PlanDeleteItem(const Request& request) {
  return PlanWrite(ItemAction::Kind::kDelete, request);
}

}  // namespace hexad::dynamodb
