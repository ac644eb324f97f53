// HTTP requests and responses, as far as DynamoDB's API needs them.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hexad::dynamodb {

struct HttpRequest {
  std::string method;
  std::string target;
  std::vector<std::pair<std::string, std::string>> headers = {};  // names in lower case
  std::string body = {};
  bool keep_alive = false;

  // Empty if there is none.
  std::string_view Header(std::string_view name) const {
    const auto found =
        std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
    return found == headers.end() ? std::string_view() : found->second;
  }
};

struct HttpResponse {
  int status = 200;
  std::string body;
  bool had_effect = false;          // so no error may take its place
  std::string allowed_origin = {};  // whose pages may read it
};

}  // namespace hexad::dynamodb
