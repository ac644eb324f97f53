// A supervised process that runs blocking code in a fiber. It is killed, stopped and paused at random,
// and starts again after each end.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "quorum/base/prng.h"
#include "tests/sim/fiber_port.h"
#include "tests/sim/process.h"

namespace hexad::sim {

using Narrator = std::function<void(const std::string&)>;

Duration DrawUpTo(Prng& prng, Duration longest);

class Actor {
 public:
  static constexpr Duration kLongestPause = Duration::Seconds(1);  // also before a restart

  struct Options {
    std::string name;
    Duration fault_every = {};  // on average; none: never
    uint64_t trip_within = 0;   // a third of its lives end at one of so many first steps; 0: none
  };
  // It must return once Sleep returns false.
  using Body = std::function<void(Actor&)>;

  Actor(Scheduler& scheduler, Options options, Body body, Narrator say, uint64_t seed);
  ~Actor() { Stop(); }
  Actor(const Actor&) = delete;
  Actor& operator=(const Actor&) = delete;

  void EndFaults() { has_faults_ = false; }
  void Stop();  // for good. REQUIRES: no fiber runs.

  // --- for its body
  bool alive() const { return process_.running(); }
  // Counts a step that others can see, such as a message. False: it dies here, without that step.
  bool Step();
  void DieAtNextStep() {
    if (steps_left_ != 0) steps_left_ = 1;
  }
  // False once it is dead, or a stop is requested.
  bool Sleep(Duration time);
  bool SleepUpTo(Duration longest) { return Sleep(DrawUpTo(prng_, longest)); }
  // It fails the run if the body asks over and over while no time passes.
  std::stop_token stop_token();
  // Ends this life in order. The next one follows.
  void RequestStop() { stop_.request_stop(); }
  void Say(const std::string& what) const;

  Process& process() { return process_; }
  FiberPort& port() { return *port_; }
  Prng& prng() { return prng_; }

 private:
  void StartLater();
  void Start();
  void Kill();
  void InjectLater();
  void Inject();

  Scheduler& scheduler_;
  const Options options_;
  const Body body_;
  const Narrator say_;
  Prng prng_;
  Process process_;
  std::unique_ptr<FiberPort> port_;
  std::stop_source stop_;
  std::optional<uint64_t> steps_left_;
  bool has_faults_ = true;
  bool is_stopped_ = false;
  Instant polled_at_;
  uint64_t polls_ = 0;  // of the stop token, at that instant
};

}  // namespace hexad::sim
