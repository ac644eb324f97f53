// What a storage node's core is told, and what it wants done (node_core.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "quorum/fill_messages.h"
#include "quorum/gossip_summary.h"
#include "quorum/messages.h"
#include "quorum/node_messages.h"
#include "quorum/sets/register.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/store_batch.h"
#include "storage-node/log/timeline_usage.h"

namespace hexad::storage_node {

// A writer's stream, numbered by the host; never reused.
using ConnId = Strong<struct ConnIdTag, uint64_t>;
// A unary call waiting for its answer, numbered by the host; never reused.
using CallId = Strong<struct CallIdTag, uint64_t>;

// ---- inputs -------------------------------------------------------------------------------------

struct Tick {};

struct RequestReceived {
  ConnId conn;
  quorum::SegmentRequest request;
};

struct StreamClosed {
  ConnId conn;
};

// Comes in ticket order: the store's batches are one sequence.
struct Persisted {
  Ticket ticket;
};

// The disk had no space: nothing of the batch was stored. (Any other failure stops the node.)
struct NotPersisted {
  Ticket ticket;
};

struct ReadAsked {
  CallId call;
  quorum::ReadPage read;
};

struct GossipAsked {
  CallId call;
  quorum::GossipAsk ask;
};

// A peer's request; it ends with SummaryDone.
struct SummaryAsked {
  CallId call;
  NodeId asker;
};

// The response to AskSummary; empty if the call failed.
struct SummaryAnswered {
  NodeId peer;
  std::optional<quorum::GossipSummary> summary;
};

// What a peer answered to AskPeer; neither of the two if it did not.
struct PeerAnswered {
  NodeId peer;
  PgId pg;
  TimelineId timeline;
  std::optional<quorum::GossipFill> fill;
  std::optional<quorum::Refused> refused = std::nullopt;
};

// A CoalescePlan was carried out (or not: then the hot log stays and it is tried again).
struct Coalesced {
  Ticket ticket;
  absl::Status status;
  std::optional<SweepResult> swept = std::nullopt;
};

// A peer's scrub asks.
struct ScrubAsked {
  CallId call;
  quorum::ScrubAsk ask;
};

// What came of ScrubOwn or ScrubPeer; nothing if it could not be read, was refused, or got lost.
struct Scrubbed {
  uint64_t question = 0;
  NodeId peer;  // empty: this node
  std::optional<quorum::ScrubFill> fill;
};

// A Repair was written, or not. RESOURCE_EXHAUSTED: nothing of it is stored. Any other failure
// stops the node.
struct Repaired {
  absl::Status status;
};

// A ServeRead failed with DATA_LOSS, or the page has a version in a damaged file.
struct PageUnreadable {
  quorum::Envelope copy;
  PageNo page;
  bool may_be_inherited = true;  // the damaged version may be an ancestor's
};

// The log up to this boxcar is in a damaged file. Coalescing stores it again, from memory.
struct LogFileDamaged {
  PgId pg;
  TimelineId timeline;
  Lsn boxcar;
};

struct FormAsked {
  CallId call;
  ClusterId cluster;
  std::vector<quorum::RosterNode> roster;
  bool joins = false;  // a disk that the roster does not list is taken, and does not vote
};

// A joining disk asks.
struct FillAsked {
  CallId call;
  quorum::FillAsk ask;
};

// What came of AskFill or CheckFill; nothing if it could not be read, or got lost.
struct FillAnswered {
  uint64_t question = 0;
  std::optional<quorum::FillAnswer> answer;
};

// The orders of a repair; each ends with OrderDone.
template <class Order>
struct OrderAsked {
  CallId call;
  Order order;
};
using InstallAsked = OrderAsked<quorum::InstallMembership>;
using DiscardAsked = OrderAsked<quorum::DiscardDisk>;
using RebuildAsked = OrderAsked<quorum::RebuildCopies>;
using FloorAsked = OrderAsked<quorum::RaiseFloor>;
using ExpireAsked = OrderAsked<quorum::ExpireHistory>;
using ReformAsked = OrderAsked<quorum::Reform>;

struct RegisterAsked {
  CallId call;
  ClusterId cluster;
  std::string key;
  quorum::Ballot ballot;
  std::optional<std::string> accept;  // nothing = prepare
};

// A timeline is dropped, and with the last one of a PG's family its segment.
struct DropSegmentsAsked {
  CallId call;
  ClusterId cluster;
  TimelineId timeline;
  std::vector<PgId> pgs;
};

// A peer's request; it ends with StampsDone.
struct StampsReceived {
  CallId call;
  quorum::StampExchange message;
};

// The response to SendStamps; empty if the call failed.
struct StampsAnswered {
  NodeId peer;
  std::optional<quorum::StampExchange> message;
};

// The process is about to stop cleanly.
struct StopAnnounced {};

// Free space fell below the reserve, or rose above it. While it is low, sweeps do not wait.
struct DiskSpaceChanged {
  bool low = false;
};

using NodeInput =
    std::variant<Tick, RequestReceived, StreamClosed, Persisted, NotPersisted, ReadAsked,
                 GossipAsked, PeerAnswered, Coalesced, ScrubAsked, Scrubbed, Repaired, FormAsked,
                 RegisterAsked, DropSegmentsAsked, FillAsked, FillAnswered, InstallAsked,
                 RebuildAsked, PageUnreadable, LogFileDamaged, FloorAsked, StampsReceived,
                 StampsAnswered, SummaryAsked, SummaryAnswered, StopAnnounced, DiscardAsked,
                 ReformAsked, ExpireAsked, DiskSpaceChanged>;

// ---- effects ------------------------------------------------------------------------------------

// Write the batch synced, then give back Persisted. Batches of one drain may share one write.
struct Persist {
  Ticket ticket;
  StoreBatch batch;
};

struct Reply {
  ConnId conn;
  quorum::SegmentAnswer answer;
};

// Carry out with BuildPage (core/page_builder.h) on any thread, then answer the call.
struct ServeRead {
  CallId call;
  ReadPlan plan;
};

// Read the hot log as planned, on any thread, then answer the call with a GossipFill ...
struct ServeGossip {
  CallId call;
  LogPlan plan;
};

// ... or the stream with a LogPart.
struct ServeFetch {
  ConnId conn;
  LogPlan plan;
};

// Find the commit as planned (core/chain_index.h), on any thread, then answer the stream.
struct ServeFind {
  ConnId conn;
  FindPlan plan;
};

// Exactly one SummaryAnswered must follow.
struct AskSummary {
  NodeId peer;
  NodeId asker;
};

struct SummaryDone {
  CallId call;
  quorum::GossipSummary summary;
};

struct AskPeer {
  NodeId peer;
  quorum::GossipAsk ask;
};

// Carry out with GroupByPage and CoalescePage (core/page_builder.h) in the background, then give
// back Coalesced.
struct Coalesce {
  Ticket ticket;
  CoalescePlan plan;
};

// Carry out with RunScrub (io/scrub_runner.h) in the background, then answer the call with a
// ScrubFill, if MayServe(plan) still holds ...
struct ServeScrub {
  CallId call;
  ScrubPlan plan;
};

// ... or give it back as Scrubbed.
struct ScrubOwn {
  uint64_t question = 0;
  ScrubPlan plan;
};

// Give back what it answers as Scrubbed.
struct ScrubPeer {
  uint64_t question = 0;
  NodeId peer;
  quorum::ScrubAsk ask;
};

// Write the batch (kOrdered), then give back Repaired.
struct Repair {
  StoreBatch batch;
};

// Give back what the peer answers as FillAnswered, in any case.
struct AskFill {
  uint64_t question = 0;
  NodeId peer;
  quorum::FillAsk ask;
};

// Carry out with RunFill (work/fill_runner.h) in the background, then answer the call with the
// FillPart, if MayServe(plan) still holds ...
struct ServeFill {
  CallId call;
  FillPlan plan;
};

// ... or give it back as FillAnswered. MayServe need not be asked.
struct CheckFill {
  uint64_t question = 0;
  FillPlan plan;
};

// The end of a unary call that needs no plan.
struct CallRefused {
  CallId call;
  quorum::Refused refused;
};

struct FormDone {
  CallId call;
  absl::Status status;
};

struct RegisterDone {
  CallId call;
  absl::Status status;
  bool granted = false;
  quorum::RegisterState state;
};

struct DropSegmentsDone {
  CallId call;
  absl::Status status;
};

struct OrderDone {
  CallId call;
  absl::Status status;
};

// Exactly one StampsAnswered must follow.
struct SendStamps {
  NodeId peer;
  quorum::StampExchange message;
};

struct StampsDone {
  CallId call;
  quorum::StampExchange message;
};

// For the log.
struct DiskQuarantined {
  quorum::Rollback rollback;
};

// Stop this core, erase the disk, and start again with a new incarnation.
struct EraseDisk {
  Incarnation disk;
  quorum::Rollback rollback;
};

// For the log: the segment no longer keeps this read point for its reader.
struct HoldLapsed {
  enum class Cause : uint8_t { kNotRenewed, kTooMuchLog, kDiskLow, kBelowFloor };

  TimelineId timeline;
  Lsn read_point;
  Cause cause = Cause::kNotRenewed;
  std::string reader;
  friend bool operator==(const HoldLapsed&, const HoldLapsed&) = default;
};

// For the log: a peer no longer has the log after this copy's SCL, so a rebuild starts.
struct LogUnavailable {
  PgId pg;
  TimelineId timeline;
  Lsn scl;
};

using NodeEffect =
    std::variant<Persist, Reply, ServeRead, ServeGossip, ServeFetch, ServeFind, AskPeer, Coalesce,
                 ServeScrub, ScrubOwn, ScrubPeer, Repair, CallRefused, FormDone, RegisterDone,
                 DropSegmentsDone, AskFill, ServeFill, CheckFill, OrderDone, SendStamps, StampsDone,
                 AskSummary, SummaryDone, DiskQuarantined, HoldLapsed, EraseDisk, LogUnavailable>;

}  // namespace hexad::storage_node
