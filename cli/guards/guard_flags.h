// The flags that override a deletion's guards, and what a dry run says about them.
#pragma once

#include <initializer_list>

#include "absl/status/status.h"
#include "servers/core/deletion_guards.h"

namespace CLI {
class App;
}

namespace hexad::cli {

void AddGuardFlags(CLI::App& command, std::initializer_list<servers::Guard> guards,
                   servers::GuardOverrides& overrides);

// Prints to stderr if `verdict` is a refusal. The dry run reports any other error itself.
void WarnOfRefusal(const absl::Status& verdict);

}  // namespace hexad::cli
