#include "replication/store/secret_files.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "quorum/base/hex.h"
#include "replication/store/durable_file.h"

namespace hexad::backup {
namespace {

constexpr size_t kMaxSecretFileBytes = size_t{1} << 20;
constexpr size_t kMaxCredentialBytes = size_t{16} << 10;
constexpr size_t kKeyDigits = 2 * sizeof(SecretKey::bytes);

struct SecretLine {
  std::string where;  // "FILE:LINE: "
  std::string text;   // not empty; without blanks around it, and without a comment
};

absl::string_view WithoutComment(absl::string_view line) {
  for (size_t i = 0; i < line.size(); ++i) {
    const bool starts_word = i == 0 || absl::ascii_isspace(line[i - 1]);
    if (starts_word && (line[i] == '#' || line[i] == ';')) return line.substr(0, i);
  }
  return line;
}

absl::StatusOr<std::vector<SecretLine>> SecretLines(std::string_view text,
                                                    const std::string& path) {
  if (text.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(path + ": the file is binary or UTF-16; save it as UTF-8");
  }
  // A byte order mark, and the no-break space of text that was copied from a web page.
  const std::string plain = absl::StrReplaceAll(
      std::string(text), {{"\xef\xbb\xbf", ""}, {"\xc2\xa0", " "}, {"\r\n", "\n"}, {"\r", "\n"}});
  std::vector<SecretLine> lines;
  size_t number = 0;
  for (absl::string_view line : absl::StrSplit(plain, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(WithoutComment(line));
    if (!line.empty()) lines.push_back({absl::StrCat(path, ":", number, ": "), std::string(line)});
  }
  return lines;
}

std::string Unquoted(absl::string_view value) {
  value = absl::StripAsciiWhitespace(value);
  if (value.size() >= 2 && value.front() == value.back() &&
      (value.front() == '"' || value.front() == '\'')) {
    value = value.substr(1, value.size() - 2);
  }
  return std::string(value);
}

absl::StatusOr<S3Credentials> CheckCredentials(S3Credentials credentials,
                                               const std::string& source) {
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        source, " has no ",
        credentials.access_key_id.empty() ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY",
        "; S3 needs an access key and its secret (roles and single sign-on are not supported)"));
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

std::string* CredentialField(S3Credentials& credentials, absl::string_view setting) {
  const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(setting));
  if (name == "aws_access_key_id") return &credentials.access_key_id;
  if (name == "aws_secret_access_key") return &credentials.secret_access_key;
  const bool is_token = name == "aws_session_token" || name == "aws_security_token";
  return is_token ? &credentials.session_token : nullptr;
}

}  // namespace

absl::StatusOr<SecretKey> ParseKeyFile(std::string_view text, const std::string& path) {
  const auto lines = SecretLines(text, path);
  if (!lines.ok()) return lines.status();
  const auto refuse = [](const std::string& cause) {
    return absl::InvalidArgumentError(
        cause + "; a key file has one line of 64 hex digits. Check the path, or use another copy");
  };
  if (lines->empty()) return refuse(path + ": the file has no key");
  const auto& [where, digits] = lines->front();
  const auto bad = std::ranges::find_if_not(digits, absl::ascii_isxdigit);
  if (bad != digits.end()) {
    return refuse(absl::StrCat(where, "character ", bad - digits.begin() + 1, " is no hex digit"));
  }
  if (digits.size() != kKeyDigits) {
    return refuse(absl::StrCat(where, "the key has ", digits.size(), " digits"));
  }
  if (lines->size() > 1) return refuse((*lines)[1].where + "more text follows the key");
  return SecretKey::FromBytes(BytesOfHex(digits).value());
}

absl::StatusOr<SecretKey> ReadKeyFile(const std::string& path) {
  const auto file = ReadRegularFile(path, kMaxSecretFileBytes);
  if (file.ok()) return ParseKeyFile(file->bytes, path);
  return absl::Status(file.status().code(),
                      absl::StrCat(file.status().message(), "; name the archive's key file"));
}

absl::StatusOr<KeyFile> ReadOrCreateKeyFile(const std::string& path) {
  absl::StatusOr<SecretKey> key = ReadKeyFile(path);
  if (absl::IsNotFound(key.status())) {
    const SecretKey fresh = SecretKey::Random();
    const std::string text =
        absl::StrCat("# Hexad backup key. Nothing can be restored without it: keep a copy.\n",
                     absl::BytesToHexString(fresh.ToBytes()), "\n");
    absl::Status status = WriteSecretFile(path, text, IfExists::kFail);
    if (status.ok()) return KeyFile{fresh, true};
    if (!absl::IsAlreadyExists(status)) return status;
    key = ReadKeyFile(path);
  }
  if (!key.ok()) return key.status();
  return KeyFile{*key, false};
}

absl::StatusOr<S3Credentials> ParseCredentials(std::string_view text, const std::string& path,
                                               const std::string& profile) {
  const auto lines = SecretLines(text, path);
  if (!lines.ok()) return lines.status();
  const std::string wanted = profile.empty() ? "default" : profile;
  std::string section = "default";
  bool found = false;
  S3Credentials credentials;
  for (const auto& [where, line] : *lines) {
    if (line.starts_with('[') && line.ends_with(']')) {
      const absl::string_view name = absl::string_view(line).substr(1, line.size() - 2);
      section = Unquoted(absl::StripPrefix(absl::StripAsciiWhitespace(name), "profile "));
      found = found || section == wanted;
      continue;
    }
    const size_t separator = line.find_first_of("=:");
    if (separator == std::string::npos) {
      return absl::InvalidArgumentError(where + "expected [PROFILE] or NAME = VALUE");
    }
    if (section != wanted) continue;
    found = true;
    const absl::string_view name = absl::string_view(line).substr(0, separator);
    std::string* field = CredentialField(credentials, absl::StripPrefix(name, "export "));
    if (field == nullptr) continue;
    const std::string value = Unquoted(line.substr(separator + 1));
    if (!field->empty() && *field != value) {
      return absl::InvalidArgumentError(where + "the profile sets this twice; remove one of them");
    }
    *field = value;
  }
  if (!found) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " has no profile [", wanted, "]; add it, or set AWS_PROFILE"));
  }
  return CheckCredentials(credentials, absl::StrCat("profile [", wanted, "] of ", path));
}

std::string FormatCredentials(const S3Credentials& credentials) {
  // Quoted, since a secret may itself start with a quote or '#'.
  return absl::StrCat("[default]\naws_access_key_id = \"", credentials.access_key_id,
                      "\"\naws_secret_access_key = \"", credentials.secret_access_key,
                      "\"\naws_session_token = \"", credentials.session_token, "\"\n");
}

absl::StatusOr<S3Credentials> LoadCredentials(const std::string& path, const std::string& profile) {
  if (path.empty()) {
    return CheckCredentials(
        {EnvironmentValue("AWS_ACCESS_KEY_ID"), EnvironmentValue("AWS_SECRET_ACCESS_KEY"),
         EnvironmentValue("AWS_SESSION_TOKEN")},
        "the environment");
  }
  const auto file = ReadRegularFile(path, kMaxSecretFileBytes);
  if (!file.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("no S3 credentials: ", file.status().message(),
                     "; provide that file, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"));
  }
  if ((file->mode & 077) != 0) {
    return absl::InvalidArgumentError("other users can access the credentials file " + path +
                                      "; give it mode 600 with chmod");
  }
  return ParseCredentials(file->bytes, path, profile);
}

std::string EnvironmentValue(const char* variable) {
  const char* value = std::getenv(variable);
  return value == nullptr ? "" : std::string(absl::StripAsciiWhitespace(value));
}

}  // namespace hexad::backup
