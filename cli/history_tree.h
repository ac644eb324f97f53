// A volume's epoch tree for people: which epochs there are, where each forks from its parent, how
// far each goes, and which of it is visible. Drawn as text and as SVG from one picture.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/compute.pb.h"

namespace hexad::cli {

// Why an epoch began.
enum class EpochBegan : uint8_t { kCreated, kCloned, kWentBack, kRestarted };

struct EpochNode {
  uint32_t epoch = 0;
  uint64_t timeline = 0;  // of the volume that it belongs to: a clone's history has its parent's
  EpochBegan how = EpochBegan::kCreated;
  uint64_t first_lsn = 0;
  uint64_t last_lsn = 0;                    // that any kept history holds; below first_lsn: none
  uint64_t forked_at = 0;                   // in its parent, or further back
  std::optional<uint64_t> visible_to = {};  // on the visible history: so far; nothing: not on it
  uint32_t left_by = 0;                     // ends a branch that this epoch's backtrack left
  std::vector<EpochNode> children = {};     // by epoch
  // Unix time in microseconds; 0: unknown. DateHistory (history_times.h) finds more than the
  // history itself has.
  int64_t began_us = 0;
  int64_t ended_us = 0;  // when the next epoch of the same volume began
  int64_t forked_at_us = 0;
};

// The root of the tree. Ends of the newest epoch are `vdl`. REQUIRES: a history with steps.
EpochNode TreeOf(const v1::History& history, uint64_t vdl);

// A state that a backtrack left, and that another one can restore.
struct HiddenBranch {
  uint32_t left_by = 0;    // the epoch of that backtrack
  uint32_t epoch = 0;      // the one that it ended
  uint64_t forked_at = 0;  // its last commit that is visible
  uint64_t first_lsn = 0;  // its first record that is not
  uint64_t last_lsn = 0;   // its last commit: a backtrack to this LSN restores the state
  // The times of these three commits, from DateHistory. Unix time in microseconds; 0: unknown.
  int64_t forked_at_us = 0;
  int64_t first_us = 0;
  int64_t last_us = 0;
  uint64_t records = 0;  // that are hidden; only BranchLeftBy counts them
};

// The one that was left last comes first. Omits a state that has expired, and one whose commits
// have all been visible again since it was left: it is now a part of a later state.
std::vector<HiddenBranch> HiddenBranchesOf(const v1::History& history, uint64_t vdl);

// What a backtrack to the commit `lsn`, visible or on a branch, would hide.
HiddenBranch BranchLeftBy(const v1::History& history, uint64_t vdl, uint64_t lsn);

// The node itself, then what is below it, child by child.
template <class Node, class Visit>
void ForEach(Node& node, const Visit& visit) {
  visit(node);
  for (auto& child : node.children) ForEach(child, visit);
}

const char* NameOf(EpochBegan how);  // "create", "clone", "backtrack", "restart"

// One line per epoch, children indented below their parent; the visible path is marked with *.
std::vector<std::string> DrawText(const EpochNode& root);
// A self-contained picture: time to the right (by LSN), one lane per epoch.
std::string DrawSvg(const EpochNode& root, const std::string& title);

}  // namespace hexad::cli
