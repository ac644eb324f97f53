#include "servers/engines/server_secrets.h"

#include <algorithm>
#include <ctime>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "proto/tls/certificate.h"

namespace hexad::servers {
namespace {

constexpr size_t kMaxPasswordLength = 256;

absl::Status UnusableSecret(const char* secret, const std::string& why) {
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("cannot use the server's ", secret), why,
       "replace the file; hexad init issues a new bundle, and hexad join installs it"});
}

}  // namespace

absl::StatusOr<std::string> ReadServerCertificate(const std::string& secrets_dir,
                                                  std::string_view engine) {
  const auto files = proto::tls::ReadCertificateFiles(secrets_dir);
  const auto checked = files.ok()
                           ? proto::tls::CheckCertificate(*files, secrets_dir, std::time(nullptr))
                           : files.status();
  if (!checked.ok()) return UnusableSecret("certificate", std::string(checked.status().message()));
  return checked->files.certificate + checked->files.key +
         (engine == "mysql" ? checked->files.ca : "");
}

absl::StatusOr<std::string> ReadServerPassword(const std::string& secrets_dir) {
  const std::string path = secrets_dir + "/password";
  const auto unusable = [&path](const std::string& why) {
    return UnusableSecret("password", absl::StrCat(path, why));
  };
  const std::string rule = absl::StrCat(" must be one line of at most ", kMaxPasswordLength,
                                        " printable ASCII characters");
  std::error_code error;
  const auto bytes = std::filesystem::file_size(path, error);
  if (error) return unusable(": " + error.message());
  if (bytes > 2 * kMaxPasswordLength) return unusable(rule);
  const auto text = hexad::process::ReadFile(path);
  if (!text.ok()) return UnusableSecret("password", std::string(text.status().message()));
  std::string password(absl::StripSuffix(absl::StripSuffix(*text, "\n"), "\r"));
  if (absl::StripAsciiWhitespace(password).empty()) return unusable(" is empty");
  if (password.size() > kMaxPasswordLength || !std::ranges::all_of(password, absl::ascii_isprint)) {
    return unusable(rule);
  }
  return password;
}

std::string WithoutPassword(const std::string& text, const std::string& secrets_dir) {
  return absl::StrReplaceAll(text, {{ReadServerPassword(secrets_dir).value_or(""), "(password)"}});
}

}  // namespace hexad::servers
