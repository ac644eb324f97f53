// How a segment and its parts reach the outside during one Step, and what follows once a batch is
// durable.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <variant>
#include <vector>

#include "quorum/messages.h"
#include "storage-node/core/node_messages.h"
#include "storage-node/log/refill_gate.h"

namespace hexad::storage_node {

// What to do once a batch is durable. First LSNs name boxcars that were taken.
struct AfterCreate {
  ConnId conn;
  quorum::Envelope envelope;
  quorum::PgPath history;
  std::optional<quorum::Manifest> manifest;
};
struct AfterPromise {
  ConnId conn;
  quorum::Envelope envelope;
};
struct AfterLearn {  // of the parent's path, before the inventory along it
  ConnId conn;
  quorum::Envelope envelope;
  quorum::TakeInventory request;
};
struct AfterRefill {
  ConnId conn;
  quorum::Envelope envelope;
  quorum::PgPath parent;
  std::vector<Lsn> taken;
};
struct AfterBegin {
  ConnId conn;
  quorum::Envelope envelope;
  quorum::PgPath path;
  std::optional<quorum::Manifest> manifest;
};
struct AfterAppend {
  ConnId conn;
  quorum::Envelope envelope;
  Lsn taken;
};
// When to ask a peer for the rest of an answer that there was no room for in the hot log.
enum class GossipRest {
  kWithRoom,
  kWithRoomForTheChain,  // it follows the chain, which may take twice as much
  kAtOnce,               // the coalescer waits for it, and it comes one by one
};
struct AfterGossip {
  TimelineId timeline;
  NodeId peer;
  std::optional<quorum::PgPath> path;  // adopted with the boxcars
  EpochId promised;                    // with the path
  std::vector<Lsn> taken;
  bool more = false;
  GossipRest rest = GossipRest::kWithRoom;  // if there is more
};
// Of a membership, a fill or a letting go: called with whether the batch was stored.
struct AfterRepair {
  std::function<void(bool stored)> then;
};
struct Continuation {
  std::variant<AfterCreate, AfterPromise, AfterLearn, AfterRefill, AfterBegin, AfterAppend,
               AfterGossip, AfterRepair>
      then;
};

// How a segment reaches the outside during one Step: the node core implements it.
class SegmentOutlet {
 public:
  virtual ~SegmentOutlet() = default;
  virtual void Persist(PgId pg, StoreBatch batch, Continuation then) = 0;
  virtual void Emit(NodeEffect effect) = 0;
  // Is there room for one more boxcar in the hot log, after so many bytes that this step has taken?
  // One that closes a gap has twice as much: only a chain that is whole can be coalesced, and that
  // makes room.
  virtual bool MayTake(bool closes_gap, size_t taken_bytes = 0) const = 0;
  virtual HotLogPressure Pressure() const = 0;
};

}  // namespace hexad::storage_node
