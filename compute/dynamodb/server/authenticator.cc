#include "compute/dynamodb/server/authenticator.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/time/clock.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/wire/signature.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

bool NamesLoopback(std::string_view header) {
  const std::string_view host =
      header.substr(0, header.starts_with('[') ? header.find(']') + 1 : header.find(':'));
  return host == "localhost" || host == "[::1]" ||
         (host.starts_with("127.") &&
          host.find_first_not_of("0123456789.") == std::string_view::npos);
}

}  // namespace

void Authenticator::UseKeys(const std::string& file) {
  const auto load = [file]() -> absl::StatusOr<std::shared_ptr<const AccessKeys>> {
    ASSIGN_OR_RETURN(AccessKeys keys, ReadAccessKeys(file));
    return std::make_shared<const AccessKeys>(std::move(keys));
  };
  const absl::Status loaded = keys_.Start(load, std::make_shared<const AccessKeys>());
  if (!loaded.ok())
    spdlog::error("{}; DynamoDB refuses all keys until that is corrected",
                  std::string(loaded.message()));
}

absl::StatusOr<AccessKey> Authenticator::Identify(const HttpRequest& request) {
  // A web page can reach loopback directly, which sets Origin, or by a DNS name of its own.
  if (!request.Header("origin").empty())
    return ApiError(kDeniedError, "Requests from web pages are refused");
  const auto keys = keys_.Get();
  if (keys == nullptr) {
    if (NamesLoopback(request.Header("host")))
      return AccessKey{.patterns = {{"*", Permission::kWrite}}};
    return ApiError(kDeniedError,
                    "Without keys, other host names are refused; use 127.0.0.1 or localhost");
  }
  if (request.method != "POST" && request.Header("authorization").empty()) return AccessKey();
  ASSIGN_OR_RETURN(const Signature signature, Signature::Of(request));
  const auto key = keys->find(signature.key_id);
  if (key == keys->end())
    return ApiError("UnrecognizedClientException",
                    CheckKeys().ok() ? "The server's file of keys does not list this access key id"
                                     : "The server's file of keys is invalid; see its log");
  RETURN_IF_ERROR(signature.Verify(request, key->second.secret, absl::Now()));
  return key->second;
}

std::string RegionOf(const HttpRequest& request) {
  const std::string_view scope = Signature::Of(request).value_or(Signature()).scope;
  const std::string_view rest = scope.substr(scope.find('/') + 1);
  const std::string_view region = rest.substr(0, rest.find('/'));
  const auto is_plain = [](uint8_t byte) { return absl::ascii_isalnum(byte) || byte == '-'; };
  return std::string(!region.empty() && region.size() <= 64 && std::ranges::all_of(region, is_plain)
                         ? region
                         : "us-east-1");
}

}  // namespace hexad::dynamodb
