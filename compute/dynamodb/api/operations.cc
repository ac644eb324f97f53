#include "compute/dynamodb/api/operations.h"

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/api/account_operations.h"
#include "compute/dynamodb/api/backups/backup_operations.h"
#include "compute/dynamodb/api/backups/import_operations.h"
#include "compute/dynamodb/api/backups/recovery_operations.h"
#include "compute/dynamodb/api/batch_operations.h"
#include "compute/dynamodb/api/insight_operations.h"
#include "compute/dynamodb/api/item_operations.h"
#include "compute/dynamodb/api/partiql/statement_operations.h"
#include "compute/dynamodb/api/range_operations.h"
#include "compute/dynamodb/api/regions/exchange.h"
#include "compute/dynamodb/api/regions/membership.h"
#include "compute/dynamodb/api/shapes.h"
#include "compute/dynamodb/api/stream_operations.h"
#include "compute/dynamodb/api/table_operations.h"
#include "compute/dynamodb/api/tag_operations.h"
#include "compute/dynamodb/api/transaction_operations.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

std::span<const Operation> AllOperations() {
  using enum Operation::Kind;
  static constexpr auto kOperations = std::to_array<Operation>({
      {"GetItem", kRead, PlanGetItem},
      {"PutItem", kWrite, PlanPutItem},
      {"UpdateItem", kWrite, PlanUpdateItem},
      {"DeleteItem", kWrite, PlanDeleteItem},
      {"Query", kRead, PlanQuery},
      {"Scan", kRead, PlanScan},
      {"BatchGetItem", kRead, PlanBatchGetItem},
      {"BatchWriteItem", kWrite, PlanBatchWriteItem},
      {"TransactGetItems", kRead, PlanTransactGetItems},
      {"TransactWriteItems", kWrite, PlanTransactWriteItems},
      {"CreateTable", kWrite, PlanCreateTable},
      {"UpdateTable", kWrite, PlanUpdateTable},
      {"DeleteTable", kFreeingWrite, PlanDeleteTable},
      {"DescribeTable", kRead, PlanDescribeTable},
      {"ListTables", kRead, PlanListTables},
      {"UpdateTimeToLive", kWrite, PlanUpdateTimeToLive},
      {"DescribeTimeToLive", kRead, PlanDescribeTimeToLive},
      {"TagResource", kWrite, PlanTagResource},
      {"UntagResource", kWrite, PlanUntagResource},
      {"ListTagsOfResource", kRead, PlanListTagsOfResource},
      {"ListStreams", kRead, PlanListStreams},
      {"DescribeStream", kRead, PlanDescribeStream},
      {"GetShardIterator", kRead, PlanGetShardIterator},
      {"GetRecords", kRead, PlanGetRecords},
      {"ExecuteStatement", kWrite, PlanExecuteStatement},
      {"BatchExecuteStatement", kWrite, PlanBatchExecuteStatement},
      {"ExecuteTransaction", kWrite, PlanExecuteTransaction},
      {"DescribeContributorInsights", kRead, PlanDescribeContributorInsights},
      {"UpdateContributorInsights", kWrite, PlanUpdateContributorInsights},
      {"ListContributorInsights", kRead, PlanListContributorInsights},
      {"CreateBackup", kWrite, nullptr, CreateBackup},
      {"DescribeBackup", kRead, nullptr, DescribeBackup},
      {"DeleteBackup", kWrite, nullptr, DeleteBackup},
      {"ListBackups", kRead, nullptr, ListBackups},
      {"RestoreTableFromBackup", kWrite, nullptr, RestoreTableFromBackup},
      {"RestoreTableToPointInTime", kWrite, nullptr, RestoreTableToPointInTime},
      {"DescribeContinuousBackups", kRead, nullptr, DescribeContinuousBackups},
      {"UpdateContinuousBackups", kWrite, nullptr, UpdateContinuousBackups},
      {"DescribeLimits", kRead, PlanDescribeLimits},
      {"DescribeKinesisStreamingDestination", kRead, PlanDescribeKinesisStreamingDestination},
      {"GetResourcePolicy", kRead, PlanGetResourcePolicy},
      {"HexadDescribeHotKeys", kRead, nullptr, DescribeHotKeys},
      {"HexadUpdateThrottling", kWrite, PlanUpdateThrottling},
      {"HexadBeginImport", kWrite, PlanBeginImport},
      {"HexadImportItems", kWrite, PlanImportItems},
      {"HexadListPairings", kRead, PlanListPairings},
      {"HexadSetPeers", kFreeingWrite, PlanSetPeers},
      {"HexadReadChanges", kRead, PlanReadChanges},
      {"HexadApplyChanges", kWrite, PlanApplyChanges},
  });
  return kOperations;
}

absl::StatusOr<const Operation*> FindOperation(std::string_view target) {
  if (!target.starts_with("DynamoDB_20120810.") &&
      !target.starts_with("DynamoDBStreams_20120810.")) {
    return ApiError("UnknownOperationException",
                    "X-Amz-Target names no operation of DynamoDB's API of 2012-08-10");
  }
  const std::string_view name = target.substr(target.find('.') + 1);
  const auto all = AllOperations();
  if (const auto found = std::ranges::find(all, name, &Operation::name); found != all.end())
    return &*found;
  return ApiError("UnknownOperationException",
                  Concat("Hexad has no operation ", Quote(absl::CHexEscape(std::string(name))),
                         "; see docs/reference/dynamodb.md"));
}

absl::StatusOr<Plan> Operation::Prepare(std::string_view body, const std::string& region,
                                        Needs* needs) const {
  Needs found{kind};
  Plan prepared = [](Store& /*store*/) {
    return Invalid("This operation needs the present volume, not its past or a backup");
  };
  const auto prepare = [&](Json json) -> absl::Status {
    RETURN_IF_ERROR(CheckShape(name, json));
    if (plan == nullptr) return absl::OkStatus();
    ASSIGN_OR_RETURN(prepared, plan({json, region, found}));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(Json::Parse(body, prepare));
  if (needs != nullptr) *needs = found;
  return prepared;
}

absl::StatusOr<std::string> Operation::RunAt(Site& site, std::string_view body,
                                             const std::string& region) const {
  Needs needs{kind};
  absl::StatusOr<std::string> response;
  RETURN_IF_ERROR(Json::Parse(body, [&](Json json) {
    return (response = procedure({json, region, needs}, site)).status();
  }));
  return response;
}

std::string ErrorBody(const absl::Status& error) {
  const std::string type = ErrorType(error);
  INVARIANT(!type.empty());
  // The API's model spells this member in two ways.
  const bool is_capitalized =
      type == "TransactionCanceledException" || type == "IdempotentParameterMismatchException";
  JsonWriter out;
  out.Text("__type", "com.amazonaws.dynamodb.v20120810#" + type)
      .Text(is_capitalized ? "Message" : "message", std::string(error.message()));
  return out.Merge(ErrorFields(error)).Finish();
}

}  // namespace hexad::dynamodb
