// Fetches each PG's log from one member at a time, for the follower.
//
// A PG that is caught up has one small request waiting at its segment. A PG that is behind reports
// where its log continues, and the lowest of those get large requests. So memory is bounded however
// many PGs there are.
//
// A member may lag, or have a hole. Only the merged chain shows that, and not in which PG. A *search*
// then asks every PG again, member after member, until the chain moves or all have been tried.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "backtrack/asked_segments.h"
#include "quorum/messages.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::follow {

class LogFetcher {
 public:
  using Sends = std::vector<quorum::Send>;

  static constexpr Duration kRenewKeptLogEvery = Duration::Seconds(10);

  struct Options {
    TimelineId timeline;
    Duration pace;  // between two requests to a PG that is caught up
    bool keep_log = false;
    uint64_t seed = 0;
    size_t request_bytes = quorum::kMaxLogPartBytes;  // of a large request
    AzId zone = {};                                   // whose members are preferred; empty: none
    bool always_waiting = false;  // no pause after a request that has waited in vain
  };
  // What is read: the log above `after` of the history whose newest epoch is `epoch`.
  struct Range {
    EpochId epoch;
    Lsn after;
    Lsn up_to;  // Max(): the head, as it grows
  };
  // What the follower lacks.
  struct Demand {
    Lsn vdl;               // the highest that it has heard
    Lsn missing_below;     // the next record of the chain is below it; None(): none is needed now
    bool has_room = true;  // for log that is not needed yet
    bool needs_vdl = true;
  };

  explicit LogFetcher(const Options& options) : options_(options) {}

  void OnNodeUp(const quorum::NodeUp& up);
  void OnNodeDown(const NodeId& node);
  // Forgets all requests, and starts again at range.after.
  void Start(const quorum::Manifest& manifest, const Range& range);
  // Continues where it was, perhaps with newer memberships. REQUIRES: the PGs are the same.
  void Resume(const quorum::Manifest& manifest);

  // The boxcars of the answer, if they were asked for.
  std::vector<quorum::Boxcar> Take(const quorum::NodeAnswered& answered, Instant now);
  void Ask(const Demand& demand, Instant now, Sends& out);
  Instant NextDeadline() const { return deadline_; }

  // A request that may bring the missing record is due or under way, other than a waiting one.
  bool IsFetching(Lsn missing_below) const;
  enum class Search : uint8_t {
    kRunning,
    kNextRound,     // all PGs start again at `after`: drop what is pending
    kNotFound,      // all reachable members were tried, and they are a read quorum
    kInconclusive,  // all were tried, but too few have answered
  };
  // Starts a search, or moves it on.
  Search SearchAfter(Lsn after, Lsn missing_below);
  void EndSearch();
  bool is_searching() const { return searching_; }

  size_t pg_count() const { return pgs_.size(); }
  std::vector<quorum::Membership> Memberships() const;
  bool HasReadQuorums() const;
  // Some PG has no member that answers: its membership may have changed.
  bool IsLost() const;

 private:
  struct Request {
    uint64_t round = 0;
    Instant timeout;
    quorum::ReadLog sent;
    Instant asked_at;
  };
  struct Pg : backtrack::AskedPg<backtrack::AskedMember> {
    int source = 0;           // the member that is asked
    Lsn after;                // it has given its boxcars up to here
    std::optional<Lsn> next;  // it has more, from this LSN on
    std::optional<Request> request;
    Instant not_before;
    Instant return_at;    // to the preferred zone, not before
    size_t failures = 0;  // in a row
    // Of a search:
    bool drained = false;  // the source has given all that it has, or has failed
    quorum::MemberSet tried;
    quorum::MemberSet answered;

    // The lowest LSN that it may still give.
    Lsn frontier() const { return next.value_or(after.Next()); }
  };

  std::vector<quorum::Boxcar> TakePart(Pg& pg, const quorum::LogPart& part, Instant now);
  void Fail(Pg& pg, Instant now);
  void Rotate(Pg& pg);
  void RotateAmong(Pg& pg, quorum::MemberSet candidates);
  quorum::MemberSet UpInZone(const Pg& pg) const;
  void AskCaughtUp(Pg& pg, const Demand& demand, Instant now, Sends& out);
  void AskBehind(const Demand& demand, Instant now, Sends& out);
  void Send(Pg& pg, quorum::ReadLog request, Instant now, Sends& out);
  void RenewKeptLog(Sends& out) const;
  quorum::Envelope EnvelopeOf(const Pg& pg) const;

  const Options options_;
  backtrack::AskedSegments<Pg> pgs_;
  Range range_;
  uint64_t last_round_ = 0;
  bool searching_ = false;
  Instant renew_at_;
  Instant deadline_ = Instant::Never();
};

}  // namespace hexad::follow
