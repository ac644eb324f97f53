#include "launcher/dynamodb/tables_status.h"

#include <algorithm>
#include <future>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/machine/runner_name.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

absl::StatusOr<nlohmann::json> ReadOverview(dynamodb::ApiAccess access, const std::string& address,
                                            process::Millis timeout) {
  access.addresses = {address};
  ASSIGN_OR_RETURN(
      const auto body,
      dynamodb::ApiClient(std::move(access), "", {absl::FromChrono(timeout)}).CheckHealth());
  auto json = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (json.contains("volumes")) return json;
  return absl::UnknownError("another program responds");
}

std::string ErrorOf(const nlohmann::json& json) {
  return json.contains("error") && json["error"].is_string() ? json["error"].get<std::string>()
                                                             : "";
}

control::TablesPicture DescribeTables(const std::string& volume, const std::string& url,
                                      const nlohmann::json& json,
                                      const control::JobsPicture& jobs) {
  control::TablesPicture tables{url, json.dump(), "unreadable"};
  if (json.contains("tables")) {
    tables.summary = json["tables"].dump() + (json["tables"] == 1 ? " table" : " tables");
    if (json.contains("global_tables") && json["global_tables"] != 0)
      tables.summary += ", " + json["global_tables"].dump() + " global";
    if (json.contains("throttle") && json["throttle"] == true) tables.summary += ", throttled";
  } else {
    tables.problems.push_back({"DynamoDB cannot read volume " + volume, ErrorOf(json),
                               process::Command({"logs", kCompute})});
  }
  const bool has_job =
      !jobs.error.empty() ||
      std::ranges::count(jobs.all, control::JobId{control::JobKind::kReplication, volume},
                         &control::JobStatus::id) > 0;
  if (!has_job && json.contains("global_tables") && json["global_tables"] != 0) {
    tables.problems.push_back({"no job replicates the global tables of " + volume,
                               "their pairing was interrupted", "repeat its command"});
  }
  return tables;
}

}  // namespace

process::Problem DynamodbProblem(const ClusterRecord& record, const std::string& why) {
  return {"DynamoDB fails its health check", why,
          record.dynamodb.empty()
              ? absl::StrCat("check that the host runs and has its newest bundle, that "
                             "its compute was restarted, and that port ",
                             record.deployment.dynamodb.port, " is open")
              : process::Command({"up"})};
}

void AddTablesStatus(const ClusterDir& dir, process::Millis timeout,
                     control::ClusterStatus& picture) {
  if (!ServesDynamodb(dir.record()) || picture.compute != ProcessState::kUp) return;
  std::vector<process::Problem>& problems = picture.dynamodb_problems;
  const auto access = LiveDynamodbAccessOf(dir);
  if (!access.ok()) return problems.push_back(process::ProblemOf(access.status()));
  std::map<std::string, std::future<absl::StatusOr<nlohmann::json>>> overviews;
  for (const std::string& address : access->addresses)
    overviews[address] = std::async(std::launch::async, ReadOverview, *access, address, timeout);
  std::string listen;
  if (const TablesListener& listener = dir.record().dynamodb_listener; !listener.address.empty()) {
    const absl::Status listens = ReadOverview(*access, OwnAddressOf(listener), timeout).status();
    if (listens.ok()) {
      listen = listener.address;
    } else {
      problems.push_back({"DynamoDB is not served at " + listener.address,
                          std::string(listens.message()),
                          process::Command({"logs", kEndpointAlias})});
    }
  }
  for (auto& [address, pending] : overviews) {
    const auto overview = pending.get();
    const std::string why(overview.status().message());
    if (!why.empty())
      problems.push_back(DynamodbProblem(
          dir.record(), why.starts_with(address) ? why : absl::StrCat(address, ": ", why)));
    for (control::VolumePicture& volume : picture.volumes) {
      if (volume.tables || !overview.ok() || !overview->at("volumes").contains(volume.name))
        continue;
      volume.sql.clear();
      volume.tables = DescribeTables(volume.name, access->Url(address, volume.name),
                                     overview->at("volumes").at(volume.name), picture.jobs);
      volume.tables->listen = listen;
      std::ranges::copy(volume.tables->problems, std::back_inserter(problems));
    }
  }
}

}  // namespace hexad::launcher
