// Whom a local cluster admits besides its owner, and whom it has refused, for status and up.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace hexad::cli {

// No line if there is nothing to say.
std::vector<std::string> UsersText(const std::string& cluster_dir);
void AddUsersJson(const std::string& cluster_dir, nlohmann::ordered_json& status);

}  // namespace hexad::cli
