#include "servers/replicas/step_scaler.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

int ScalingSpeedup() {
  const char* const text = std::getenv("HEXAD_SCALING_SPEEDUP");  // NOLINT(concurrency-mt-unsafe)
  int speedup = 1;
  return text != nullptr && absl::SimpleAtoi(text, &speedup) ? std::clamp(speedup, 1, 100) : 1;
}

}  // namespace

std::optional<std::string> StepScaler(ReplicaScaler& scaler, const std::string& volume,
                                      const ReadLoad& load, control::ReplicaScaling& scaling) {
  static const int speedup = ScalingSpeedup();
  const Instant now = Instant() + Duration::Millis(MonotonicMillis().count()) * speedup;
  if (!scaler.Step(load, now, absl::ToUnixMillis(absl::Now()), scaling)) return std::nullopt;
  return absl::StrCat("volume ", volume, ": ", DescribeDecision(scaling.decisions.front()));
}

}  // namespace hexad::servers
