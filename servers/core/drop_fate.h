// Decides whether `volume drop` without --purge keeps a volume for an undrop (docs/guides/time-travel.md).
//
// On scarce disks the repairer would purge a kept volume within seconds. Purging it at once would surprise a
// user who relies on the undo, so the drop asks for --purge, which needs no space.
#pragma once

#include <cstdint>

#include "quorum/base/check.h"

namespace hexad::servers {

struct DropFacts {
  bool is_branch = false;
  bool has_moved = false;  // a move or an undrop gave it its data, which its parent may not have
  bool has_named_snapshot = false;
  bool has_commits = false;  // of its own: it is a primary, and not empty
  bool is_disk_scarce = false;

  // Scripts make and drop branches all day, which would displace the volumes that matter.
  bool is_disposable() const { return is_branch && !has_moved && !has_named_snapshot; }
};

enum class DropFate : uint8_t {
  kKept,
  kDeleted,  // except for its named snapshots
  kNeedsPurge,
};

inline DropFate FateOf(const DropFacts& facts) {
  DropFate fate = facts.is_disk_scarce ? DropFate::kNeedsPurge : DropFate::kKept;
  if (facts.is_disposable() || !facts.has_commits) fate = DropFate::kDeleted;
  INVARIANT(fate != DropFate::kDeleted || facts.is_branch || !facts.has_commits);
  return fate;
}

}  // namespace hexad::servers
