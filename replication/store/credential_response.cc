#include "replication/store/credential_response.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace hexad::backup {
namespace {

constexpr size_t kMaxCredentialBytes = size_t{16} << 10;
constexpr size_t kMaxStsErrorBytes = 300;

// `field` returns the text of a field, or "".
template <class Field>
absl::StatusOr<S3Credentials> CredentialsFrom(const Field& field, const std::string& source) {
  S3Credentials credentials{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  if (credentials.session_token.empty()) credentials.session_token = field("Token");
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return absl::InvalidArgumentError(source + " returned no AccessKeyId and SecretAccessKey");
  }
  if (const std::string expiration = field("Expiration"); !expiration.empty()) {
    std::string error;
    if (!absl::ParseTime(absl::RFC3339_full, expiration, &credentials.expires.emplace(), &error)) {
      return absl::InvalidArgumentError(source +
                                        " returned an Expiration unlike 2026-01-31T12:00:00Z");
    }
  }
  return CheckCredentials(std::move(credentials), source);
}

}  // namespace

absl::StatusOr<S3Credentials> CheckCredentials(S3Credentials credentials,
                                               const std::string& source) {
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        source, " has no ",
        credentials.access_key_id.empty() ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY",
        "; S3 needs an access key and its secret, a role or a credential_process. For this ",
        "machine's EC2 role, pass --instance-role"));
  }
  for (const std::string* value :
       {&credentials.access_key_id, &credentials.secret_access_key, &credentials.session_token}) {
    if (value->size() > kMaxCredentialBytes || !std::ranges::all_of(*value, absl::ascii_isgraph)) {
      return absl::InvalidArgumentError(
          source + " has a credential that is too long, or has a blank or a non-ASCII character; " +
          "copy it again");
    }
  }
  return credentials;
}

absl::StatusOr<S3Credentials> ParseJsonCredentials(std::string_view json,
                                                   const std::string& source) {
  const auto document = nlohmann::json::parse(json, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) return absl::InvalidArgumentError(source + " returned no JSON object");
  const auto field = [&](const char* name) {
    const auto found = document.find(name);
    return found != document.end() && found->is_string() ? found->get<std::string>() : "";
  };
  return CredentialsFrom(field, source);
}

absl::StatusOr<S3Credentials> ParseXmlCredentials(std::string_view xml, const std::string& source) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) {
    return absl::InvalidArgumentError(source + " returned no XML");
  }
  const pugi::xml_node credentials = document.find_node(
      [](pugi::xml_node node) { return std::string_view(node.name()) == "Credentials"; });
  return CredentialsFrom(
      [&](const char* name) { return std::string(credentials.child_value(name)); }, source);
}

std::string DescribeStsError(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return "";
  const pugi::xml_node error = document.child("ErrorResponse").child("Error");
  if (error.empty()) return "";
  std::string text =
      absl::StrCat(", ", error.child_value("Code"), ": ", error.child_value("Message"))
          .substr(0, kMaxStsErrorBytes);
  std::ranges::replace_if(text, [](char c) { return !absl::ascii_isprint(c); }, '?');
  return text;
}

bool IsTransientStsError(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return false;
  const std::string_view code = document.child("ErrorResponse").child("Error").child_value("Code");
  return code == "Throttling" || code == "ThrottlingException" || code == "RequestLimitExceeded" ||
         code == "IDPCommunicationError";
}

}  // namespace hexad::backup
