#include "cli/console/answers.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace hexad::console {
namespace {

std::string TextOf(const nlohmann::ordered_json& json) {
  return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

int HttpStatusOf(const absl::Status& error) {
  if (process::ExitCodeOf(error) == process::ExitCode::kUsage) return 400;
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return 400;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnavailable:
      return 503;
    default:
      return 500;
  }
}

}  // namespace

HttpAnswer JsonAnswer(const nlohmann::ordered_json& json) { return {.body = TextOf(json)}; }

HttpAnswer ErrorAnswer(int status, const process::Problem& story) {
  return {.status = status,
          .body = TextOf(
              {{"error", {{"what", story.what}, {"why", story.why}, {"next", story.next}}}})};
}

HttpAnswer ErrorAnswer(const absl::Status& error) {
  return ErrorAnswer(HttpStatusOf(error), process::ProblemOf(error));
}

HttpAnswer UnreadableAnswer(int status) {
  switch (status) {
    case 411:
      return ErrorAnswer(status,
                         {"the request does not say how long it is", "", "send Content-Length"});
    case 413:
      return ErrorAnswer(
          status, {"the request is too large",
                   absl::StrCat("the console reads ", HttpServer::kMostBodyBytes, " bytes"), ""});
    default:
      return ErrorAnswer(status, {"the console could not read the request", "", ""});
  }
}

absl::StatusOr<Order> OrderOf(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  const auto argv = json.is_object() ? json.value("argv", nlohmann::json()) : nlohmann::json();
  const auto dry_run =
      json.is_object() ? json.value("dry_run", nlohmann::json(false)) : nlohmann::json();
  const auto is_text = [](const nlohmann::json& word) { return word.is_string(); };
  if (!argv.is_array() || !std::ranges::all_of(argv, is_text) || !dry_run.is_boolean()) {
    return process::WrongUsage(
        {"this is no command", "", R"(send {"argv": ["kill", "n3"], "dry_run": true})"});
  }
  return Order{.argv = argv, .dry_run = dry_run};
}

std::string ParameterOf(const HttpRequest& request, const std::string& name) {
  for (absl::string_view pair : absl::StrSplit(request.query, '&')) {
    if (absl::ConsumePrefix(&pair, absl::StrCat(name, "="))) return std::string(pair);
  }
  return "";
}

std::optional<int64_t> NumberOf(const HttpRequest& request, const std::string& name) {
  int64_t number = 0;
  if (!absl::SimpleAtoi(ParameterOf(request, name), &number)) return std::nullopt;
  return number;
}

}  // namespace hexad::console
