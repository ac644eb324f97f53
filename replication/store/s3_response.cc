#include "replication/store/s3_response.h"

#include <algorithm>
#include <pugixml.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace hexad::backup {
namespace {

using Code = absl::StatusCode;

struct S3Cause {
  std::string_view name;
  Code code;
  const char* advice;
};

constexpr char kWrongRegion[] =
    "the bucket is in another region or at another endpoint: set AWS_REGION and the endpoint to "
    "match";
constexpr char kBadToken[] = "the session token is invalid or has expired: renew the credentials";
constexpr char kStoreFull[] = "the store is full: raise its quota, or keep fewer backups";
constexpr char kTryLater[] = "the store is failing or overloaded: try again later";

constexpr S3Cause kS3Causes[] = {
    {"NoSuchKey", Code::kNotFound, "the object is missing"},
    {"NoSuchBucket", Code::kFailedPrecondition,
     "the bucket does not exist: create it, or correct the URL"},
    {"InvalidAccessKeyId", Code::kPermissionDenied,
     "the store does not know the access key: check AWS_ACCESS_KEY_ID and the endpoint"},
    {"SignatureDoesNotMatch", Code::kPermissionDenied,
     "the secret does not match the access key: check AWS_SECRET_ACCESS_KEY"},
    {"ExpiredToken", Code::kPermissionDenied, kBadToken},
    {"InvalidToken", Code::kPermissionDenied, kBadToken},
    {"TokenRefreshRequired", Code::kPermissionDenied, kBadToken},
    {"RequestTimeTooSkewed", Code::kFailedPrecondition,
     "this machine's clock differs too much from the store's: correct it"},
    {"AuthorizationHeaderMalformed", Code::kFailedPrecondition, kWrongRegion},
    {"IllegalLocationConstraintException", Code::kFailedPrecondition, kWrongRegion},
    {"InvalidObjectState", Code::kFailedPrecondition,
     "the object is in an archival storage class: restore it there first, and remove the bucket's "
     "transition rule"},
    {"QuotaExceeded", Code::kResourceExhausted, kStoreFull},  // Ceph
    {"XMinioAdminBucketQuotaExceeded", Code::kResourceExhausted, kStoreFull},
    // Transient, although their HTTP status is 4xx.
    {"RequestTimeout", Code::kUnavailable, kTryLater},
    {"OperationAborted", Code::kUnavailable, kTryLater},
    {"IncompleteBody", Code::kUnavailable, kTryLater},
    {"BadDigest", Code::kUnavailable, kTryLater},
    {"XAmzContentSHA256Mismatch", Code::kUnavailable, kTryLater},
};

S3Cause FindS3Cause(long http_status, std::string_view name) {
  for (const S3Cause& cause : kS3Causes) {
    if (cause.name == name) return cause;
  }
  if (http_status / 100 == 3) return {name, Code::kFailedPrecondition, kWrongRegion};
  if (http_status == 507) return {name, Code::kResourceExhausted, kStoreFull};
  if (http_status == 401 || http_status == 403) {
    return {name, Code::kPermissionDenied,
            "check that the credentials may put, get, list and delete objects in the bucket"};
  }
  if (http_status == 408 || http_status == 429 || (http_status >= 500 && http_status != 501)) {
    return {name, Code::kUnavailable, kTryLater};
  }
  return {name, Code::kFailedPrecondition, "check that the endpoint is an S3 service"};
}

std::string PrintableText(std::string_view text) {
  std::string shown(text.substr(0, 300));
  std::ranges::replace_if(shown, [](char c) { return !absl::ascii_isprint(c); }, '?');
  return shown;
}

}  // namespace

absl::StatusOr<S3Page> ParseS3Page(std::string_view xml) {
  const auto invalid = [](const char* why) {
    return absl::UnavailableError(absl::StrCat(
        "the listing is invalid (", why, "); check that the endpoint supports ListObjectsV2"));
  };
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_buffer(xml.data(), xml.size());
  if (!parsed) return invalid(parsed.description());
  const pugi::xml_node root = document.child("ListBucketResult");
  const std::string_view truncated = root.child_value("IsTruncated");
  if (truncated != "true" && truncated != "false") return invalid("no IsTruncated");
  S3Page page;
  for (const pugi::xml_node entry : root.children("Contents")) {
    page.keys.emplace_back(entry.child_value("Key"));
  }
  for (const pugi::xml_node entry : root.children("CommonPrefixes")) {
    page.common_prefixes.emplace_back(entry.child_value("Prefix"));
  }
  if (truncated == "true") {
    page.next_token = root.child_value("NextContinuationToken");
    if (page.next_token.empty()) return invalid("no NextContinuationToken");
  }
  return page;
}

absl::Status S3Error(long http_status, std::string_view body) {
  pugi::xml_document document;
  // Proxies answer with HTML or nothing. Then the HTTP status decides.
  const pugi::xml_node error =
      document.load_buffer(body.data(), body.size()) ? document.child("Error") : pugi::xml_node();
  const S3Cause cause = FindS3Cause(http_status, error.child_value("Code"));
  std::string details = absl::StrCat("HTTP ", http_status);
  for (const char* field : {"Code", "Message", "Region", "Endpoint"}) {
    const std::string text = PrintableText(error.child_value(field));
    if (!text.empty()) absl::StrAppend(&details, ", ", absl::AsciiStrToLower(field), " ", text);
  }
  return {cause.code, absl::StrCat(cause.advice, " (", details, ")")};
}

}  // namespace hexad::backup
