#include "servers/options/option_follower.h"

#include <chrono>
#include <functional>

namespace hexad::servers {

OptionResult OptionFollower::Step(const ServerProcess& run, const control::ServerSpec& spec) {
  if (attempt_.valid()) {
    if (attempt_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    result_ = attempt_.get();
    if (result_.state == OptionState::kApplied) applied_ = tried_;
    if (result_.state == OptionState::kNeedRestart) applied_.reset();
  }
  if (applied_ == spec.options) {
    result_ = {OptionState::kApplied};
  } else if (std::exchange(tried_generation_, spec.generation) != spec.generation) {
    tried_ = spec.options;
    RunningOptions change{.serving = run.serving(), .mount = run.mount().pid};
    change.serving.options = tried_;
    attempt_ = std::async(std::launch::async, ChangeRunningOptions, std::cref(run.engine()),
                          std::move(change));
    result_ = {OptionState::kPending};
  }
  return result_;
}

}  // namespace hexad::servers
