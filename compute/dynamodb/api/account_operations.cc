#include "compute/dynamodb/api/account_operations.h"

#include <string>

#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

// AWS's default quotas.
absl::StatusOr<Plan> PlanDescribeLimits(const Request& /*request*/) {
  return [](Store& /*store*/) {
    JsonWriter out;
    for (const std::string_view kind : {"Read", "Write"}) {
      out.Number(Concat("AccountMax", kind, "CapacityUnits"), 80'000)
          .Number(Concat("TableMax", kind, "CapacityUnits"), 40'000);
    }
    return out.Finish();
  };
}

absl::StatusOr<Plan> PlanDescribeKinesisStreamingDestination(const Request& request) {
  return [name = TableNameIn(request["TableName"].text())](
             Store& store) -> absl::StatusOr<std::string> {
    RETURN_IF_ERROR(store.FindAnyTable(name).status());
    return JsonWriter().Text("TableName", name).Array("KinesisDataStreamDestinations").Finish();
  };
}

absl::StatusOr<Plan> PlanGetResourcePolicy(const Request& request) {
  const std::string resource = TableNameIn(request["ResourceArn"].text());
  return
      [name = resource.substr(0, resource.find('/'))](Store& store) -> absl::StatusOr<std::string> {
        RETURN_IF_ERROR(store.FindAnyTable(name).status());
        return ApiError("PolicyNotFoundException", "Hexad has no resource policies");
      };
}

}  // namespace hexad::dynamodb
