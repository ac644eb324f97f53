#include "process/users/accounts.h"

#include <pwd.h>

#include <array>

namespace hexad::process {

std::optional<uid_t> AccountId(const std::string& name) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4'096> strings{};
  getpwnam_r(name.c_str(), &entry, strings.data(), strings.size(), &found);
  return found == nullptr ? std::nullopt : std::optional(entry.pw_uid);
}

std::string AccountName(uid_t id) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4'096> strings{};
  getpwuid_r(id, &entry, strings.data(), strings.size(), &found);
  return found == nullptr ? std::to_string(id) : entry.pw_name;
}

}  // namespace hexad::process
