#include "servers/core/load_meter.h"

#include "control/servers/replica_scaling.h"
#include "quorum/base/check.h"

namespace hexad::endpoint {

void LoadMeter::BeginQuery(Instant now) {
  Advance(now);
  ++queries_;
}

void LoadMeter::EndQuery(Instant now) {
  INVARIANT(queries_ > 0);
  Advance(now);
  --queries_;
}

uint32_t LoadMeter::Load(Instant now) const {
  LoadMeter advanced = *this;
  advanced.Advance(now);
  return static_cast<uint32_t>(advanced.previous_.nanos() * control::kLoadOfOneQuery /
                               kInterval.nanos());
}

void LoadMeter::Advance(Instant now) {
  INVARIANT(now >= counted_to_);
  const Instant began(now.nanos() - now.nanos() % kInterval.nanos());
  if (const Duration rest = began - counted_to_; rest > Duration()) {
    previous_ = rest > kInterval ? kInterval * queries_ : current_ + rest * queries_;
    current_ = {};
    counted_to_ = began;
  }
  current_ = current_ + (now - counted_to_) * queries_;
  counted_to_ = now;
}

}  // namespace hexad::endpoint
