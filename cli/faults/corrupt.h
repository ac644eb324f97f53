// hexad disk corrupt: flips bits in a node's value files, and follows their repair.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

struct CorruptOptions {
  std::string target;
  int bits = 16;  // a single one often lands in padding or in a deleted value
  bool dry_run = false;
  bool force = false;
  bool no_wait = false;
};

absl::Status RunCorrupt(const Session& session, const CorruptOptions& options);

}  // namespace hexad::cli
