// The trace and the verdict of a run that needs no storage nodes, and so has no World.
#pragma once

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/checksum.h"
#include "quorum/base/prng.h"
#include "tests/sim/world.h"

namespace hexad::sim {

class StandaloneRun {
 public:
  // `invariant` is like Checker::name(). `narrate` may be null.
  StandaloneRun(std::string invariant, World::Narrate narrate)
      : invariant_(std::move(invariant)), narrate_(std::move(narrate)) {}

  // Adds an event to the trace.
  void Note(Instant now, const auto&... what) {
    const std::string line = absl::StrCat((now - Instant()).millis(), " ms  ", what...);
    verdict_.at = now;
    verdict_.trace = Mix64(verdict_.trace ^ Checksum(line));
    ++verdict_.events;
    if (narrate_ != nullptr) narrate_(line);
  }
  // Returns `holds`. The first violation is the verdict.
  bool Expect(bool holds, const auto&... what) {
    if (holds || failed()) return holds;
    verdict_.failure = FailureClass::kSafety;
    verdict_.message = absl::StrCat(invariant_, ": ", what...);
    return false;
  }

  bool failed() const { return verdict_.failure != FailureClass::kNone; }
  const Verdict& verdict() const { return verdict_; }

 private:
  const std::string invariant_;
  const World::Narrate narrate_;
  Verdict verdict_;
};

// The options of such a run: it uses only the seed, and draws its own faults.
inline SimOptions StandaloneOptions(uint64_t seed, OwnRun run) {
  SimOptions options;
  options.seed = seed;
  options.own_run = std::move(run);
  options.own_run->has_cluster = false;
  return options;
}

}  // namespace hexad::sim
