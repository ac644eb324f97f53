#include "servers/core/deletion_guards.h"

#include "quorum/base/check.h"

namespace hexad::servers {

std::vector<Guard> BlockingGuards(const DeletionFacts& facts, GuardOverrides overrides) {
  std::vector<Guard> blocking;
  const auto ask = [&blocking](Guard guard, GuardState state, bool is_overridden) {
    INVARIANT(blocking.empty() || blocking.back() < guard);
    if (state != GuardState::kClear && !is_overridden) blocking.push_back(guard);
  };
  ask(Guard::kProtection, facts.protection, overrides.protection);
  ask(Guard::kReaders, facts.readers, overrides.readers);
  ask(Guard::kBackup, facts.backup, overrides.backup);
  ask(Guard::kMirror, facts.mirror, overrides.mirror);
  return blocking;
}

}  // namespace hexad::servers
