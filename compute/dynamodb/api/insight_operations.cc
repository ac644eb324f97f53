#include "compute/dynamodb/api/insight_operations.h"

#include <optional>
#include <vector>

#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr std::string_view kInsightsMode = "ACCESSED_AND_THROTTLED_KEYS";

JsonWriter& WriteInsights(JsonWriter& out, const Table& table) {
  if (!table.hides_hot_keys) out.Text("ContributorInsightsMode", kInsightsMode);
  return out.Text("TableName", table.name)
      .Text("ContributorInsightsStatus", table.hides_hot_keys ? "DISABLED" : "ENABLED");
}

Plan PlanInsights(const Request& request, std::optional<bool> hides) {
  return [name = TableNameIn(request["TableName"].text()), index = request["IndexName"].string(),
          hides](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table* stored, store.FindAnyTable(name));
    Table table = *stored;
    JsonWriter out;
    if (!index.empty()) {
      if (table.FindIndex(index) == nullptr)
        return ApiError(kNotFoundError, Concat("Table ", name, " has no index ", index));
      out.Text("IndexName", index);
    }
    if (hides.has_value()) {
      table.hides_hot_keys = *hides;
      RETURN_IF_ERROR(store.SaveTable(table));
    }
    return WriteInsights(out, table).Finish();
  };
}

}  // namespace

absl::StatusOr<Plan> PlanDescribeContributorInsights(const Request& request) {
  return PlanInsights(request, std::nullopt);
}

absl::StatusOr<Plan> PlanUpdateContributorInsights(const Request& request) {
  if (request["ContributorInsightsMode"].text(kInsightsMode) != kInsightsMode)
    return Invalid("Hexad counts all keys; use the ContributorInsightsMode ", kInsightsMode);
  return PlanInsights(request, request["ContributorInsightsAction"].text() == "DISABLE");
}

absl::StatusOr<Plan> PlanListContributorInsights(const Request& request) {
  return [name = TableNameIn(request["TableName"].text()), from = request["NextToken"].string(),
          limit = request["MaxResults"].integer()](Store& store) -> absl::StatusOr<std::string> {
    if (!name.empty()) RETURN_IF_ERROR(store.FindAnyTable(name).status());
    ASSIGN_OR_RETURN(std::vector<Table> tables, store.AllTables());
    std::erase_if(tables, [&](const Table& table) {
      return table.name < from || (!name.empty() && table.name != name);
    });
    JsonWriter out;
    if (limit > 0 && std::ssize(tables) > limit) {
      out.Text("NextToken", tables[limit].name);
      tables.resize(limit);
    }
    out.Array("ContributorInsightsSummaries");
    for (const Table& table : tables) WriteInsights(out.Object(), table).End();
    return out.Finish();
  };
}

absl::StatusOr<std::string> DescribeHotKeys(const Request& request, Site& site) {
  const std::string name = request["TableName"].string();
  const auto check = [&name](Store& store) -> absl::StatusOr<std::string> {
    if (name.empty()) return "";
    ASSIGN_OR_RETURN(const Table* table, store.FindAnyTable(name));
    if (!table->hides_hot_keys) return "";
    return Invalid("Contributor Insights is disabled for table ", name,
                   "; enable it with UpdateContributorInsights");
  };
  RETURN_IF_ERROR(site.Read(check).status());
  return site.DescribeHotKeys(name, static_cast<size_t>(request["Limit"].integer(10)));
}

absl::StatusOr<Plan> PlanUpdateThrottling(const Request& request) {
  return [enabled = request["Enabled"].boolean()](Store& store) {
    store.pager().set_throttles(enabled);
    return "{}";
  };
}

}  // namespace hexad::dynamodb
