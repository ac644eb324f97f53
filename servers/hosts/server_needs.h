// What a running server needs of its host, and whether another host has it. The active candidate
// reports its needs, because a standby cannot read the volume.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "servers/engines/engine.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

struct MappedCode {
  // The program and its plugins. System libraries are left out: their names differ between releases.
  std::vector<std::string> files;
  std::string replaced;  // a program or library that was upgraded or removed since; empty if none
};
MappedCode ParseMappedCode(const std::string& proc_maps);

// The absolute paths of the files that these options make the server read at its start.
std::vector<std::string> FilesInOptions(const Engine& engine,
                                        const std::vector<std::string>& words);

// "10.11", from the output of --version. Empty if it has none.
std::string ParseEngineVersion(const std::string& text);

// `version` is this host's. The story's `what` is empty.
std::optional<process::Problem> FindUnmetNeed(const Engine& engine, const std::string& version,
                                              const ServerNeeds& needs);

}  // namespace hexad::servers
