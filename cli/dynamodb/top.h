// hexad dynamodb top: the hottest partition keys.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"

namespace hexad::cli {

struct TopOptions {
  std::string table;  // empty: all
  int limit = 10;
  bool watch = false;
};

absl::Status RunTop(const Session& session, const std::string& volume, const TopOptions& options);

}  // namespace hexad::cli
