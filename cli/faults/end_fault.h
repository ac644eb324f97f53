// Ends injected faults. Every function here REQUIRES the cluster's lock.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "launcher/fault_journal.h"
#include "launcher/faults.h"
#include "launcher/launcher.h"

namespace hexad::cli {

// The part of `faults` that touches one of these endpoints.
launcher::FaultsInForce FaultsTouching(const launcher::FaultsInForce& faults,
                                       const launcher::ProcessNames& endpoints);

// `now` without `fault`. Where one of the `others`, oldest first, sets the same thing, its value applies.
launcher::FaultsInForce FaultsAfter(const launcher::FaultEntry& fault,
                                    const std::vector<launcher::FaultEntry>& others,
                                    launcher::FaultsInForce now);

// Removes these links' and disks' faults. A node that stopped on a failing disk is verified and started.
absl::Status RemoveFaults(launcher::Launcher& launcher, const launcher::FaultsInForce& faults);

// Ends the journal's fault `id`, of any kind, unless it has ended. It leaves the journal as it is.
absl::Status EndFault(launcher::Launcher& launcher, uint64_t id);

}  // namespace hexad::cli
