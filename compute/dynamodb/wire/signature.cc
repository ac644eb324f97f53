#include "compute/dynamodb/wire/signature.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "compute/dynamodb/values/error.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view kScopeEnd = "/dynamodb/aws4_request";
constexpr char kTimeFormat[] = "%E4Y%m%dT%H%M%SZ";
constexpr absl::Duration kMaxSkew = absl::Minutes(15);

using Digest = std::array<uint8_t, SHA256_DIGEST_LENGTH>;

std::string HexSha256(std::string_view text) {
  Digest digest{};
  INVARIANT(SHA256(reinterpret_cast<const uint8_t*>(text.data()), text.size(), digest.data()) !=
            nullptr);
  return absl::BytesToHexString(std::string(digest.begin(), digest.end()));
}

std::string Hmac(const std::string& key, std::string_view text) {
  Digest digest{};
  INVARIANT(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                 reinterpret_cast<const uint8_t*>(text.data()), text.size(), digest.data(),
                 nullptr) != nullptr);
  return {digest.begin(), digest.end()};
}

// Also a path that is encoded already, as for every service but S3.
std::string EncodePath(std::string_view path) {
  std::string encoded;
  for (const char byte : path) {
    const bool is_plain = absl::ascii_isalnum(static_cast<uint8_t>(byte)) ||
                          std::string_view("/-._~").find(byte) != std::string_view::npos;
    encoded +=
        is_plain ? std::string(1, byte) : absl::StrFormat("%%%02X", static_cast<uint8_t>(byte));
  }
  return encoded;
}

std::set<std::string> SignedNames(const Signature& signature) {
  return absl::StrSplit(std::string(signature.header_names), ';');
}

std::string CanonicalHeaders(const HttpRequest& request, const std::set<std::string>& names) {
  std::map<std::string_view, std::vector<std::string>> values;
  for (const auto& [name, value] : request.headers) {
    if (names.contains(name)) absl::RemoveExtraAsciiWhitespace(&values[name].emplace_back(value));
  }
  std::string lines;
  for (const auto& [name, all] : values) lines += Concat(name, ":", absl::StrJoin(all, ","), "\n");
  return lines;
}

std::string ExpectedDigest(const Signature& signature, const HttpRequest& request,
                           const std::string& secret) {
  const std::string canonical = Concat(request.method, "\n", EncodePath(request.target), "\n\n",
                                       CanonicalHeaders(request, SignedNames(signature)), "\n",
                                       signature.header_names, "\n", HexSha256(request.body));
  std::string key = "AWS4" + secret;
  for (const absl::string_view part : absl::StrSplit(std::string(signature.scope), '/'))
    key = Hmac(key, std::string(part));
  return absl::BytesToHexString(
      Hmac(key, Concat(kAlgorithm, "\n", request.Header("x-amz-date"), "\n", signature.scope, "\n",
                       HexSha256(canonical))));
}

std::string_view ValueAfter(std::string_view header, std::string_view label) {
  const size_t at = header.find(label);
  if (at == std::string_view::npos) return {};
  header.remove_prefix(at + label.size());
  return header.substr(0, header.find_first_of(", "));
}

absl::Status Incomplete(const std::string& why) {
  return ApiError("IncompleteSignatureException", why);
}

}  // namespace

absl::StatusOr<Signature> Signature::Of(const HttpRequest& request) {
  const std::string_view header = request.Header("authorization");
  if (header.empty())
    return ApiError("MissingAuthenticationTokenException",
                    "The request is not signed; hexad dynamodb prints a key");
  const std::string_view credential = ValueAfter(header, "Credential=");
  if (!header.starts_with(kAlgorithm) || std::ranges::count(credential, '/') != 4 ||
      !credential.ends_with(kScopeEnd)) {
    return Incomplete("The request needs a Signature Version 4 for the service dynamodb");
  }
  const size_t slash = credential.find('/');
  return Signature{credential.substr(0, slash), credential.substr(slash + 1),
                   ValueAfter(header, "SignedHeaders="), ValueAfter(header, "Signature=")};
}

absl::Status Signature::Verify(const HttpRequest& request, const std::string& secret,
                               absl::Time now) const {
  const std::set<std::string> names = SignedNames(*this);
  for (const char* name : {"host", "x-amz-target"}) {
    if (!request.Header(name).empty() && !names.contains(name))
      return Incomplete(Concat("The signature must cover the header ", name));
  }
  const std::string date(request.Header("x-amz-date"));
  absl::Time signed_at;
  if (!absl::ParseTime(kTimeFormat, date, &signed_at, nullptr) ||
      !scope.starts_with(date.substr(0, 8) + "/")) {
    return Incomplete(
        "X-Amz-Date must be a time such as 20270131T120000Z, on the credential's day");
  }
  if (absl::AbsDuration(now - signed_at) > kMaxSkew) {
    return ApiError(
        "InvalidSignatureException",
        Concat("The signature's time is more than 15 minutes from the server's, ",
               absl::FormatTime(kTimeFormat, now, absl::UTCTimeZone()), "; check both clocks"));
  }
  const std::string expected = ExpectedDigest(*this, request, secret);
  if (digest.size() == expected.size() &&
      CRYPTO_memcmp(digest.data(), expected.data(), digest.size()) == 0)
    return absl::OkStatus();
  return ApiError("InvalidSignatureException",
                  "The signature does not match; check the secret key, and that no proxy changes "
                  "the path or Host");
}

void SignRequest(HttpRequest& request, const std::string& key_id, const std::string& secret,
                 absl::Time now, std::string_view region) {
  const std::string date = absl::FormatTime(kTimeFormat, now, absl::UTCTimeZone());
  request.headers.emplace_back("x-amz-date", date);
  std::set<std::string> sorted;
  for (const auto& [name, value] : request.headers) sorted.insert(name);
  const std::string names = absl::StrJoin(sorted, ";");
  const std::string scope = Concat(date.substr(0, 8), "/", region, kScopeEnd);
  const std::string digest = ExpectedDigest({key_id, scope, names, {}}, request, secret);
  request.headers.emplace_back("authorization",
                               Concat(kAlgorithm, " Credential=", key_id, "/", scope,
                                      ", SignedHeaders=", names, ", Signature=", digest));
}

}  // namespace hexad::dynamodb
