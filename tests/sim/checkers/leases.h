// I18: a lease has ended, in world time, before another process opens a later epoch. A lease starts
// only after its epoch has opened, so no two overlap. And a read under a lease includes every commit
// that was acknowledged before the read started.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/checker.h"

namespace hexad::sim {

class LeasesChecker : public Checker {
 public:
  std::string name() const override { return "I18 leases"; }
  void See(const Event& event) override;

 private:
  struct Term {
    ProcessId process = 0;
    Instant opened = {};
    Instant leased_until = {};
  };
  using Position = std::pair<EpochId, Lsn>;  // the epoch first: a backtrack lowers the LSN

  void CheckAgainstOthers(EpochId epoch);

  std::map<EpochId, Term> terms_;
  Position acknowledged_;
  std::map<std::pair<ProcessId, uint64_t>, Position> reads_;  // what each must include
};

}  // namespace hexad::sim
