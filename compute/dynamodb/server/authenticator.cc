#include "compute/dynamodb/server/authenticator.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/wire/signature.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

std::string HostNameIn(std::string_view header) {
  return absl::AsciiStrToLower(std::string(
      header.substr(0, header.starts_with('[') ? header.find(']') + 1 : header.find(':'))));
}

bool NamesLoopback(std::string_view host) {
  return host == "localhost" || host == "[::1]" ||
         (host.starts_with("127.") &&
          host.find_first_not_of("0123456789.") == std::string_view::npos);
}

}  // namespace

Authenticator::Authenticator(std::function<absl::StatusOr<ClusterSettings>()> read_settings) {
  const auto load =
      [read =
           std::move(read_settings)]() -> absl::StatusOr<std::shared_ptr<const ClusterSettings>> {
    ASSIGN_OR_RETURN(ClusterSettings settings, read());
    return std::make_shared<const ClusterSettings>(std::move(settings));
  };
  settings_.StartLazily(load, std::make_shared<const ClusterSettings>());
}

absl::Status Authenticator::Refusal(const std::string& why) {
  if (settings_.outcome().ok()) return ApiError(kDeniedError, why);
  return ApiError(kUnavailableError, "The allowed hosts and origins cannot be read now; try again");
}

absl::Status Authenticator::CheckOrigin(std::string_view origin) {
  if (std::ranges::count(settings_.Get()->allowed_origins, origin) > 0) return absl::OkStatus();
  return Refusal(
      "Requests from web pages are refused, unless hexad dynamodb --allow-origin names theirs");
}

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
  const auto keys = keys_.Get();
  if (keys == nullptr) {
    // A web page can reach loopback by a DNS name of its own, and then need not send Origin.
    const std::string host = HostNameIn(request.Header("host"));
    if (NamesLoopback(host) || std::ranges::count(settings_.Get()->allowed_hosts, host) > 0)
      return AccessKey{.patterns = {{"*", Permission::kWrite}}};
    return Refusal(
        Concat("Without keys, the host name ", Quote(absl::CHexEscape(host)),
               " is refused; use localhost, or allow it with hexad dynamodb --allow-host"));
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
