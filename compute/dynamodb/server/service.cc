#include "compute/dynamodb/server/service.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "compute/dynamodb/values/error.h"
#include "compute/io/clocks.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kRetryFor = Duration::Seconds(5);
constexpr Duration kRetryPause = Duration::Millis(20);

HttpResponse ErrorResponse(int status, std::string_view type, const std::string& message) {
  return {status, ErrorBody(ApiError(type, message))};
}

// A web page can reach loopback directly, which sets Origin, or by a DNS name of its own.
bool IsFromLocalProgram(const HttpRequest& request) {
  const std::string_view header = request.Header("host");
  const std::string_view host =
      header.substr(0, header.starts_with('[') ? header.find(']') + 1 : header.find(':'));
  const bool is_loopback =
      host == "localhost" || host == "[::1]" ||
      (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos);
  return is_loopback && request.Header("origin").empty();
}

// From "Credential=KEY/DATE/REGION/dynamodb/aws4_request".
std::string RegionOf(const HttpRequest& request) {
  const std::string_view header = request.Header("authorization");
  const std::string_view before = header.substr(0, header.find("/dynamodb/aws4_request"));
  const std::string_view region = before.substr(before.rfind('/') + 1);
  const auto is_plain = [](uint8_t byte) { return absl::ascii_isalnum(byte) || byte == '-'; };
  return std::string(!region.empty() && region.size() <= 64 && std::ranges::all_of(region, is_plain)
                         ? region
                         : "us-east-1");
}

std::string VolumeOf(std::string_view path) {
  if (path.starts_with('/')) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.empty() ? "dynamodb" : absl::StrReplaceAll(std::string(path), {{"%40", "@"}});
}

bool IsDiskFull(const absl::Status& error) {
  return error.GetPayload(compute::kDiskSpacePayload).has_value();
}

bool IsTransient(const absl::Status& error) {
  const compute::UserError fate = compute::UserErrorOf(error);
  if (IsDiskFull(error) || fate == compute::UserError::kCommitUnknown) return false;
  return fate != compute::UserError::kNone || absl::IsUnavailable(error) ||
         absl::IsCancelled(error) || absl::IsDeadlineExceeded(error);
}

HttpResponse ResponseToError(const std::string& volume, const absl::Status& error) {
  if (!ErrorType(error).empty()) return {400, ErrorBody(error)};
  const std::string cause = Concat("Volume ", volume, ": ", std::string(error.message()));
  if (IsDiskFull(error))
    return ErrorResponse(400, kLimitError, cause + ". DeleteTable still works");
  if (IsTransient(error))
    return ErrorResponse(503, "ServiceUnavailable",
                         cause + ". Nothing was changed; see hexad status");
  if (absl::IsNotFound(error)) {
    return ErrorResponse(400, kNotFoundError,
                         Concat("There is no volume ", volume,
                                "; check the URL's path, or create it with hexad dynamodb"));
  }
  if (absl::IsResourceExhausted(error)) return ErrorResponse(400, kLimitError, cause);
  if (absl::IsFailedPrecondition(error) || absl::IsOutOfRange(error))
    return ErrorResponse(400, kValidationError, cause);
  return ErrorResponse(500, "InternalServerError", cause);
}

}  // namespace

Service::Service(TableVolumes& volumes, Environment& environment, metrics::MetricsServer& metrics)
    : volumes_(volumes), environment_(environment) {
  for (const Operation& operation : AllOperations()) {
    for (const int status : {2, 4, 5}) {
      const metrics::Labels labels = {{"operation", std::string(operation.name)},
                                      {"status", Concat(status, "xx")}};
      requests_[{&operation, status}] =
          &metrics.Counter("hexad_dynamodb_requests_total", "Answered DynamoDB requests", labels);
    }
  }
}

void Service::Handle(const HttpRequest& request, Respond respond) {
  if (!IsFromLocalProgram(request)) {
    return respond(
        ErrorResponse(403, "AccessDeniedException",
                      "Web pages and other host names are refused; use 127.0.0.1 or localhost"));
  }
  // The health check is a real read.
  const bool is_check = request.method == "GET";
  if (!is_check && request.method != "POST")
    return respond(
        ErrorResponse(405, "UnknownOperationException", "Use POST, or GET for a health check"));
  const auto operation =
      FindOperation(is_check ? "DynamoDB_20120810.ListTables" : request.Header("x-amz-target"));
  if (!operation.ok()) return respond({400, ErrorBody(operation.status())});
  const auto call = std::make_shared<Call>(Call{std::move(respond),
                                                *operation,
                                                VolumeOf(request.target),
                                                compute::MonotonicNow() + kRetryFor,
                                                {}});
  auto plan = is_check ? Plan([](Store& /*store*/) { return "{}"; })
                       : call->operation->Prepare(request.body, RegionOf(request));
  if (!plan.ok()) return Finish(call, plan.status());
  call->plan = *std::move(plan);
  Attempt(call);
}

void Service::Attempt(const std::shared_ptr<Call>& call) {
  const auto tables = volumes_.Find(call->volume);
  if (!tables.ok()) return Finish(call, tables.status());
  TableVolume::Done done = std::bind_front(&Service::Finish, this, call);
  const Operation::Kind kind = call->operation->kind;
  if (kind == Operation::Kind::kRead) return (*tables)->Read(call->plan, std::move(done));
  // A client that has given up may have sent it again.
  const auto unless_late = [call, deadline = compute::MonotonicNow() + kRetryFor](Store& store) {
    return compute::MonotonicNow() < deadline
               ? call->plan(store)
               : absl::DeadlineExceededError("the write queue is stalled");
  };
  (*tables)->Write({std::make_shared<Plan>(unless_late), std::move(done),
                    kind == Operation::Kind::kFreeingWrite});
}

void Service::Finish(const std::shared_ptr<Call>& call, absl::StatusOr<std::string> result) {
  if (!result.ok() && IsTransient(result.status()) && retries_ &&
      compute::MonotonicNow() < call->deadline) {
    return environment_.Post(kRetryPause, [this, call] { Attempt(call); });
  }
  HttpResponse response = result.ok() ? HttpResponse{200, *std::move(result)}
                                      : ResponseToError(call->volume, result.status());
  response.had_effect = response.status == 200 && call->operation->kind != Operation::Kind::kRead;
  requests_.at({call->operation, response.status / 100})->Increment();
  call->respond(std::move(response));
}

}  // namespace hexad::dynamodb
