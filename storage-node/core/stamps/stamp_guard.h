// Keeps a data directory that went back in time out of all quorums (docs/internals/repair.md).
//
// Such a directory has forgotten promises and acknowledged writes, and only its peers can know. So a
// node issues stamps: at its start, periodically while it writes, and at a clean stop. It stores each
// stamp before sending it. A peer can therefore show it an unknown stamp only after a rollback.
//
//   kChecking --all peers responded or failed, or 1 s passed--> kServing
//   kChecking, kServing --an unknown stamp--> kQuarantined --DiscardDisk--> kDiscarded
//   kQuarantined --`hexad recover` forms a new cluster--> kServing
//
// A periodic stamp is sent one period after it was stored, so directories that were copied from a
// running cluster within one period agree. Under load the record shares the flush of another write.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "quorum/base/instant.h"
#include "storage-node/core/node_messages.h"
#include "storage-node/core/stamps/stamp_record.h"

namespace hexad::storage_node {

struct StampOptions {
  uint64_t run = 0;                // random, new at each start; 0 disables stamps
  std::vector<NodeId> peers = {};  // nodes that are added later introduce themselves
  Duration period = Duration::Seconds(2);
};

inline constexpr Duration kStampCheckTimeout = Duration::Seconds(1);

// A part of NodeCore, which passes it every input and every synced write.
class StampGuard {
 public:
  using Effects = std::vector<NodeEffect>;
  enum class State : uint8_t { kChecking, kServing, kQuarantined, kDiscarded };

  StampGuard(NodeId node, Incarnation disk, const StampOptions& options);

  // REQUIRES: IsStampKey(key). FinishLoading follows, with the cluster that the disk belongs to.
  absl::Status Load(std::string_view key, std::string_view value);
  void FinishLoading(ClusterId cluster);

  void On(const StampsReceived& received, Instant now, Effects& out);
  void On(const StampsAnswered& answered, Instant now, Effects& out);
  void On(const DiscardAsked& asked, Instant now, Effects& out);
  void On(const StopAnnounced& stop, Instant now, Effects& out);
  // For any other input: may the node handle it now? If not, it was held or rejected.
  bool Admit(const NodeInput& input, Effects& out);
  // Ends each step. Returns the held inputs once the check is over; they need Admit again.
  std::vector<NodeInput> Advance(ClusterId cluster, Instant now, Effects& out);
  Instant NextDeadline() const;

  // Adds the record to the batch if it has changed. If NeedsWrite, the node offers an empty batch.
  void OnWrite(Ticket ticket, StoreBatch& batch);
  void OnWritten(Ticket ticket, bool stored);
  bool NeedsWrite(Instant now) const { return !writing_.has_value() && now >= write_at_; }

  State state() const { return state_; }
  const std::optional<quorum::Rollback>& rollback() const { return record_.rollback; }
  // UNAVAILABLE during the check, FAILED_PRECONDITION in quarantine.
  absl::Status CheckServing() const;
  // No write or exchange is outstanding, so the process can stop.
  bool IsSettled() const;

 private:
  // At a start and at a stop, a stamp does not wait for the period.
  enum class Pace : uint8_t { kIssueNow, kSendOnceStored, kPeriodic };
  struct Peer {
    Instant send_at;
    bool in_flight = false;
    bool tried = false;    // an exchange has ended in this run
    bool reached = false;  // one has succeeded
  };
  struct Write {
    Ticket ticket;
    quorum::StampHistory own;
  };

  void StartOver(ClusterId cluster);
  bool Receive(const quorum::StampExchange& message, Instant now, Effects& out);
  quorum::StampExchange MessageFor(const NodeId& peer) const;
  bool MayHaveQuorum() const;
  void IssueStamps(Instant now);
  void Publish(Instant now);
  void WriteBy(Instant deadline);

  const NodeId node_;
  const Incarnation disk_;
  const uint64_t run_;
  const Duration period_;
  State state_ = State::kServing;
  std::map<NodeId, Peer> peers_;
  Instant check_ends_ = Instant::Never();
  std::vector<NodeInput> held_;  // during the check

  // A stamp moves from record_.own through writing_ and stored_ to published_.
  StampRecord record_;
  std::optional<Write> writing_;
  quorum::StampHistory stored_;
  quorum::StampHistory published_;
  Instant write_at_ = Instant::Never();  // Never: record_ is stored, or is being stored
  Instant period_ends_ = Instant::Never();
  Pace pace_ = Pace::kIssueNow;
  bool unstamped_writes_ = true;  // a start counts as one
  bool wrote_log_ = false;        // in this run
  bool write_failed_ = false;     // a full disk may take the record alone, but not with log
  bool has_quarantine_key_ = false;
  bool salvaged_ = false;  // a recovery has claimed the quarantined disk
};

}  // namespace hexad::storage_node
