#include "compute/dynamodb/wire/access_keys.h"

#include <fnmatch.h>

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

bool IsWordOf(std::string_view punctuation, const std::string& word) {
  return word.size() <= 128 && std::ranges::all_of(word, [punctuation](char byte) {
           return absl::ascii_isalnum(static_cast<uint8_t>(byte)) ||
                  punctuation.find(byte) != std::string_view::npos;
         });
}

}  // namespace

Permission AccessKey::On(const std::string& volume) const {
  Permission best = Permission::kNone;
  for (const auto& [pattern, permission] : patterns) {
    if (fnmatch(pattern.c_str(), volume.c_str(), 0) == 0) best = std::max(best, permission);
  }
  return best;
}

absl::StatusOr<AccessKeys> ParseAccessKeys(const process::LineFile& file) {
  AccessKeys keys;
  for (const process::Line& line : file.lines) {
    const std::vector<std::string> words = line.Words();
    if (words.size() != 4 || (words[2] != "read" && words[2] != "write"))
      return file.ErrorAt(line, "expected ID SECRET read|write VOLUME-PATTERN");
    if (!IsWordOf("_-", words[0]))
      return file.ErrorAt(line, "an id has up to 128 letters, digits, _ and -");
    if (words[1].size() < 16 || !IsWordOf("_-+/=", words[1]))
      return file.ErrorAt(line,
                          "a secret has 16 to 128 characters of Base64; use openssl rand -hex 24");
    if (!IsWordOf("_-*", words[3]))
      return file.ErrorAt(line, "a pattern is one volume name, with * for any text");
    AccessKey& key = keys.try_emplace(words[0], AccessKey{words[1]}).first->second;
    if (key.secret != words[1])
      return file.ErrorAt(line, "an earlier line gives this id another secret");
    key.patterns.emplace_back(words[3],
                              words[2] == "write" ? Permission::kWrite : Permission::kRead);
  }
  return keys;
}

absl::StatusOr<AccessKeys> ReadAccessKeys(const std::string& path) {
  ASSIGN_OR_RETURN(const process::LineFile file, process::ReadLineFile(path));
  return ParseAccessKeys(file);
}

}  // namespace hexad::dynamodb
