#include "compute/dynamodb/api/table_operations.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/backups/copied_ttl.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/table_change.h"
#include "compute/dynamodb/api/table_description.h"
#include "compute/dynamodb/api/tag_operations.h"
#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// `run` gets a copy of the request's table.
Plan OnTable(const Request& request,
             std::function<absl::StatusOr<std::string>(Store&, Table)> run) {
  return [name = TableNameIn(request["TableName"].text()),
          run = std::move(run)](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table* table, store.FindAnyTable(name));
    return run(store, *table);
  };
}

absl::StatusOr<std::string> ResponseWith(std::string_view name,
                                         const absl::StatusOr<std::string>& json) {
  RETURN_IF_ERROR(json.status());
  return JsonWriter().Raw(name, *json).Finish();
}

}  // namespace

absl::StatusOr<Plan> PlanCreateTable(const Request& request) {
  ASSIGN_OR_RETURN(const TableChange change, TableChange::OfCreate(request.json));
  request.needs.precondition = change.precondition();
  const std::string name = TableNameIn(request["TableName"].text());
  return [change, name, tags = ParseTags(request["Tags"]),
          region = request.region](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table table, change.Create(store, name));
    RETURN_IF_ERROR(ChangeTags(store, name, tags, {}));
    return ResponseWith("TableDescription", DescribeTable(store, table, "CREATING", region));
  };
}

absl::StatusOr<Plan> PlanUpdateTable(const Request& request) {
  ASSIGN_OR_RETURN(const TableChange change, TableChange::OfUpdate(request.json));
  request.needs.precondition = change.precondition();
  return OnTable(
      request,
      [change, region = request.region](Store& store, Table table) -> absl::StatusOr<std::string> {
        RETURN_IF_ERROR(change.Apply(store, table));
        RETURN_IF_ERROR(store.SaveTable(table));
        return ResponseWith("TableDescription", DescribeTable(store, table, "UPDATING", region));
      });
}

absl::StatusOr<Plan> PlanDeleteTable(const Request& request) {
  return OnTable(
      request, [region = request.region](Store& store, Table table) -> absl::StatusOr<std::string> {
        if (table.is_protected)
          return Invalid("Table ", table.name,
                         " is protected; set DeletionProtectionEnabled to false first");
        RETURN_IF_ERROR(DropTable(store, table));
        return ResponseWith("TableDescription", DescribeTable(store, table, "DELETING", region));
      });
}

absl::StatusOr<Plan> PlanDescribeTable(const Request& request) {
  return OnTable(request, [region = request.region](Store& store, const Table& table) {
    return ResponseWith(
        "Table", DescribeTable(store, table, table.is_loading() ? "CREATING" : "ACTIVE", region));
  });
}

absl::StatusOr<Plan> PlanListTables(const Request& request) {
  const std::string from = request["ExclusiveStartTableName"].string() + '\0';
  return
      [from, limit = request["Limit"].integer(100)](Store& store) -> absl::StatusOr<std::string> {
        JsonWriter out;
        out.Array("TableNames");
        std::string last;
        int64_t count = 0;
        const auto add = [&](std::string_view name,
                             std::string_view /*stored*/) -> absl::StatusOr<bool> {
          if (count++ == limit) return false;
          out.Text({}, last = name);
          return true;
        };
        ASSIGN_OR_RETURN(const bool is_complete, store.tree(Store::kTables).Scan({from}, add));
        if (!is_complete) out.End().Text("LastEvaluatedTableName", last);
        return out.Finish();
      };
}

absl::StatusOr<Plan> PlanUpdateTimeToLive(const Request& request) {
  request.needs.precondition = DisableCopiedTtl;
  const bool enables = request["TimeToLiveSpecification"]["Enabled"].boolean();
  const std::string attribute = request["TimeToLiveSpecification"]["AttributeName"].string();
  return OnTable(request, [=](Store& store, Table table) -> absl::StatusOr<std::string> {
    const Index* current = table.expiry();
    if (current == nullptr && !enables) return Invalid("TimeToLive is already disabled");
    if (current != nullptr && (enables || current->key.front().name != attribute)) {
      return Invalid("TimeToLive is already enabled, for the attribute ",
                     Quote(current->key.front().name));
    }
    RETURN_IF_ERROR(
        enables ? AddIndex(store, table, {Index::Kind::kExpiry, "", {{attribute, Type::kNumber}}})
                : DropIndex(store, table, ""));
    RETURN_IF_ERROR(store.SaveTable(table));
    return JsonWriter()
        .Object("TimeToLiveSpecification")
        .Bool("Enabled", enables)
        .Text("AttributeName", attribute)
        .Finish();
  });
}

absl::StatusOr<Plan> PlanDescribeTimeToLive(const Request& request) {
  request.needs.precondition = DisableCopiedTtl;
  return OnTable(request, [](Store& /*store*/, const Table& table) {
    JsonWriter out;
    WriteTimeToLive(out, table);
    return out.Finish();
  });
}

}  // namespace hexad::dynamodb
