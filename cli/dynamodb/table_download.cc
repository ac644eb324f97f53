#include "cli/dynamodb/table_download.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "cli/dynamodb/export_files.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/past.h"
#include "cli/progress.h"
#include "cli/target.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/values/json_reader.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "replication/store/durable_file.h"

namespace hexad::cli {
namespace {

constexpr size_t kDownloadFileBytes = size_t{16} << 20;
constexpr std::chrono::seconds kSourceRetryTime{20};

// The first of these variables that is set.
std::string VariableOr(std::initializer_list<const char*> names, const char* fallback) {
  for (const char* name : names) {
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return fallback;
}

absl::StatusOr<dynamodb::ApiClient> ClientOfSource(const std::string& url) {
  absl::string_view rest = url;
  const bool has_tls = absl::ConsumePrefix(&rest, "https://");
  const auto is_plain = [](char byte) { return byte > ' ' && byte <= '~'; };
  const bool has_scheme = has_tls || absl::ConsumePrefix(&rest, "http://");
  const std::string address(rest.substr(0, rest.find('/')));
  if (!has_scheme || address.empty() || address.find_first_of("@?#") != std::string::npos ||
      !std::ranges::all_of(url, is_plain)) {
    return process::WrongUsage({"--from cannot be " + process::Quoted(url),
                                "it takes the URL of a DynamoDB endpoint",
                                "--from http://localhost:8000"});
  }
  const dynamodb::ApiAccess access{
      .addresses = {address},
      .ca_file = has_tls ? VariableOr({"AWS_CA_BUNDLE"}, "/etc/ssl/certs/ca-certificates.crt") : "",
      .key_id = VariableOr({"AWS_ACCESS_KEY_ID"}, "hexad"),
      .secret = VariableOr({"AWS_SECRET_ACCESS_KEY"}, "hexad"),
      .region = VariableOr({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1"),
      .session_token = VariableOr({"AWS_SESSION_TOKEN"}, "")};
  if (!std::ranges::all_of(access.key_id + access.region + access.session_token, is_plain))
    return process::WrongUsage(
        {"an AWS_ variable has a space or a control character", "", "correct it"});
  const std::string path(rest.substr(std::min(rest.size(), address.size() + 1)));
  return dynamodb::ApiClient(access, path, {.gives_up = Interrupted});
}

bool IsWorthRepeating(const absl::Status& error) {
  constexpr auto kTypes = std::to_array<std::string_view>(
      {"", dynamodb::kThrottledError, "ThrottlingException", "RequestLimitExceeded"});
  return std::ranges::count(kTypes, dynamodb::ErrorType(error)) > 0;
}

// Returns an object.
absl::StatusOr<nlohmann::json> CallSource(dynamodb::ApiClient& source, std::string_view operation,
                                          const nlohmann::json& request) {
  const auto deadline = std::chrono::steady_clock::now() + kSourceRetryTime;
  const std::string body = request.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  for (std::chrono::milliseconds pause(25);;
       pause = std::min(2 * pause, std::chrono::milliseconds(1'000))) {
    const absl::StatusOr<std::string> response = source.Call(operation, body);
    if (response.ok()) {
      // That parser limits the depth.
      RETURN_IF_ERROR(
          dynamodb::Json::Parse(*response, [](dynamodb::Json) { return absl::OkStatus(); }));
      auto json = nlohmann::json::parse(*response, nullptr, /*allow_exceptions=*/false);
      if (json.is_object()) return json;
      return absl::UnknownError("the response is not DynamoDB's");
    }
    if (Interrupted()) return absl::CancelledError("interrupted");
    if (!IsWorthRepeating(response.status()) || std::chrono::steady_clock::now() >= deadline)
      return response.status();
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace

TableDownload::TableDownload(const std::string& cluster_directory, const std::string& target)
    : directory_(std::filesystem::path(cluster_directory) /
                 ("import-" + absl::BytesToHexString(dynamodb::KeyHash(target).substr(0, 8)))) {}

bool TableDownload::is_complete() const {
  std::error_code error;
  return std::filesystem::exists(directory_ / kFileManifest, error);
}

absl::Status TableDownload::Delete() const {
  std::error_code error;
  // First, because they vouch for the rest.
  std::filesystem::remove(directory_ / kFileManifest, error);
  if (!error) std::filesystem::remove(directory_ / "state.json", error);
  if (!error) std::filesystem::remove_all(directory_, error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + directory_.string());
}

// False if there is none of this source.
bool TableDownload::LoadState(const nlohmann::json& source) {
  state_ = nlohmann::json::parse(process::ReadFile(directory_ / "state.json").value_or(""), nullptr,
                                 /*allow_exceptions=*/false);
  return state_.is_object() && state_["source"] == source && state_["table"].is_object() &&
         state_["manifest"].is_string() && state_["files"].is_number_unsigned() &&
         state_["items"].is_number_unsigned() && state_["since"].is_string();
}

absl::Status TableDownload::Begin(const Session& session, dynamodb::ApiClient& source,
                                  const std::string& url, const std::string& table) {
  const nlohmann::json origin = nlohmann::json::array({url, table});
  const bool has_state = LoadState(origin);
  if (has_state && is_complete()) return absl::OkStatus();
  ASSIGN_OR_RETURN(nlohmann::json response,
                   CallSource(source, "DescribeTable", {{"TableName", table}}));
  nlohmann::json& described = response["Table"];
  if (!described.is_object()) return absl::UnknownError("the response describes no table");
  if (has_state && state_["table"]["CreationDateTime"] == described["CreationDateTime"]) {
    session.Say(absl::StrCat("resuming the download of ", state_["since"].get<std::string>(),
                             " after ", Count(state_["items"].get<uint64_t>(), "item")));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(Delete());
  std::error_code error;
  std::filesystem::create_directories(data_directory(), error);
  if (!error) std::filesystem::permissions(directory_, std::filesystem::perms::owner_all, error);
  state_ = {{"source", origin},
            {"table", std::move(described)},
            {"since", TimeText(NowMicros())},
            {"files", 0U},
            {"items", 0U},
            {"manifest", ""},
            {"position", nullptr},
            {"complete", false}};
  return absl::ErrnoToStatus(error.value(), "cannot create " + directory_.string());
}

// After a crash between its two steps, the next run writes that file again.
absl::Status TableDownload::Save(const std::string& lines) {
  const auto number = state_["files"].get<uint64_t>();
  const std::string file = absl::StrFormat("data/%06d.json", number);
  RETURN_IF_ERROR(process::WriteFileAtomically(directory_ / file, lines));
  RETURN_IF_ERROR(absl::ErrnoToStatus(backup::SyncDirectory(data_directory()),
                                      "cannot sync " + data_directory()));
  state_["files"] = number + 1;
  const nlohmann::json entry = {{"itemCount", std::ranges::count(lines, '\n')},
                                {"dataFileS3Key", file}};
  state_["manifest"].get_ref<std::string&>() += entry.dump() + "\n";
  return process::WriteFileAtomically(directory_ / "state.json", state_.dump());
}

absl::Status TableDownload::Scan(const Session& session, dynamodb::ApiClient& source,
                                 const std::string& table) {
  const nlohmann::json& estimate = state_["table"]["ItemCount"];
  const uint64_t expected = estimate.is_number_unsigned() ? estimate.get<uint64_t>() : 0;
  Progress progress("downloading", "items", session.progress);
  for (std::string lines; state_["complete"] != true;) {
    nlohmann::json request = {{"TableName", table}, {"ConsistentRead", true}};
    if (!state_["position"].is_null()) request["ExclusiveStartKey"] = state_["position"];
    auto page =
        Interrupted() ? absl::CancelledError("interrupted") : CallSource(source, "Scan", request);
    const nlohmann::json next = page.ok() ? (*page)["LastEvaluatedKey"] : nullptr;
    if (page.ok() &&
        (!(*page)["Items"].is_array() || (!next.empty() && next == state_["position"])))
      page = absl::UnknownError("the response has no Items, or does not advance");
    if (!page.ok()) {
      if (!lines.empty()) RETURN_IF_ERROR(Save(lines));
      return page.status();
    }
    for (const nlohmann::json& item : (*page)["Items"])
      absl::StrAppend(&lines, R"({"Item":)", item.dump(), "}\n");
    const uint64_t items = state_["items"].get<uint64_t>() + (*page)["Items"].size();
    state_.update({{"items", items}, {"position", next}, {"complete", next.empty()}});
    if (lines.size() >= kDownloadFileBytes || next.empty())
      RETURN_IF_ERROR(Save(std::exchange(lines, {})));
    progress.Set(items, std::max(items, expected));
  }
  return process::WriteFileAtomically(directory_ / kFileManifest,
                                      state_["manifest"].get<std::string>());
}

absl::StatusOr<nlohmann::json> TableDownload::Run(const Session& session, const std::string& url,
                                                  const std::string& table) {
  ASSIGN_OR_RETURN(dynamodb::ApiClient source, ClientOfSource(url));
  absl::Status done = Begin(session, source, url, table);
  if (done.ok()) done = Scan(session, source, table);
  if (done.ok()) return state_["table"];
  std::error_code error;
  const bool can_resume = std::filesystem::exists(directory_ / "state.json", error);
  if (!can_resume) RETURN_IF_ERROR(Delete());
  std::string why =
      done.message().empty() ? dynamodb::ErrorType(done) : std::string(done.message());
  std::ranges::replace_if(why, absl::ascii_iscntrl, ' ');  // the source wrote it
  const std::string copy = absl::StrCat("the copy of table ", table, " from ", url);
  return process::Failed(
      absl::IsCancelled(done) ? done.code() : absl::StatusCode::kUnavailable,
      {copy + (can_resume ? " stopped, and can be resumed" : " could not begin"), why,
       can_resume
           ? "repeat the command to resume, or give it up: rm -r " + process::Quoted(directory_)
           : "check the URL, the table's name, and the variables "
             "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION"});
}

}  // namespace hexad::cli
