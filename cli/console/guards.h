// Who may ask the console for something: a page that has the token, at the console's own address. A
// page elsewhere in the browser has neither, and another user of the machine has no token.
#pragma once

#include <optional>
#include <string>

#include "cli/console/http_server.h"
#include "process/messages/explain.h"

namespace hexad::console {

struct Refusal {
  int status = 0;  // of HTTP
  process::Problem story;
};

// 128 random bits, as text.
std::string NewToken();

class Guards {
 public:
  explicit Guards(std::string token) : token_(std::move(token)) {}

  // The page's own files: for everyone who asks at the right address.
  static std::optional<Refusal> CheckAddress(const HttpRequest& request);
  // All else also needs the token, and a POST must be JSON, which a form of another page cannot
  // send.
  std::optional<Refusal> Check(const HttpRequest& request) const;

 private:
  const std::string token_;
};

}  // namespace hexad::console
