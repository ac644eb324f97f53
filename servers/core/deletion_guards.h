// Decides whether a volume's data may be deleted (docs/guides/cluster.md, "Deleting data"). A drop, a
// reset, an expiry and a wipe each gather the facts in their own way, and all ask here.
//
// One flag for all guards was rejected: nearly every drop needs --force for its writer, so that flag
// would override a backup that nobody has thought about.
#pragma once

#include <cstdint>
#include <vector>

namespace hexad::servers {

enum class Guard : uint8_t {
  kProtection,  // `hexad volume protect`
  kReaders,     // a snapshot mount or a program reads the volume
  kBackup,      // its backup cannot restore the last commit
  kMirror,      // one of its mirrors lacks the last commit
};

enum class GuardState : uint8_t {
  kUnknown,  // it could not be checked, which never allows a deletion
  kClear,
  kObjects,
};

struct DeletionFacts {
  GuardState protection = GuardState::kUnknown;
  GuardState readers = GuardState::kUnknown;
  GuardState backup = GuardState::kUnknown;
  GuardState mirror = GuardState::kUnknown;
};

// The guards that the user has overridden.
struct GuardOverrides {
  bool protection = false;
  bool readers = false;
  bool backup = false;
  bool mirror = false;
};

// The data may be deleted if there is none. In the order of Guard.
std::vector<Guard> BlockingGuards(const DeletionFacts& facts, GuardOverrides overrides);

}  // namespace hexad::servers
