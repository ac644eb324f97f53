// What a dry run says that the real command would do to a volume's database server. Each effect
// continues the word "would". Keep these in step with the recipes (servers/engines/scripts).
#pragma once

#include <string>
#include <vector>

#include "cli/session.h"
#include "control/server_register.h"

namespace hexad::cli {

using Effects = std::vector<std::string>;

// These are empty for the default spec, which stands for a volume without a server.
Effects EffectsOfRestart(const control::ServerSpec& spec);
Effects EffectsOfBacktrack(const control::ServerSpec& spec);
Effects EffectsOfDrop(const control::ServerSpec& spec);
Effects EffectsOfReset(const control::ServerSpec& spec, bool on_hosts);

// The default spec if the volume has no server.
absl::StatusOr<control::ServerSpec> ServerOrNone(const launcher::Launcher& launcher,
                                                 const std::string& volume);

// With --json, it adds `effects` to the object that the command has printed.
void PrintEffects(const Session& session, const Effects& effects);

}  // namespace hexad::cli
