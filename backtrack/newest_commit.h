// Finds a volume's newest commit without fencing its writer, for snapshots, followers and clones
// (docs/internals/recovery.md).
//
// The VDL that the segments have heard is not enough. A writer announces a VDL after it has
// acknowledged the commit, so a killed writer never announces its last one, and a power cut erases
// the announcement. A reader therefore repeats the writer's own calculation:
//
//   first poll   lists the records above the heard VDL. The goal is the last commit among them that
//                may have been acknowledged: too few segments lack one of its records to rule it out.
//   later polls  confirm a commit once a write quorum of segments that no recovery has sealed stores
//                all its records. A writer acknowledges on the same evidence, so every later
//                recovery keeps that commit. Gossip fills the segments that lag.
//
// Rejected: a volume recovery before each read. It needs the role of a writer, and could fence one
// that is paused or starting. Also rejected: reading at the goal unconfirmed. A recovery can annul
// that commit, and a backup would then hold a state that the volume never had.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"

namespace hexad::backtrack {

// How new the state must be that a reader gets. It is durable in each case.
enum class Freshness : uint8_t {
  kConfirmed,   // it has every commit that was acknowledged before; otherwise IsUnconfirmed(error)
  kBestEffort,  // the same if two polls can confirm that; it neither waits nor fails for it
  kAnnounced,   // the highest VDL that the segments have heard, which may lack the last commits
};

// A living writer sends a heartbeat every second.
inline constexpr Duration kWriterSilence = Duration::Seconds(3);

// One poll's responses.
struct PolledPg {
  const quorum::Membership* membership = nullptr;
  std::vector<const quorum::Polled*> polled;  // by member; nullptr: it has not answered
};

// REQUIRES: the members of AskedSegments have `std::optional<quorum::Polled> polled`.
template <class Asked>
std::vector<PolledPg> PolledPgs(const Asked& pgs) {
  auto responses = pgs.ByMember([](const auto& m) { return m.polled ? &*m.polled : nullptr; });
  std::vector<PolledPg> polled;
  polled.reserve(responses.size());
  for (size_t i = 0; i < responses.size(); ++i) {
    polled.push_back({&pgs[i].membership, std::move(responses[i])});
  }
  return polled;
}

// The first response that reports a writer which was heard within `silence` and has not left; nullptr
// if none does. A living writer has streams to a write quorum, and every read quorum meets one of them.
const quorum::Polled* HeardWriter(const std::vector<const quorum::Polled*>& answers,
                                  Duration silence);

// The highest LSN of `head` that the responses report as durable.
Lsn HeardVdl(const std::vector<PolledPg>& pgs, const quorum::Path& head);

// UNAVAILABLE, because a commit may have been acknowledged and cannot be confirmed.
bool IsUnconfirmed(const absl::Status& status);
// A write quorum responds and no writer is heard, so a volume recovery can decide that commit. The
// usual cause is an interrupted recovery, which has sealed the segments.
bool NeedsRecovery(const absl::Status& status);

class NewestCommit {
 public:
  // Longer than a recovery waits for a lease, and than gossip needs to fill a lagging segment.
  static constexpr Duration kTimeout = Duration::Seconds(7);
  static constexpr Duration kTimeoutWithoutQuorum = Duration::Seconds(2);

  struct Range {
    Lsn durable;              // a commit of `head` that the reader knows to be durable, or None()
    Lsn wanted = Lsn::Max();  // the reader needs no commit above it
  };
  // REQUIRES: the first poll asked for Polled::above_vdl, and a read quorum of undamaged segments of
  // each PG has responded.
  NewestCommit(const std::vector<PolledPg>& first, quorum::Path head, Range range, Instant now);

  // REQUIRES: this poll was sent after the previous one had its responses, to the same PGs, and the
  // head is still the same.
  void Take(const std::vector<PolledPg>& poll, Instant now);

  EpochId epoch() const { return head_.epoch(); }
  // In each PG, a response to the last poll is complete up to this commit.
  Lsn durable() const { return durable_; }
  // durable() includes all wanted commits that were acknowledged before the first poll.
  bool is_confirmed() const { return durable_ >= goal_ || writer_ == Writer::kReported; }
  Lsn goal() const { return goal_; }
  bool has_writer() const { return writer_ != Writer::kUnheard; }  // by any poll
  bool lacks_quorum() const { return obstacle_ == Obstacle::kNoQuorum; }

  // When to poll again; Never() if it is time to fail with Error(). REQUIRES: !is_confirmed().
  Instant next_poll() const { return next_poll_; }
  absl::Status Error(const std::string& volume) const;

 private:
  // What the polls have shown of the head's writer.
  enum class Writer : uint8_t {
    kUnheard,
    kHeard,
    kHeardAgain,  // by a message that it sent well after the first poll, and that has its VDL
    kReported,    // like `heard_`, that VDL counts after the next poll
  };
  enum class Obstacle : uint8_t { kLag, kNoWriter, kNoQuorum };

  struct Record {
    Lsn lsn;
    size_t pg = 0;
    bool is_cpl = false;
  };

  void LinkRecords(const std::vector<PolledPg>& first);
  void ChooseGoal(const std::vector<PolledPg>& first, Lsn wanted);
  // The last commit whose records are at or below `heard_`, or at or below their PG's limit.
  Lsn LastCommitWithin(const std::vector<Lsn>& limits) const;

  quorum::Path head_;
  Instant started_at_;
  std::vector<Record> chain_;  // follows the first poll's VDL without a gap
  Lsn goal_;                   // fixed by the first poll, so that a busy writer cannot outrun it
  // Durable, but perhaps only since the other PGs responded. So it counts after the next poll.
  Lsn heard_;
  Lsn durable_;                         // never falls
  Writer writer_;                       // never falls
  Obstacle obstacle_ = Obstacle::kLag;  // by the last poll
  Duration pause_ = Duration::Micros(500);
  Instant next_poll_;
};

}  // namespace hexad::backtrack
