// Questions about a server's saved options, whose words may include references to secrets
// (secret_store.h). No I/O.
#pragma once

#include <string>
#include <vector>

#include "servers/engines/engine.h"

namespace hexad::servers {

// A reference becomes an option with that one word.
std::vector<ServerOption> ParseSavedOptions(const Engine& engine,
                                            const std::vector<std::string>& words);

// Whether the option may be what keeps a client out.
bool RestrictsLogins(const std::string& name);

// The new data's WAL would have the names of files that the branch has archived.
bool EndsWithReset(const std::string& name);

struct BranchOptions {
  std::vector<std::string> words;
  bool has_login_rules = false;  // in its data
};

// The branch's own options, and those of `inherited` that it lacks, because the data may need them.
// None is inherited that could admit a client whom the branch refused.
std::vector<std::string> OptionsAfterReset(const Engine& engine, const BranchOptions& own,
                                           const std::vector<std::string>& inherited);

}  // namespace hexad::servers
