#include "compute/dynamodb/api/transaction_operations.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "compute/dynamodb/api/item_action.h"
#include "compute/dynamodb/tables/tokens.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

absl::Status CheckTransactionSize(size_t bytes) {
  if (bytes <= size_t{4} << 20) return absl::OkStatus();
  return Invalid("The size of a transaction's items is at most 4 MB; split it");
}

absl::Status CheckResponseSize(const JsonWriter& out) {
  return out.IsFull() ? Invalid("A transaction's response has at most 32 MB; split it")
                      : absl::OkStatus();
}

// The outcome of each action, in order.
class Reasons {
 public:
  Reasons() { fields_.Array("CancellationReasons"); }

  // Returns an error that concerns the whole request.
  absl::Status Add(const absl::Status& outcome) {
    const std::string_view failure = ReasonCodeOf(outcome);
    if (!outcome.ok() && (failure.empty() || ErrorType(outcome) == kNotFoundError)) return outcome;
    fields_.Object().Text("Code", codes_.emplace_back(outcome.ok() ? "None" : failure));
    if (!outcome.ok())
      fields_.Text("Message", std::string(outcome.message())).Merge(ErrorFields(outcome));
    fields_.End();
    has_failed_ = has_failed_ || !outcome.ok();
    return CheckResponseSize(fields_);
  }

  absl::Status Check() {
    if (!has_failed_) return absl::OkStatus();
    return ApiError("TransactionCanceledException",
                    Concat(phrase::kCancelled, "[", absl::StrJoin(codes_, ", "), "]"),
                    fields_.Finish());
  }

 private:
  JsonWriter fields_;
  std::vector<std::string> codes_;
  bool has_failed_ = false;
};

bool HasEmptyKey(Store& store, const ItemAction& action) {
  const auto table = store.FindTable(action.table);
  return table.ok() && std::ranges::any_of((*table)->key, [&action](const KeyAttribute& attribute) {
           const Value* value = action.item.Find(attribute.name);
           return value != nullptr && value->type == attribute.type && value->bytes.empty();
         });
}

// A key that does not fit its table cancels the transaction. An empty or repeated one is an invalid request.
absl::StatusOr<std::vector<BoundAction>> BindTransaction(const Transaction& transaction,
                                                         Store& store) {
  auto bound = BoundAction::BindAll(store, transaction.actions);
  if (bound.ok()) {
    for (const BoundAction& one : *bound) RETURN_IF_ERROR(one.Admit(store));
    return bound;
  }
  Reasons reasons;
  for (const ItemAction& action : transaction.actions) {
    absl::Status outcome = BoundAction::Bind(store, action).status();
    if (HasEmptyKey(store, action)) return outcome;
    RETURN_IF_ERROR(reasons.Add(outcome));
  }
  RETURN_IF_ERROR(reasons.Check());
  return bound;
}

absl::StatusOr<ItemAction> ParseTransactWrite(Json json) {
  using Kind = ItemAction::Kind;
  constexpr auto kKinds =
      std::to_array<std::pair<std::string_view, Kind>>({{"Put", Kind::kPut},
                                                        {"Update", Kind::kUpdate},
                                                        {"Delete", Kind::kDelete},
                                                        {"ConditionCheck", Kind::kCheck}});
  const auto is_given = [json](const auto& kind) { return static_cast<bool>(json[kind.first]); };
  if (std::ranges::count_if(kKinds, is_given) != 1)
    return Invalid("Each of TransactItems has one of Put, Update, Delete and ConditionCheck");
  const auto& [name, kind] = *std::ranges::find_if(kKinds, is_given);
  const Json action = json[name];
  const bool has_expression = action["ConditionExpression"] || action["UpdateExpression"];
  return ItemAction::Parse(kind, action, has_expression ? Unused::kRefused : Unused::kIgnored);
}

}  // namespace

Transaction Transaction::Of(const Request& request, std::string_view member) {
  Transaction transaction{Usage(request.json, Usage::Scope::kTransaction)};
  if (const Json token = request["ClientRequestToken"]) {
    std::string form;
    AppendCanonicalForm(request[member], form);
    transaction.token = token.text();
    transaction.hash = KeyHash(form);
  }
  return transaction;
}

absl::StatusOr<std::string> RunTransactGet(const Transaction& transaction, Store& store) {
  ASSIGN_OR_RETURN(const auto bound, BindTransaction(transaction, store));
  Usage usage = transaction.usage;
  JsonWriter out;
  out.Array("Responses");
  size_t bytes = 0;
  for (const BoundAction& one : bound) {
    ASSIGN_OR_RETURN(Item stored, one.Read(store, usage, true));
    RETURN_IF_ERROR(CheckTransactionSize(bytes += ItemSize(stored)));
    out.Object();
    if (const Item item = one.action->clauses.Projected(std::move(stored)); Exists(item))
      WriteItem(out, "Item", item);
    RETURN_IF_ERROR(CheckResponseSize(out.End()));
  }
  return usage.Finish(out.End());
}

// A cancellation undoes the writes before it, and the token.
absl::StatusOr<std::string> RunTransactWrite(const Transaction& transaction, Store& store) {
  ASSIGN_OR_RETURN(const auto bound, BindTransaction(transaction, store));
  ASSIGN_OR_RETURN(const bool is_new, transaction.token.empty()
                                          ? true
                                          : ClaimToken(store, transaction.token, transaction.hash));
  Usage usage = transaction.usage;
  JsonWriter out;
  if (!is_new) {
    for (const BoundAction& one : bound) RETURN_IF_ERROR(one.Read(store, usage, true).status());
    return usage.Finish(out);
  }
  Reasons reasons;
  size_t bytes = 0;
  for (const BoundAction& one : bound) {
    const auto change = one.Write(store, usage);
    RETURN_IF_ERROR(reasons.Add(change.status()));
    if (change.ok())
      RETURN_IF_ERROR(CheckTransactionSize(
          bytes += std::max(ItemSize(change->before), ItemSize(change->after))));
  }
  RETURN_IF_ERROR(reasons.Check());
  return usage.Finish(out);
}

absl::StatusOr<Plan> PlanTransactGetItems(const Request& request) {
  Transaction transaction = Transaction::Of(request, "TransactItems");
  for (const Json json : request["TransactItems"].elements()) {
    ASSIGN_OR_RETURN(transaction.actions.emplace_back(),
                     ItemAction::Parse(ItemAction::Kind::kGet, json["Get"]));
  }
  return std::bind_front(RunTransactGet, std::move(transaction));
}

absl::StatusOr<Plan> PlanTransactWriteItems(const Request& request) {
  Transaction transaction = Transaction::Of(request, "TransactItems");
  size_t bytes = 0;
  for (const Json json : request["TransactItems"].elements()) {
    ASSIGN_OR_RETURN(transaction.actions.emplace_back(), ParseTransactWrite(json));
    RETURN_IF_ERROR(CheckTransactionSize(bytes += ItemSize(transaction.actions.back().item)));
  }
  return std::bind_front(RunTransactWrite, std::move(transaction));
}

}  // namespace hexad::dynamodb
