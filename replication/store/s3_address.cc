#include "replication/store/s3_address.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "process/status_macros.h"
#include "replication/store/amazon_endpoints.h"

namespace hexad::backup {
namespace {

// Half of S3's limit for a key.
constexpr size_t kMaxPrefixBytes = 512;
constexpr size_t kMaxHostBytes = 255;

bool IsAlphanumericOr(absl::string_view text, absl::string_view others) {
  return std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(c) || others.find(c) != absl::string_view::npos;
  });
}

absl::Status CredentialsInUrl(const char* what) {
  return absl::InvalidArgumentError(
      absl::StrCat(what, " must not contain a user or password; set AWS_ACCESS_KEY_ID and ",
                   "AWS_SECRET_ACCESS_KEY, or use a credentials file"));
}

absl::Status ParseBucketAndPrefix(absl::string_view url, S3Address& address) {
  if (!absl::ConsumePrefix(&url, "s3://")) {
    return absl::InvalidArgumentError("an S3 URL is s3://BUCKET/PREFIX");
  }
  const absl::string_view bucket = url.substr(0, url.find('/'));
  if (absl::StrContains(bucket, '@')) return CredentialsInUrl("the URL");
  if (bucket.empty() || bucket.size() > kMaxHostBytes || !absl::ascii_isalnum(bucket.front()) ||
      !IsAlphanumericOr(bucket, ".-_")) {
    return absl::InvalidArgumentError(
        "the URL must be s3://BUCKET/PREFIX, and a bucket's name has only letters, digits, '.', "
        "'-' and '_'; a server's address belongs in the endpoint");
  }
  address.bucket = std::string(bucket);
  for (const auto part : absl::StrSplit(url.substr(bucket.size()), '/', absl::SkipEmpty())) {
    if (part == "." || part == ".." || std::ranges::any_of(part, absl::ascii_iscntrl)) {
      return absl::InvalidArgumentError(
          "the URL's prefix has a control character, or a part that is '.' or '..'; remove it");
    }
    absl::StrAppend(&address.prefix, part, "/");
  }
  if (address.prefix.size() <= kMaxPrefixBytes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the URL's prefix exceeds ", kMaxPrefixBytes, " bytes; shorten it"));
}

// Sets is_loopback. Returns false unless it is HOST[:PORT].
bool ParseAuthority(const std::string& authority, S3Address& address) {
  const size_t colon = authority.rfind(':');
  const bool has_port = colon != std::string::npos && !authority.ends_with(']');
  if (has_port) {
    const std::string digits = authority.substr(colon + 1);
    int port = 0;
    if (!std::ranges::all_of(digits, absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &port) ||
        port < 1 || port > 65535) {
      return false;
    }
  }
  const std::string host = has_port ? authority.substr(0, colon) : authority;
  if (host.empty() || host.size() > kMaxHostBytes) return false;
  if (host.starts_with('[') && host.ends_with(']')) {
    const std::string inner = host.substr(1, host.size() - 2);
    in6_addr v6 = {};
    if (!IsAlphanumericOr(inner, ":.") || inet_pton(AF_INET6, inner.c_str(), &v6) != 1)
      return false;
    address.is_loopback = IN6_IS_ADDR_LOOPBACK(&v6);
    return true;
  }
  in_addr v4 = {};
  address.is_loopback = host == "localhost" || host.ends_with(".localhost") ||
                        (inet_aton(host.c_str(), &v4) != 0 && ntohl(v4.s_addr) >> 24 == 127);
  return absl::ascii_isalnum(host.front()) && IsAlphanumericOr(host, ".-_");
}

absl::Status ParseEndpoint(absl::string_view endpoint, S3Address& address) {
  if (absl::StrContains(endpoint, '@')) return CredentialsInUrl("the endpoint");
  const size_t separator = endpoint.find("://");
  const std::string scheme = absl::AsciiStrToLower(endpoint.substr(0, separator));
  if (separator == absl::string_view::npos || (scheme != "http" && scheme != "https")) {
    return absl::InvalidArgumentError("the endpoint must start with https:// or http://");
  }
  endpoint.remove_prefix(separator + 3);
  const bool is_virtual_host = absl::ConsumePrefix(&endpoint, "{bucket}.");
  std::string authority = absl::AsciiStrToLower(endpoint.substr(0, endpoint.find('/')));
  const absl::string_view path = endpoint.substr(authority.size());
  if (is_virtual_host) authority = address.bucket + "." + authority;
  if (!ParseAuthority(authority, address) || !IsAlphanumericOr(path, "/-._~") ||
      absl::StrContains(path, "/.")) {
    return absl::InvalidArgumentError(
        "the endpoint must be https://HOST[:PORT][/PATH], or the same with http://");
  }
  address.origin = scheme + "://" + authority;
  for (const auto part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    absl::StrAppend(&address.bucket_path, "/", part);
  }
  if (!is_virtual_host) absl::StrAppend(&address.bucket_path, "/", address.bucket);
  return absl::OkStatus();
}

}  // namespace

std::string S3Address::ObjectUrl(const std::string& name) const {
  return absl::StrCat(origin, bucket_path, "/",
                      absl::StrReplaceAll(PercentEncode(prefix + name), {{"%2F", "/"}}));
}

std::string S3Address::BucketUrl(const std::string& query) const {
  return absl::StrCat(origin, bucket_path.empty() ? "/" : bucket_path, "?", query);
}

absl::StatusOr<S3Address> ParseS3Address(const std::string& url, const std::string& endpoint,
                                         const std::string& region) {
  S3Address address;
  RETURN_IF_ERROR(ParseBucketAndPrefix(url, address));
  if (region.empty() || region.size() > 63 || !IsAlphanumericOr(region, "-_")) {
    return absl::InvalidArgumentError(
        "the region must be a name such as us-east-1; see AWS_REGION");
  }
  address.region = region;
  RETURN_IF_ERROR(ParseEndpoint(
      endpoint.empty() ? AmazonS3Endpoint(address.bucket, region, EndpointVariant::kStandard)
                       : endpoint,
      address));
  return address;
}

std::string PercentEncode(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (IsAlphanumericOr({&c, 1}, "-._~")) {
      encoded += c;
    } else {
      absl::StrAppendFormat(&encoded, "%%%02X", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

}  // namespace hexad::backup
