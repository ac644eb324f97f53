#include "compute/dynamodb/api/batch_operations.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "compute/dynamodb/api/item_action.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxBatchReads = 100;
constexpr size_t kMaxBatchWrites = 25;
constexpr size_t kMaxBatchReadBytes = 16'000'000;

struct Batch {
  // One entry of RequestItems.
  struct Part {
    std::string table;  // as the request spells it
    size_t end = 0;     // of its actions
    Clauses clauses = {};
    bool is_consistent = false;
    std::string options = {};  // for a repeated read
  };

  Usage usage;
  std::vector<Part> parts = {};
  std::vector<ItemAction> actions = {};

  absl::Status Add(ItemAction::Kind kind, std::string_view table, Json json) {
    const size_t limit = kind == ItemAction::Kind::kGet ? kMaxBatchReads : kMaxBatchWrites;
    if (actions.size() == limit)
      return Invalid("RequestItems has too many items; send at most ", limit, " in a batch");
    ASSIGN_OR_RETURN(Item item, ParseItem(json));
    actions.push_back({kind, TableNameIn(table), std::move(item)});
    return absl::OkStatus();
  }
};

std::string ReadOptionsOf(Json reads) {
  JsonWriter out;
  if (const Json flag = reads["ConsistentRead"]) out.Bool("ConsistentRead", flag.boolean());
  if (const Json text = reads["ProjectionExpression"])
    out.Text("ProjectionExpression", text.text());
  if (const Json names = reads["ExpressionAttributeNames"]) {
    out.Object("ExpressionAttributeNames");
    for (const auto& [placeholder, name] : names.members()) out.Text(placeholder, name.text());
    out.End();
  }
  if (const Json names = reads["AttributesToGet"]) {
    out.Array("AttributesToGet");
    for (const Json name : names.elements()) out.Text({}, name.text());
  }
  return out.Finish();
}

// Throttling is an error only if it hits every item.
absl::StatusOr<std::vector<BoundAction>> BindBatch(const Batch& batch, Store& store) {
  ASSIGN_OR_RETURN(auto bound, BoundAction::BindAll(store, batch.actions));
  if (std::ranges::none_of(bound, [&](const BoundAction& one) { return one.Admit(store).ok(); }))
    RETURN_IF_ERROR(bound.front().Admit(store));
  std::map<PageId, std::vector<std::string>> keys;
  for (const BoundAction& one : bound) keys[one.table->root].push_back(one.key);
  for (const auto& [root, own] : keys) RETURN_IF_ERROR(store.tree(root).Prefetch(own));
  return bound;
}

absl::StatusOr<std::string> RunBatchGet(const Batch& batch, Store& store) {
  ASSIGN_OR_RETURN(const auto bound, BindBatch(batch, store));
  Usage usage = batch.usage;
  JsonWriter out;
  JsonWriter unprocessed;
  out.Object("Responses");
  size_t next = 0;
  size_t bytes = 0;
  for (const Batch::Part& part : batch.parts) {
    out.Array(part.table);
    std::vector<const Item*> left;
    for (; next < part.end; ++next) {
      left.push_back(&batch.actions[next].item);
      if (bytes >= kMaxBatchReadBytes || out.IsFull() || !bound[next].Admit(store).ok()) continue;
      ASSIGN_OR_RETURN(Item item, bound[next].Read(store, usage, part.is_consistent));
      bytes += ItemSize(item);
      if (bytes > kMaxBatchReadBytes) continue;
      left.pop_back();
      if (Exists(item)) WriteItem(out, {}, part.clauses.Projected(std::move(item)));
    }
    out.End();
    if (left.empty()) continue;
    unprocessed.Object(part.table).Merge(part.options).Array("Keys");
    for (const Item* key : left) WriteItem(unprocessed, {}, *key);
    unprocessed.End().End();
  }
  return usage.Finish(out.End().Raw("UnprocessedKeys", unprocessed.Finish()));
}

absl::StatusOr<std::string> RunBatchWrite(const Batch& batch, Store& store) {
  ASSIGN_OR_RETURN(const auto bound, BindBatch(batch, store));
  Usage usage = batch.usage;
  size_t next = 0;
  JsonWriter out;
  out.Object("UnprocessedItems");
  for (const Batch::Part& part : batch.parts) {
    std::vector<size_t> left;
    for (; next < part.end; ++next) {
      if (store.pager().edited_bytes() < kMaxBatchEditedBytes && bound[next].Admit(store).ok()) {
        RETURN_IF_ERROR(bound[next].Write(store, usage).status());
      } else {
        left.push_back(next);
      }
    }
    if (left.empty()) continue;
    out.Array(part.table);
    for (const size_t i : left) {
      const ItemAction& action = batch.actions[i];
      const bool is_put = action.kind == ItemAction::Kind::kPut;
      WriteItem(out.Object().Object(is_put ? "PutRequest" : "DeleteRequest"),
                is_put ? "Item" : "Key", action.item);
      out.End().End();
    }
    out.End();
  }
  return usage.Finish(out.End());
}

}  // namespace

absl::StatusOr<Plan> PlanBatchGetItem(const Request& request) {
  request.needs.writer = std::ranges::any_of(
      request["RequestItems"].members(),
      [](const auto& table) { return table.second["ConsistentRead"].boolean(); });
  Batch batch{Usage(request.json, Usage::Scope::kBatch)};
  for (const auto& [table, reads] : request["RequestItems"].members()) {
    for (const Json key : reads["Keys"].elements())
      RETURN_IF_ERROR(batch.Add(ItemAction::Kind::kGet, table, key));
    ASSIGN_OR_RETURN(Clauses clauses, ParseClauses(reads, ClauseSet::kGet));
    batch.parts.push_back({std::string(table), batch.actions.size(), std::move(clauses),
                           reads["ConsistentRead"].boolean(), ReadOptionsOf(reads)});
  }
  return std::bind_front(RunBatchGet, std::move(batch));
}

absl::StatusOr<Plan> PlanBatchWriteItem(const Request& request) {
  Batch batch{Usage(request.json, Usage::Scope::kBatch)};
  for (const auto& [table, writes] : request["RequestItems"].members()) {
    for (const Json write : writes.elements()) {
      const Json item = write["PutRequest"]["Item"];
      const Json key = write["DeleteRequest"]["Key"];
      if (!item == !key)
        return Invalid("Each write of a batch has either PutRequest or DeleteRequest");
      RETURN_IF_ERROR(batch.Add(item ? ItemAction::Kind::kPut : ItemAction::Kind::kDelete, table,
                                item ? item : key));
    }
    batch.parts.push_back({std::string(table), batch.actions.size()});
  }
  return std::bind_front(RunBatchWrite, std::move(batch));
}

}  // namespace hexad::dynamodb
