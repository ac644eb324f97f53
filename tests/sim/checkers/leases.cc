#include "tests/sim/checkers/leases.h"

#include <algorithm>

namespace hexad::sim {

void LeasesChecker::See(const Event& event) {
  if (const auto* acked = std::get_if<MtrAcked>(&event)) {
    acknowledged_ = std::max(acknowledged_, Position(acked->epoch, acked->commit));
  } else if (const auto* began = std::get_if<TermBegan>(&event)) {
    terms_[began->epoch] = {began->process, began->at};
    CheckAgainstOthers(began->epoch);
  } else if (const auto* extended = std::get_if<LeaseExtended>(&event)) {
    const auto term = terms_.find(extended->epoch);
    if (term == terms_.end()) return Fail("a lease for an epoch that has not opened");
    term->second.leased_until = std::max(term->second.leased_until, extended->until);
    CheckAgainstOthers(extended->epoch);
  } else if (const auto* returned = std::get_if<LeaseReturned>(&event)) {
    for (auto& [epoch, term] : terms_) {
      if (term.process == returned->process) term.leased_until = Instant();
    }
  } else if (const auto* started = std::get_if<LeasedReadStarted>(&event)) {
    reads_[{started->process, started->read}] = acknowledged_;
  } else if (const auto* served = std::get_if<LeasedReadServed>(&event)) {
    const Position needed = reads_.at({served->process, served->read});
    Expect(Position(served->epoch, served->vdl) >= needed, "process ", served->process,
           " serves a stale read at LSN ", served->vdl.value(), " of epoch ", served->epoch.number,
           ", after epoch ", needed.first.number, " acknowledged LSN ", needed.second.value());
  }
}

// In both directions: a paused process learns late that it has opened, or of an echo.
void LeasesChecker::CheckAgainstOthers(EpochId epoch) {
  for (const auto& other : terms_) {
    const Term& earlier = terms_.at(std::min(epoch, other.first));
    const Term& later = terms_.at(std::max(epoch, other.first));
    Expect(earlier.process == later.process || earlier.leased_until <= later.opened, "process ",
           later.process, " opens the volume ", (earlier.leased_until - later.opened).micros(),
           " us before the lease of process ", earlier.process, " ends");
  }
}

}  // namespace hexad::sim
