// On a host: gives a running server the options of a spec that does not restart it. One object lives
// as long as one run, and does not block its caller. Not thread-safe.
#pragma once

#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "servers/options/running_options.h"
#include "servers/server_process.h"

namespace hexad::servers {

class OptionFollower {
 public:
  explicit OptionFollower(std::vector<std::string> at_start) : applied_(std::move(at_start)) {}

  // The result for the options of `spec`. Each generation gets one attempt. REQUIRES: the server serves.
  OptionResult Step(const ServerProcess& run, const control::ServerSpec& spec);
  // The last attempt has left the server without the spec's options. A command decides what follows.
  bool is_stuck() const {
    return result_.state == OptionState::kNeedRestart || result_.state == OptionState::kRefused;
  }

 private:
  std::optional<std::vector<std::string>> applied_;  // nothing: it may have parts of two versions
  std::vector<std::string> tried_;
  uint64_t tried_generation_ = 0;
  std::future<OptionResult> attempt_;  // valid while `tried_` is being tried
  OptionResult result_;
};

}  // namespace hexad::servers
