// I33: a snapshot or clone of "now" has every commit that was acknowledged before it was asked for,
// whether the writer is alive or not. It may fail instead, or say that it is unconfirmed.
//
// A backtrack hides acknowledged commits on purpose, also if its recovery never ends. So nothing
// from before its epoch is owed once it has begun anywhere.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/sim/checker.h"

namespace hexad::sim {

class NewestChecker : public Checker {
 public:
  std::string name() const override { return "I33 newest"; }
  void See(const Event& event) override;

 private:
  Lsn acknowledged_;
  EpochId last_backtrack_;
  std::set<ProcessId> going_back_;
  std::map<uint64_t, Lsn> owed_;  // by reader
};

}  // namespace hexad::sim
