#include "cli/dynamodb/tables_client.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

absl::StatusOr<nlohmann::json> CallWithBody(dynamodb::ApiClient& api, std::string_view operation,
                                            const std::string& body) {
  const auto response = api.Call(operation, body);
  if (!response.ok())
    return Interrupted() ? absl::CancelledError("interrupted") : response.status();
  auto json = nlohmann::json::parse(*response, nullptr, /*allow_exceptions=*/false);
  if (json.is_object()) return json;
  return absl::UnknownError("the response is not DynamoDB's");
}

// A description has zeros instead.
void DropOnDemandThroughput(nlohmann::json& owner) {
  const nlohmann::json::json_pointer reads("/ProvisionedThroughput/ReadCapacityUnits");
  if (owner.contains(reads) && owner[reads] == 0) owner.erase("ProvisionedThroughput");
  if (owner.contains("ProvisionedThroughput")) owner.erase("OnDemandThroughput");
}

}  // namespace

absl::StatusOr<dynamodb::ApiClient> ConnectToTables(const launcher::ClusterDir& dir,
                                                    const std::string& volume) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  ASSIGN_OR_RETURN(dynamodb::ApiAccess access, launcher::LiveDynamodbAccessOf(dir));
  dynamodb::ApiClient api(std::move(access), volume, {.gives_up = Interrupted});
  absl::Status checked = CallWithBody(api, "ListTables", "{}").status();
  if (checked.ok()) return api;
  if (absl::IsCancelled(checked)) return checked;
  if (dynamodb::ErrorType(checked) == dynamodb::kNotFoundError) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {absl::StrCat(dir.shown(), " has no volume ", volume), "",
         "name it with --volume, or create it: " + process::Command({"dynamodb", volume})});
  }
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("cannot read the tables of ", volume, " in ", dir.shown()),
       std::string(checked.message()), process::Command({"status", "--dir", dir.shown()})});
}

absl::StatusOr<nlohmann::json> CallTables(dynamodb::ApiClient& api, std::string_view operation,
                                          const nlohmann::json& request) {
  return CallWithBody(api, operation,
                      request.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

absl::StatusOr<nlohmann::json> CallPatiently(dynamodb::ApiClient& api, std::string_view operation,
                                             const std::string& body) {
  absl::StatusOr<nlohmann::json> response;
  const auto attempt = [&]() -> absl::StatusOr<bool> {
    response = CallWithBody(api, operation, body);
    return response.ok() || !dynamodb::ErrorType(response.status()).empty();
  };
  absl::Status waited =
      process::WaitUntil({"DynamoDB", process::Millis(30'000), "", Interrupted}, attempt);
  if (absl::IsCancelled(waited)) return waited;
  return response;
}

nlohmann::json CreateRequestOf(nlohmann::json definition, const std::string& table) {
  nlohmann::json request =
      definition.contains("Table") ? std::move(definition["Table"]) : std::move(definition);
  if (!request.is_object()) request = nlohmann::json::object();
  request["TableName"] = table;
  request.erase("DeletionProtectionEnabled");  // an unfinished table must be removable
  request.erase("MultiRegionConsistency");     // the new table has one region
  request.erase("GlobalTableSettingsReplicationMode");
  if (const nlohmann::json::json_pointer path("/TableClassSummary/TableClass");
      request.contains(path))
    request["TableClass"] = request[path];
  DropOnDemandThroughput(request);
  for (nlohmann::json& index : request["GlobalSecondaryIndexes"]) DropOnDemandThroughput(index);
  if (!request.contains("ProvisionedThroughput")) request["BillingMode"] = "PAY_PER_REQUEST";
  return request;
}

}  // namespace hexad::cli
