// How one page is read from its segments: one complete segment is asked, its PG's home or else the
// fastest; a second one as well when the first is late (Verbitski 2018, section 3.1). No quorum read
// in normal operation.
//
//            answer in time                     the page
//   [asked] ------------------------------------------------------> done
//     |  late: hedge, ask another too; error or refusal: ask another   ^
//     |                                                                |
//     |  stale epoch refused                      a read quorum (3)    |
//     +----------------------> [suspicious] ---------------------------+
//                              ask everybody   \__ too many refuse: FENCED
//
// Why suspicion. A segment that promised a higher epoch refuses us. Perhaps its contender died
// half-way and we are still the writer; perhaps we are a zombie, and the next segment has only
// missed the new epoch's Begin. A begun epoch is held by a write quorum, so a read quorum of
// segments that do not refuse proves that none had begun when they answered: then the page is as
// fresh as we claim. A snapshot makes no such claim, and takes the page from any segment. If a read
// quorum refuses it and no other segment serves it, it is FENCED, and polls for an epoch again.
//
// When every segment was asked in vain the round ends, and all are asked again after a pause. A read
// point counts as retained while a write quorum may keep it. Once too many segments have reported its
// expiry, the others have until the deadline to serve it: an absent one may never return.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/core/page_sources.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "quorum/sets/quorum_set.h"

namespace hexad::compute {

// ---- inputs

// Each AskSegment is answered once; by an error if nothing came within kAskDeadline.
struct SegmentAnswered {
  // nullptr after an error or a refusal.
  const quorum::PageRead* page() const {
    return answer.ok() ? std::get_if<quorum::PageRead>(&*answer) : nullptr;
  }

  int member = 0;
  absl::StatusOr<std::variant<quorum::PageRead, quorum::Refused>> answer;
};
// REQUIRES: the first input.
struct PageReadTick {};
using PageReadInput = std::variant<SegmentAnswered, PageReadTick>;

// ---- effects

// Send question() to that member of the page's PG.
struct AskSegment {
  int member = 0;
  NodeId node;
  bool hedges = false;  // another one was asked before, and is late
};
// A segment refused a page read because it promised something higher, or has another membership.
struct ReadRefused {
  NodeId node;
  quorum::Refused refused;
};
// Once, and the last effect. OUT_OF_RANGE: no write quorum has the read point. DATA_LOSS: every
// segment that could have the page has answered, and has it damaged. FENCED (user error).
// NOT_FOUND: the volume was dropped. UNAVAILABLE: no complete segment in time.
struct PageReadDone {
  absl::StatusOr<quorum::PageRead> page;
  NodeId from;  // who gave it
  bool is_from_home = false;
};
using PageReadEffect = std::variant<AskSegment, ReadRefused, PageReadDone>;

class PageReadCore {
 public:
  using Input = PageReadInput;
  using Effects = std::vector<PageReadEffect>;

  static constexpr Duration kReadDeadline = Duration::Seconds(5);  // for the whole read
  static constexpr Duration kAskDeadline = Duration::Seconds(2);   // for one segment's answer
  static constexpr Duration kRetryPause = Duration::Millis(20);    // when no segment can be asked
  static constexpr Duration kRunTakes = Duration::Millis(10);      // longer than a page; see Prefer
  static constexpr Duration kScatteredRunTakes = Duration::Millis(100);  // a disk read per page

  // `awaited`: somebody waits for the page; otherwise it is read ahead, with many others. REQUIRES:
  // `sources` outlives it.
  PageReadCore(PageSources& sources, const quorum::ReadPage& question, bool awaited, Instant now)
      : sources_(sources),
        question_(question),
        began_(now),
        awaited_(awaited),
        is_timed_(awaited) {}

  // Asks `member` first if it can answer: one call then carries this page with its neighbours.
  // REQUIRES: before the first input.
  void Prefer(int member) {
    preferred_ = member;
    is_timed_ = false;
  }
  // The same for one that was asked already, and turns out to travel with many scattered pages.
  void JoinScatteredRun();
  void Step(const PageReadInput& in, Instant now, Effects& out);
  // From now on somebody waits for it: who is late by then has the usual time left.
  void Await(Instant now);
  Instant NextDeadline() const;
  void CheckInvariants() const;

  const quorum::ReadPage& question() const { return question_; }

 private:
  struct Asked {
    int member;
    Instant at;
    Instant late_at;  // Never(): it was late, and another one was asked for it
  };

  void On(const SegmentAnswered& answered, Instant now, Effects& out);
  void On(const PageReadTick& tick, Instant now, Effects& out);
  void AskMore(bool hedges, Instant now, Effects& out);
  std::optional<int> Choose(PageSources::Pg& pg, Instant now) const;
  Duration Patience(const PageSources::Pg& pg, int member) const;
  void EndRound(const PageSources::Pg& pg, Instant now, Effects& out);
  void Note(PageSources::Pg& pg, const SegmentAnswered& answered, Effects& out);
  bool Decide(const PageSources::Pg& pg, Effects& out);
  void EndFenced(Effects& out);
  void End(absl::StatusOr<quorum::PageRead> page, Effects& out);

  PageSources& sources_;
  const quorum::ReadPage question_;
  const Instant began_;
  bool awaited_;
  bool is_timed_;  // it travels alone or with a few others, so its latency is typical
  std::optional<int> preferred_;
  bool ended_ = false;
  std::vector<Asked> asked_;  // and not answered yet
  Instant next_round_;        // Never(): a round is under way
  quorum::MemberSet tried_;   // in this round
  quorum::MemberSet agree_;   // gave the page under our epoch
  quorum::MemberSet stale_;   // refused the epoch
  int out_of_range_ = 0;      // so many said so in this round
  int damaged_ = 0;           // the same
  // Those of `out_of_range_` that will never have the read point. The others may only lag.
  quorum::MemberSet expired_;
  quorum::MemberSet unknown_;  // in this round, they store no such timeline
  std::optional<quorum::PageRead> page_;
  NodeId from_;  // who gave `page_`
  bool is_from_home_ = false;
  std::string trouble_;  // the last one, for people
};

}  // namespace hexad::compute
