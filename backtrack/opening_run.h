// One opening at work: what each member of each PG has answered, and what that allows.
//
// Every member walks the same line on its own, and the run as a whole moves on when every PG has
// its quorum; a member that comes late (its node was down) starts at the front and catches up:
//
//   poll -> seal -> inventory -> (refill) -> begin
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backtrack/asked_segments.h"
#include "backtrack/lease_wait.h"
#include "backtrack/new_epoch.h"
#include "backtrack/opening.h"
#include "backtrack/pg_refills.h"
#include "backtrack/quorum_timeout.h"
#include "backtrack/snapshot_search.h"
#include "quorum/base/prng.h"

namespace hexad::backtrack {

enum class OpeningPhase {
  kIdle,
  kPolling,
  kPollingAgain,  // kSnapshot only
  kConfirming,    // kSnapshot only: the pause before another poll
  kSealing,
  kInventory,
  kRefilling,
  kLocating,  // a backtrack's commit, and each PG's tail at it
  kBeginning,
  kBackingOff,
  kDone
};

// What one member of one PG has answered in this attempt.
struct OpeningMember : AskedMember {
  std::optional<quorum::Polled> polled;
  std::optional<quorum::Promised> promised;
  std::optional<quorum::SegmentInventory> inventory;
  Lsn scl;  // along the parent: from the inventory, raised by refills
  std::optional<quorum::CommitFound> found;
  std::optional<Lsn> begun_scl;
  // Its node is up and has no such segment: it was down when the PG was created.
  bool unknown = false;
  bool created = false;      // by this opening
  bool told_parent = false;  // with its promise: it need not be told

  bool HasAnswered(OpeningPhase phase) const;
};
inline bool HasInventory(const OpeningMember& member) { return member.inventory.has_value(); }

struct OpeningPg : AskedPg<OpeningMember> {
  PgRefills refills;
};

class OpeningRun {
 public:
  explicit OpeningRun(OpeningOptions options);

  void Step(const OpeningInput& in, Instant now, Opening::Effects& out);
  Instant NextDeadline() const;
  void CheckInvariants() const;
  std::string Describe() const;
  std::vector<OpeningCount> Count() const;

 private:
  static constexpr Duration kFirstPause = Duration::Millis(200);
  static constexpr Duration kLongestPause = Duration::Seconds(5);

  using Phase = OpeningPhase;

  using Member = OpeningMember;
  using Pg = OpeningPg;

  // --- inputs
  void On(const OpeningStart& start);
  void On(const quorum::NodeUp& up);
  void On(const quorum::NodeDown& down);
  void On(const quorum::NodeAnswered& answered);
  void On(const OpeningTick& tick);

  void OnAnswer(Pg& pg, int member, const quorum::Polled& polled);
  void OnAnswer(Pg& pg, int member, const quorum::Promised& promised);
  void OnAnswer(Pg& pg, int member, const quorum::InventoryTaken& taken);
  void OnAnswer(Pg& pg, int member, const quorum::LogPart& part);
  void OnAnswer(Pg& pg, int member, const quorum::Refilled& refilled);
  void OnAnswer(Pg& pg, int member, const quorum::Begun& begun);
  void OnAnswer(Pg& pg, int member, const quorum::Created& created);
  void OnAnswer(Pg& pg, int member, const quorum::CommitFound& found);
  void OnAnswer(Pg& pg, int member, const quorum::Refused& refused);

  // --- moving on
  void Advance();  // as far as the answers allow, then asks who has something left to answer
  void AfterPolls();
  void AfterPromises();
  void AfterInventories();
  void AfterRefills();
  void LookForTarget();  // the head is whole: which history does the target lie on?
  void AfterFound();
  void AfterBegins();
  void ChooseReadPoint();
  void AfterSecondPolls();
  enum class Geometry { kSame, kGrown, kOther };
  // Takes the newest of these if it is newer than what is known, and adds the PGs that it lists.
  // kGrown: some PGs are new, or have a newer membership, and must answer first.
  // kOther: it does not list the PGs of this attempt, which must start over.
  Geometry TakeNewest(const std::vector<const quorum::Manifest*>& manifests);
  void OfferReadOnly();
  void Enter(Phase phase);
  void StartOver();  // after a random pause, twice as long each time: contenders part by it
  void StartOverNow();
  void Restart();
  void Fail(absl::Status status);

  // --- asking
  std::optional<quorum::SegmentRequest> NextFor(const Pg& pg, const Member& member) const;
  // The history that a request to this member is about: left out if the member told it.
  quorum::PgPath HistoryFor(const Pg& pg, const Member& member) const;
  quorum::Envelope EnvelopeFor(const Pg& pg) const;

  OpeningOptions options_;
  Prng prng_;
  Phase phase_ = Phase::kIdle;
  Instant now_;
  Opening::Effects* out_ = nullptr;  // during Step only

  AskedSegments<Pg> pgs_;
  quorum::Manifest manifest_;
  EpochId epoch_;
  uint32_t highest_seen_ = 0;
  uint64_t poll_round_ = 0;       // drawn for each polling: only answers to it count
  std::optional<NewEpoch> next_;  // once the promises have told which history it continues
  CommitSearch search_{Lsn()};    // of a backtrack
  std::optional<SnapshotSearch> snapshot_;  // after its first poll
  std::set<NodeId> distrusted_;  // sources that failed: recovered without, where the rest suffices
  bool provisional_ = false;     // `next_` comes from less than a write quorum (opening_evidence.h)
  bool offered_read_only_ = false;
  LeaseWait lease_;  // of `next_`'s parent
  QuorumTimeout timeout_{options_};
  Instant resume_at_;  // kBackingOff, kConfirming
  Duration pause_ = kFirstPause;
};

}  // namespace hexad::backtrack
