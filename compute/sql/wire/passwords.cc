#include "compute/sql/wire/passwords.h"

#include <sys/stat.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace hexad::compute::sql {
namespace {

absl::StatusOr<ScramVerifier> VerifierOf(std::string_view what) {
  if (what.starts_with("SCRAM-SHA-256$")) return ParseVerifier(what);
  auto salt = RandomBytes(kScramSaltBytes);
  if (!salt.ok()) return salt.status();
  return MakeVerifier(what, *std::move(salt), kScramIterations);
}

bool IsPadded(const std::string& text) { return absl::StripAsciiWhitespace(text) != text; }

}  // namespace

absl::StatusOr<Passwords> Passwords::Parse(const process::LineFile& file) {
  Passwords passwords;
  auto secret = RandomBytes(kScramSaltBytes);
  if (!secret.ok()) return secret.status();
  passwords.secret_ = *std::move(secret);
  std::map<std::string, size_t> line_of_user;
  for (const process::Line& line : file.lines) {
    const size_t colon = line.text.find(':');
    if (colon == 0 || colon == line.text.npos) return file.ErrorAt(line, "expected USER:PASSWORD");
    const std::string user = line.text.substr(0, colon);
    const std::string password = line.text.substr(colon + 1);
    auto verifier = VerifierOf(password);
    if (!verifier.ok()) return file.ErrorAt(line, std::string(verifier.status().message()));
    passwords.by_user_[user] = *std::move(verifier);
    const auto warn = [&](const std::string& message) {
      passwords.warnings_.push_back(file.MessageAt(line, message));
    };
    if (IsPadded(user)) warn("spaces around the user name are part of it");
    if (IsPadded(password)) warn("spaces around the password are part of it");
    if (password.find(" #") != password.npos) warn("a comment after a password is part of it");
    if (const size_t earlier = std::exchange(line_of_user[user], line.number); earlier != 0) {
      warn(absl::StrCat("overrides line ", earlier, ", which has the same user; remove one"));
    }
  }
  if (file.lines.empty()) passwords.warnings_ = {file.name + ": no users, so nobody can log in"};
  return passwords;
}

absl::StatusOr<Passwords> Passwords::Load(const std::string& file) {
  struct stat about{};
  if (stat(file.c_str(), &about) != 0 || S_ISDIR(about.st_mode)) {
    return absl::NotFoundError(absl::StrCat("cannot read the password file ", file));
  }
  if ((about.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("others can read the password file ", file, ": chmod 600 ", file));
  }
  const auto lines = process::ReadLineFile(file);
  return lines.ok() ? Parse(*lines) : lines.status();
}

ScramVerifier Passwords::Of(const std::string& user) const {
  const auto found = by_user_.find(user);
  if (found != by_user_.end()) return found->second;
  return NobodysVerifier(secret_, user);
}

}  // namespace hexad::compute::sql
