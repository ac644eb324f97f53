// Answers that are not streams, and what is read out of a request.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/console/http_server.h"
#include "process/messages/explain.h"

namespace hexad::console {

HttpAnswer JsonAnswer(const nlohmann::ordered_json& json);
// {"error": {"what", "why", "next"}}
HttpAnswer ErrorAnswer(int status, const process::Problem& story);
HttpAnswer ErrorAnswer(const absl::Status& error);
// To a request that CivetWeb or the server could not read.
HttpAnswer UnreadableAnswer(int status);

// What is to be run: {"argv": ["kill", "n3"], "dry_run": true}.
struct Order {
  std::vector<std::string> argv;
  bool dry_run = false;
};
absl::StatusOr<Order> OrderOf(const std::string& body);

// A parameter of the query, not decoded. Empty if it is absent.
std::string ParameterOf(const HttpRequest& request, const std::string& name);
// A number of the query: 12 of "since=12". Nothing: it has none, or that is no number.
std::optional<int64_t> NumberOf(const HttpRequest& request, const std::string& name);

}  // namespace hexad::console
