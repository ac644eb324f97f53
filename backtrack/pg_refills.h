// The refills of one PG during an opening: which member gives its log to which, until a write quorum
// is complete. It plans and remembers; the opening sends.
//
// Each part is fetched from one source and stored at one target, and either may refuse, be silent,
// or be useless (a source with a damaged boxcar sends a part with a hole). So every failure marks
// the pair: it is tried last from then on, and never again before retry_after.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"
#include "quorum/sets/membership.h"

namespace hexad::backtrack {

class PgRefills {
 public:
  PgRefills() = default;  // nothing to refill yet
  PgRefills(size_t members, Duration retry_after)
      : members_(static_cast<int>(members)), retry_after_(retry_after) {}

  // What the members hold of the history that is recovered.
  struct Held {
    const quorum::Membership* membership = nullptr;
    quorum::MemberSet listed;  // those that can be asked, and told what they hold
    std::vector<Lsn> scl;      // by member
    Lsn tail;                  // of the history

    quorum::MemberSet Complete() const;
  };
  struct Fetch {
    int source = 0;
    int target = 0;
  };
  // What to fetch now, so that a write quorum becomes complete.
  std::vector<Fetch> Plan(const Held& held, Instant now);
  // The PG has its write quorum of complete members.
  void HasQuorum() { sourceless_since_.reset(); }
  // Have the only sources been useless for a while, although the others are enough without them?
  // What such a source holds alone was never acknowledged: an acknowledged record is found by any
  // read quorum of the others, too.
  bool CanDoWithoutSources(const Held& held, Instant now);
  quorum::MemberSet Faulty(quorum::MemberSet of) const;

  // A part of the log came from this source. The target that is to store it; nothing if nobody
  // waits for it. An empty part is sent too: it makes the target rebuild its copy, and the response
  // has the target's SCL.
  std::optional<int> Fetched(int source, Instant now);
  bool IsStoring(int target) const;
  void Stored(int target, bool moved, Instant now);
  // The member refused something. If it was a fetch, its target looks elsewhere; if it was a part to
  // be stored, another target takes its place.
  void Refused(int member, Instant now);
  void Down(int member);
  void Up(int member) { source_failures_.erase(member); }
  void Tick(int member, Instant now);
  // Forgets what is under way, and not what failed.
  void Stop() { refills_.clear(); }
  Instant NextDeadline(Instant now) const;

 private:
  // A part of the log on its way to a member: first fetched from `source`, then stored.
  struct Refill {
    int source = 0;
    Instant since;
    bool storing = false;
  };

  // Ends the refill of `target`, because it brought nothing.
  void Fail(int target, Instant now);
  std::optional<int> SourceFor(int target, quorum::MemberSet complete, Instant now) const;
  int FailuresOf(int source) const;
  Duration RefillPatience() const { return retry_after_ * 10; }
  Duration SourcePatience() const { return retry_after_ * 3; }

  int members_ = 0;
  Duration retry_after_;
  std::map<int, Refill> refills_;       // by target
  std::map<int, int> source_failures_;  // in a row
  // (source, target) -> when a refill between them last failed.
  std::map<std::pair<int, int>, Instant> failed_;
  std::optional<Instant> sourceless_since_;
};

}  // namespace hexad::backtrack
