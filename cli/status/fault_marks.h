// What verbs write into the cluster's journal of faults (launcher/fault_journal.h): the fault that a
// verb begins, and the end of every fault that does not last any more. A journal that cannot be
// written costs a warning, and no command fails by it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cli/session.h"
#include "launcher/fault_journal.h"
#include "launcher/faults.h"
#include "launcher/link_plan.h"

namespace hexad::cli {

// The fault that a verb is about to begin. Nothing is written yet.
launcher::FaultEntry FaultNow(const Session& session, const std::string& what,
                              const std::string& target, launcher::ProcessNames processes);
launcher::FaultEntry FaultNow(const Session& session, const launcher::LinkPlan& plan);

// To be called after a verb has acted, also if it failed halfway: ends the faults that do not last
// any more, and begins `begun` if it has taken place.
void NoteFaults(const Session& session, const launcher::Launcher& launcher,
                const std::optional<launcher::FaultEntry>& begun = {});
// This one was ended, although another may still cut the same link.
void NoteEnded(const Session& session, const launcher::Launcher& launcher, uint64_t id);
// The network and disk faults that last no longer include these endpoints.
void NoteHealed(const launcher::Launcher& launcher, const launcher::ProcessNames& endpoints);
// Everything was stopped on purpose, so every fault ends.
void NoteDown(const Session& session, const launcher::Launcher& launcher);
// The faults of a node end with the node.
void NoteRemoved(const Session& session, const launcher::Launcher& launcher,
                 const std::string& node);

// What a fault is compared with to tell whether it lasts.
struct SufferedNow {
  std::function<launcher::ProcessState(const std::string& process)> state_of;
  launcher::FaultsInForce faults;
};
bool Lasts(const launcher::FaultEntry& fault, const SufferedNow& now);

}  // namespace hexad::cli
