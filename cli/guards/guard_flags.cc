#include "cli/guards/guard_flags.h"

#include <CLI/App.hpp>
#include <array>
#include <cstddef>
#include <iostream>

#include "launcher/servers/guard_checks.h"
#include "process/messages/explain.h"

namespace hexad::cli {

void AddGuardFlags(CLI::App& command, std::initializer_list<servers::Guard> guards,
                   servers::GuardOverrides& overrides) {
  constexpr std::array kHelp = {"Delete protected volumes too",
                                "Delete the data even if a snapshot mount or a program reads it",
                                "Delete the data even if a backup lacks its last commits",
                                "Delete the data even if a mirror lacks its last commits"};
  const std::array values = {&overrides.protection, &overrides.readers, &overrides.backup,
                             &overrides.mirror};
  for (const servers::Guard guard : guards) {
    const auto index = static_cast<size_t>(guard);
    command.add_flag(launcher::OverrideFlagOf(guard), *values.at(index), kHelp.at(index));
  }
}

void WarnOfRefusal(const absl::Status& verdict) {
  if (process::ExitCodeOf(verdict) != process::ExitCode::kRefused) return;
  const process::Problem story = process::ProblemOf(verdict);
  std::cerr << "warning: it would be refused as things are now: " << story.why
            << "\n  next: " << story.next << "\n";
}

}  // namespace hexad::cli
