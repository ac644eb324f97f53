#include "tests/sim/replication/actor.h"

#include <utility>

#include "quorum/base/check.h"

namespace hexad::sim {

Duration DrawUpTo(Prng& prng, Duration longest) {
  const uint64_t nanos = prng.Below(static_cast<uint64_t>(longest.nanos()) + 1);
  return Duration::Nanos(static_cast<int64_t>(nanos));
}

Actor::Actor(Scheduler& scheduler, Options options, Body body, Narrator say, uint64_t seed)
    : scheduler_(scheduler),
      options_(std::move(options)),
      body_(std::move(body)),
      say_(std::move(say)),
      prng_(seed),
      process_(scheduler) {
  StartLater();
  if (options_.fault_every > Duration()) InjectLater();
}

void Actor::StartLater() {
  scheduler_.After(DrawUpTo(prng_, kLongestPause), [this] { Start(); });
}

void Actor::Start() {
  if (is_stopped_) return;
  process_.Start();
  port_ = std::make_unique<FiberPort>(process_);
  stop_ = std::stop_source();
  steps_left_.reset();
  if (has_faults_ && options_.trip_within > 0 && prng_.OneIn(3)) {
    steps_left_ = 2 + prng_.Below(options_.trip_within);
  }
  port_->Run([this] {
    body_(*this);
    process_.After(Duration(), [this] { Kill(); });
  });
}

void Actor::Kill() {
  if (!alive()) return;
  process_.Stop();
  stop_.request_stop();
  port_->End();
  StartLater();
}

void Actor::Stop() {
  is_stopped_ = true;
  Kill();
}

void Actor::InjectLater() {
  scheduler_.After(DrawUpTo(prng_, options_.fault_every * 2), [this] {
    if (!has_faults_) return;
    if (alive() && !process_.paused()) Inject();
    InjectLater();
  });
}

void Actor::Inject() {
  switch (prng_.Below(5)) {
    case 0:
      Say("is told to stop");
      stop_.request_stop();
      return;
    case 1:
    case 2:
      Say("is paused");
      process_.Pause();
      return scheduler_.After(DrawUpTo(prng_, kLongestPause), [this] { process_.Resume(); });
    default:
      Say("is killed");
      return Kill();
  }
}

bool Actor::Step() {
  if (!alive() || steps_left_ == 0) return false;
  if (!has_faults_ || !steps_left_.has_value() || --*steps_left_ > 0) return true;
  Say("dies at a step");
  process_.After(Duration(), [this] { Kill(); });
  return false;
}

bool Actor::Sleep(Duration time) { return port_->Pause(time) && !stop_.stop_requested(); }

std::stop_token Actor::stop_token() {
  constexpr uint64_t kBusyLoopPolls = 20'000;
  if (std::exchange(polled_at_, scheduler_.now()) != scheduler_.now()) polls_ = 0;
  INVARIANT(++polls_ < kBusyLoopPolls);
  return stop_.get_token();
}

void Actor::Say(const std::string& what) const {
  if (alive()) say_(options_.name + " " + what);
}

}  // namespace hexad::sim
