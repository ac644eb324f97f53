// What a page may run: a fixed list of verbs, each with the options that name neither a file nor
// another cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::console {

struct AllowedCommand {
  std::vector<std::string> words;  // each value is joined to its option: --to=812
  bool force = false;              // --force was given; it is not in `words`
  bool dry_run = false;            // the same for --dry-run
  bool can_run_dry = false;        // the verb has --dry-run
};

// A name can be dropped and used again; a timeline cannot. VDL moves with every write.
struct VolumeMark {
  uint64_t timeline = 0;
  uint64_t vdl = 0;
  std::string clone_engine = {};  // see CloneEngine
};

struct Ground {
  std::string volume;  // the only one that may be cloned, backtracked or loaded
  std::map<std::string, VolumeMark> clones;  // as this console made them: they may be dropped
};

// Whether this subcommand starts or stops a database server.
bool IsEngine(std::string_view verb);

// PERMISSION_DENIED says what is not allowed, and what is.
absl::StatusOr<AllowedCommand> Allow(const std::vector<std::string>& argv, const Ground& ground);

}  // namespace hexad::console
