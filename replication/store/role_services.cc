#include "replication/store/role_services.h"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "replication/store/amazon_endpoints.h"
#include "replication/store/s3_address.h"
#include "replication/store/s3_client.h"
#include "replication/store/secret_files.h"

namespace hexad::backup {
namespace {

constexpr long kRoleTimeoutMs = 10'000;
constexpr long kRoleConnectTimeoutMs = 3'000;
constexpr size_t kMaxRoleResponseBytes = size_t{256} << 10;
constexpr char kMetadataService[] = "http://169.254.169.254";
// Of ECS, and of EKS Pod Identity.
constexpr std::array<std::string_view, 3> kContainerOrigins = {
    "http://169.254.170.2", "http://169.254.170.23", "http://[fd00:ec2::23]"};

struct RoleRequest {
  std::string service;  // for messages
  std::string url;
  const char* method = "GET";
  std::string form = {};  // the body of a POST
  std::vector<std::string> headers = {};
  const S3Credentials* signer = nullptr;
  bool may_use_proxy = false;
};

size_t AppendResponse(char* data, size_t, size_t count, void* body) {
  std::string& bytes = *static_cast<std::string*>(body);
  if (bytes.size() + count > kMaxRoleResponseBytes) return CURL_WRITEFUNC_ERROR;
  bytes.append(data, count);
  return count;
}

int AbortIfStopped(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

// Nothing is opened.
absl::StatusOr<S3Address> OriginOf(const RoleRequest& request) {
  const size_t path = request.url.find_first_of("/?", request.url.find("://") + 3);
  auto address = ParseS3Address("s3://any", request.url.substr(0, path), "any");
  if (address.ok()) return address;
  return absl::InvalidArgumentError(
      absl::StrCat(request.service, ": ", address.status().message()));
}

absl::StatusCode FailureCode(CURLcode code, long http_status, std::string_view body) {
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
    return absl::StatusCode::kFailedPrecondition;
  }
  const bool is_transient = code != CURLE_OK || http_status == 408 || http_status == 429 ||
                            http_status >= 500 || IsTransientStsError(body);
  return is_transient ? absl::StatusCode::kUnavailable : absl::StatusCode::kPermissionDenied;
}

absl::StatusOr<std::string> Send(const RoleServices& services, const RoleRequest& request) {
  ASSIGN_OR_RETURN(const auto origin, OriginOf(request));
  InitializeCurl();
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy(curl_easy_init(),
                                                                 curl_easy_cleanup);
  INVARIANT(easy != nullptr);
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(nullptr, curl_slist_free_all);
  for (const std::string& header : request.headers) {
    if (!std::ranges::all_of(header, absl::ascii_isprint)) {
      return absl::InvalidArgumentError("the token for " + request.service + " is not one line");
    }
    headers.reset(curl_slist_append(headers.release(), header.c_str()));
    INVARIANT(headers != nullptr);
  }
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(easy.get(), option, value);
  };
  std::string body;
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_CUSTOMREQUEST, request.method);
  set(CURLOPT_HTTPHEADER, headers.get());
  set(CURLOPT_WRITEFUNCTION, &AppendResponse);
  set(CURLOPT_WRITEDATA, &body);
  set(CURLOPT_XFERINFOFUNCTION, &AbortIfStopped);
  set(CURLOPT_XFERINFODATA, &services.stop);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT_MS, kRoleTimeoutMs);
  set(CURLOPT_CONNECTTIMEOUT_MS, kRoleConnectTimeoutMs);
  if (std::string_view(request.method) != "GET") set(CURLOPT_POSTFIELDS, request.form.c_str());
  if (origin.is_loopback || !request.may_use_proxy) set(CURLOPT_PROXY, "");
  if (!services.ca_bundle.empty()) set(CURLOPT_CAINFO, services.ca_bundle.c_str());
  if (request.signer != nullptr) {
    set(CURLOPT_AWS_SIGV4, ("aws:amz:" + services.region + ":sts").c_str());
    set(CURLOPT_USERNAME, request.signer->access_key_id.c_str());
    set(CURLOPT_PASSWORD, request.signer->secret_access_key.c_str());
  }
  if (code == CURLE_OK) code = curl_easy_perform(easy.get());
  if (code == CURLE_ABORTED_BY_CALLBACK) return absl::CancelledError("interrupted");
  long status = 0;
  curl_easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
  if (code == CURLE_OK && status == 200) return body;
  return absl::Status(
      FailureCode(code, status, body),
      absl::StrCat("no credentials from ", request.service, " at ", origin.origin, ": ",
                   code != CURLE_OK ? curl_easy_strerror(code)
                                    : absl::StrCat("HTTP ", status, DescribeStsError(body))));
}

// It is read for each request, because the platform replaces it.
absl::StatusOr<std::string> ReadToken(const std::string& path) {
  const auto file = ReadSecretFile(path);
  if (!file.ok()) return absl::InvalidArgumentError(file.status().message());
  return std::string(absl::StripAsciiWhitespace(file->bytes));
}

absl::StatusOr<S3Credentials> AskSts(const RoleServices& services, const AwsProfile& profile,
                                     const std::string& action, RoleRequest request) {
  if (profile.Get("role_arn").empty()) {
    return absl::InvalidArgumentError(profile.where + " has no role_arn (AWS_ROLE_ARN)");
  }
  request.service = "STS";
  request.method = "POST";
  request.may_use_proxy = true;
  request.url = services.sts_endpoint;
  if (request.url.empty()) {
    ASSIGN_OR_RETURN(request.url, StsEndpointOf(profile, services.region));
  }
  request.headers.emplace_back("Content-Type: application/x-www-form-urlencoded");
  const std::string session = profile.Get("role_session_name");
  request.form = absl::StrCat(
      "Action=", action, "&Version=2011-06-15&RoleArn=", PercentEncode(profile.Get("role_arn")),
      "&RoleSessionName=", session.empty() ? "hexad" : PercentEncode(session), request.form);
  if (const std::string seconds = profile.Get("duration_seconds"); !seconds.empty()) {
    absl::StrAppend(&request.form, "&DurationSeconds=", PercentEncode(seconds));
  }
  const auto xml = Send(services, request);
  return xml.ok() ? ParseXmlCredentials(*xml, request.service) : xml.status();
}

}  // namespace

absl::StatusOr<S3Credentials> RoleServices::AssumeRole(const AwsProfile& profile,
                                                       const S3Credentials& caller) const {
  RoleRequest request{.service = {}, .url = {}, .signer = &caller};
  if (const std::string id = profile.Get("external_id"); !id.empty()) {
    request.form = "&ExternalId=" + PercentEncode(id);
  }
  if (!caller.session_token.empty()) {
    request.headers.push_back("x-amz-security-token: " + caller.session_token);
  }
  return AskSts(*this, profile, "AssumeRole", std::move(request));
}

absl::StatusOr<S3Credentials> RoleServices::AssumeRoleWithWebIdentity(
    const AwsProfile& profile) const {
  ASSIGN_OR_RETURN(const auto token, ReadToken(profile.Get("web_identity_token_file")));
  return AskSts(*this, profile, "AssumeRoleWithWebIdentity",
                {.service = {}, .url = {}, .form = "&WebIdentityToken=" + PercentEncode(token)});
}

absl::StatusOr<S3Credentials> RoleServices::AskContainer(const AwsProfile& profile) const {
  RoleRequest request{"the container's endpoint", profile.Get("container_credentials_uri")};
  ASSIGN_OR_RETURN(const auto origin, OriginOf(request));
  if (!origin.is_loopback && !origin.origin.starts_with("https://") &&
      std::ranges::count(kContainerOrigins, origin.origin) == 0) {
    return absl::InvalidArgumentError(
        "the container's endpoint must use https://, loopback, or the address of ECS or EKS");
  }
  const std::string file = profile.Get("container_authorization_token_file");
  ASSIGN_OR_RETURN(const auto token,
                   file.empty() ? profile.Get("container_authorization_token") : ReadToken(file));
  if (!token.empty()) request.headers.push_back("Authorization: " + token);
  const auto json = Send(*this, request);
  return json.ok() ? ParseJsonCredentials(*json, request.service) : json.status();
}

absl::StatusOr<S3Credentials> RoleServices::AskInstance(const AwsProfile& profile) const {
  const std::string service = "the instance metadata service";
  const std::string endpoint = profile.Get("ec2_metadata_service_endpoint");
  const std::string base = absl::StrCat(
      endpoint.empty() ? kMetadataService : absl::StripSuffix(endpoint, "/"), "/latest/");
  ASSIGN_OR_RETURN(const auto token,
                   Send(*this, {.service = service,
                                .url = base + "api/token",
                                .method = "PUT",
                                .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 60"}}));
  RoleRequest request{.service = service,
                      .url = base + "meta-data/iam/security-credentials/",
                      .headers = {"X-aws-ec2-metadata-token: " + token}};
  ASSIGN_OR_RETURN(const auto role, Send(*this, request));
  request.url += PercentEncode(std::string(absl::StripAsciiWhitespace(role)));
  const auto json = Send(*this, request);
  return json.ok() ? ParseJsonCredentials(*json, service) : json.status();
}

}  // namespace hexad::backup
