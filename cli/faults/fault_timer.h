// --for: a detached process that ends one fault after a while, whatever becomes of the command that
// injected it. It exits early if the fault ends otherwise, or the cluster is removed.
#pragma once

#include <CLI/App.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/session.h"
#include "launcher/fault_journal.h"

namespace hexad::cli {

void AddForOption(CLI::App& verb, std::string& length);
// Nothing if the option was not given.
absl::StatusOr<std::optional<absl::Duration>> ParseFaultLength(const std::string& length);

// Call it before the fault is injected. It records the fault in the journal, with its `due_ms`.
absl::Status StartFaultTimer(const launcher::Launcher& launcher, launcher::FaultEntry& fault,
                             absl::Duration length);

// "cut n3 ends in 12 s", or that it is overdue, for each fault with a timer.
std::vector<std::string> TimedFaultsText(const std::string& cluster_dir);

// The timer's process: hexad heal --expire ID --after LENGTH.
absl::Status RunFaultTimer(const Session& session, uint64_t id, absl::Duration length);

}  // namespace hexad::cli
