// Edits the saved options of a server: the words after "--" (docs/guides/databases.md, Settings).
// Messages name options but never show their values, which may be passwords.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "servers/engines/engine.h"

namespace hexad::servers {

struct OptionChange {
  std::vector<std::string> set = {};    // words; they replace the saved options of the same names
  std::vector<std::string> reset = {};  // names of saved options to remove, or "all"
};

// Returns the options to save. Repeating a change returns the same words.
// A usage error if a new option is unusable, or a name to reset is not saved.
absl::StatusOr<std::vector<std::string>> MergeOptions(const Engine& engine,
                                                      const std::vector<std::string>& saved,
                                                      const OptionChange& change);

// Engine::parse, which also refuses options that do not fit on one line of a configuration file.
std::vector<ServerOption> ParseOptions(const Engine& engine, const std::vector<std::string>& words);

// The distinct names, in order.
std::vector<std::string> OptionNames(const Engine& engine, const std::vector<std::string>& words);

}  // namespace hexad::servers
