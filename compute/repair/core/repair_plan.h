// The next steps of all repairs, and what each of the others waits for (docs/internals/repair.md).
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "compute/repair/core/health.h"
#include "quorum/node_messages.h"

namespace hexad::compute {

// A fresh disk joins the cluster.
struct JoinStep {
  NodeId node;
};

// A disk is admitted to a seat. A healing that is not 0 has begun, and is finished under its number.
struct HealStep {
  quorum::Voter voter;
};

// A quarantined disk is erased, and its node restarts with a fresh one.
struct DiscardStep {
  NodeId node;
  quorum::DiscardDisk order;
};

// A disk learns a decided membership; with `order.let_go` it gives its data up.
struct InstallStep {
  NodeId node;
  quorum::InstallMembership order;
};

// A member rebuilds copies in place.
struct RebuildStep {
  NodeId node;
  quorum::RebuildCopies order;
};

// These nodes delete a dropped timeline, once the registers have confirmed the drop.
struct DropStep {
  TimelineId timeline;
  std::map<NodeId, std::vector<PgId>> copies;
};

// The register "members/<PG>" goes to `next` from the epoch before, and the nodes `tell` install it.
struct DecideStep {
  // As in quorum/sets/membership_change.h.
  enum class Kind : uint8_t { kStartFilling, kCountBoth, kHandOver, kRedirect, kTakeBack };
  enum class Cause : uint8_t {
    kOtherDisk,    // kStartFilling: the node answers with another disk
    kSilent,       // kStartFilling
    kDrained,      // kStartFilling
    kReplaced,     // kStartFilling: by an order
    kDamaged,      // kStartFilling: no rebuild can repair its disk
    kSpread,       // kStartFilling
    kProgress,     // kCountBoth, kHandOver
    kJoiningLost,  // kRedirect, kTakeBack: the joining disk is gone, or an order excludes it
    kReturned,     // kTakeBack: the leaving disk is whole, and no order moves it
  };
  Kind kind = Kind::kStartFilling;
  Cause cause = Cause::kProgress;
  quorum::Member leaving;
  quorum::Member joining;
  quorum::Membership next;
  quorum::PgShape shape;
  uint64_t bytes = 0;  // of the PG
  std::vector<NodeId> tell;
};

// The disk holds nothing any more: its `replaced` order is removed.
struct FinishOrderStep {
  NodeId node;
  Incarnation disk;
};

// The spread order becomes `next` if it still is `current`. Without `next`, spreading is finished.
struct SpreadStep {
  SpreadOrder current;
  std::optional<SpreadOrder> next;
};

using RepairStep = std::variant<JoinStep, InstallStep, RebuildStep, DropStep, DecideStep, HealStep,
                                FinishOrderStep, DiscardStep, SpreadStep>;

struct RepairWait {
  enum class Reason : uint8_t {
    // A PG waits. `node` is the member whose place is at stake, unless the line says otherwise.
    kLost,           // `have` whole members, and a read needs `need`; no `node`
    kNoWriteQuorum,  // `have` members are up, and the next step needs `need`; no `node`
    kNotInForce,     // `have` members have installed the newest membership, of `need`; no `node`
    kUnconfirmed,    // `node` does not answer this process, but too few members miss it
    kSilent,         // for `silent`; its place is given away in `left`
    kHeld,           // it is silent, and held for `left`
    kNoDisk,  // `az` has no other node with `bytes` free; or `other`, which an order names, is unfit
    kQueued,       // the joining node `other` has `have` unfinished changes
    kThirdChange,  // two other places of the PG are changing
    kMostMembers,  // a joining disk would be one too many
    kFilling,      // `other` copies: `fill`. A member that fills after a lost quorum is both nodes
    kUnhealthy,    // the worst of its copies is in the state `copy`; `fill` is their rebuild
    // No `pg`.
    kQuarantined,  // `node` keeps its old data: a write quorum is missing, or it is held for `left`
    kNoOrders,     // the register "orders" cannot be read, so nothing is decided
    kMisplaced,  // the fresh disk at the address of `node` says that it is `other`, or not in `az`
    kForeign,    // `node` belongs to another cluster
    kNoVoters,   // `node` cannot get its vote: `have` voters are up, and a healing needs `need`
  };
  Reason reason = Reason::kLost;
  PgId pg = {};
  NodeId node = {};
  NodeId other = {};
  AzId az = {};
  int have = 0;
  int need = 0;
  Duration silent = {};
  Duration left = {};
  uint64_t bytes = 0;
  quorum::FillProgress fill = {};
  CopyState copy = CopyState::kHealthy;
};

struct SpreadStatus {
  enum class State : uint8_t {
    kOff,    // there is no order
    kReady,  // the next move is chosen or begun
    kMoving,
    kAfterRepairs,  // a copy is unhealthy, or other work is planned
    kNodeDown,      // `node` takes part, and is not up
    kNodeHeld,      // `node` takes part, and is on hold
    kStopped,       // after kMaxCancelledMoves
  };
  State state = State::kOff;
  NodeId node = {};
  size_t moves_left = 0;  // with the running one
};

struct RepairPlan {
  std::vector<RepairStep> steps;  // in the order in which they are taken
  std::vector<RepairWait> waits;
  std::vector<InstallStep> releases = {};  // of clones: routine work, not a repair
  SpreadStatus spread = {};
};

// One line for a log or for --dry-run, without a full stop.
std::string Describe(const RepairStep& step);
std::string Describe(const RepairWait& wait);
std::string Describe(const SpreadStatus& status);

}  // namespace hexad::compute
