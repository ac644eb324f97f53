#include "compute/dynamodb/wire/api_client.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "compute/dynamodb/values/json_reader.h"
#include "compute/dynamodb/wire/signature.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

absl::Status ErrorIn(const HttpResponse& response) {
  std::string type;
  std::string message;
  const absl::Status parsed = Json::Parse(response.body, [&](Json json) {
    type = json["__type"].text();
    message = json["message"].text(json["Message"].text());
    return absl::OkStatus();
  });
  if (!parsed.ok() || type.empty())
    return absl::UnknownError(
        Concat("the response has status ", response.status, ", and is not DynamoDB's"));
  return response.status >= 500 ? absl::UnavailableError(message)
                                : ApiError(type.substr(type.find('#') + 1), message);
}

}  // namespace

absl::StatusOr<std::string> ApiClient::Call(std::string_view operation, std::string body) {
  return Exchange({"POST",
                   "/" + volume_,
                   {{"content-type", "application/x-amz-json-1.0"},
                    {"x-amz-target", Concat("DynamoDB_20120810.", operation)}},
                   std::move(body)});
}

absl::StatusOr<std::string> ApiClient::Exchange(const HttpRequest& request) {
  INVARIANT(!access_.addresses.empty());
  for (size_t tried = 1;; ++tried) {
    HttpRequest addressed = request;
    addressed.headers.emplace_back("host", address());
    if (!access_.session_token.empty())
      addressed.headers.emplace_back("x-amz-security-token", access_.session_token);
    SignRequest(addressed, access_.key_id, access_.secret, absl::Now(), access_.region);
    auto response = http_.Send(address(), addressed, limits_);
    if (!response.ok() || response->status >= 500)
      std::ranges::rotate(access_.addresses, access_.addresses.begin() + 1);
    if (response.ok() && response->status == 200) return std::move(response->body);
    if (response.ok()) return ErrorIn(*response);
    if (!absl::IsUnavailable(response.status()) || tried == access_.addresses.size())
      return response.status();
  }
}

}  // namespace hexad::dynamodb
