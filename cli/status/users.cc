#include "cli/status/users.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "launcher/users/allowed_users.h"

namespace hexad::cli {

std::vector<std::string> UsersText(const std::string& cluster_dir) {
  std::vector<std::string> lines;
  if (const auto names = launcher::AllowedUsers::Load(cluster_dir).Describe(); !names.empty()) {
    lines.push_back("the databases also admit " + names);
  }
  for (const launcher::RefusedUser& refused : launcher::RefusedUsers(cluster_dir)) {
    lines.push_back(absl::StrCat(refused.story.what, ".  Next: ", refused.story.next));
  }
  return lines;
}

void AddUsersJson(const std::string& cluster_dir, nlohmann::ordered_json& status) {
  using Json = nlohmann::ordered_json;
  status["allowed_users"] = launcher::AllowedUsers::Load(cluster_dir).Names();
  status["refused_users"] = Json::array();
  for (const launcher::RefusedUser& refused : launcher::RefusedUsers(cluster_dir)) {
    status["refused_users"].push_back({{"user", refused.user.empty() ? Json() : Json(refused.user)},
                                       {"port", refused.port == 0 ? Json() : Json(refused.port)},
                                       {"time_ms", refused.time_s * 1000},
                                       {"next", refused.story.next}});
  }
}

}  // namespace hexad::cli
