#include "backtrack/newest_commit.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::backtrack {
namespace {

using quorum::MemberSet;
using quorum::Polled;

constexpr char kUnconfirmedPayload[] = "hexad/unconfirmed-commit";
constexpr char kNeedsRecovery[] = "needs-recovery";
constexpr Duration kLongestPollPause = Duration::Millis(100);
// A writer's message that arrives this long after the first poll was sent after it.
constexpr Duration kLongestMessageDelay = Duration::Millis(500);

MemberSet MembersWith(const PolledPg& pg, absl::FunctionRef<bool(const Polled&)> has) {
  MemberSet members;
  for (size_t i = 0; i < pg.polled.size(); ++i) {
    if (pg.polled[i] != nullptr && has(*pg.polled[i])) members.Add(static_cast<int>(i));
  }
  return members;
}

// The highest SCL among the responses for which `holds` is true; None() if there is none.
Lsn HighestScl(const PolledPg& pg, absl::FunctionRef<bool(Lsn)> holds) {
  Lsn highest;
  for (const Polled* polled : pg.polled) {
    if (polled != nullptr && polled->scl > highest && holds(polled->scl)) highest = polled->scl;
  }
  return highest;
}

bool HasBegun(const Polled& polled, EpochId epoch) { return polled.begun.path.epoch() == epoch; }

// A sealed segment may have got its records from one recovery, after another has found them missing
// and has begun an epoch without them.
bool IsUnsealed(const Polled& polled, EpochId epoch) {
  return HasBegun(polled, epoch) && polled.from.epoch == epoch;
}

// A writer that was replaced may still reach the segments that know no better.
bool HearsWriterOf(EpochId epoch, const std::vector<PolledPg>& pgs, Duration silence) {
  std::vector<const Polled*> unsealed = pgs.front().polled;
  std::erase_if(unsealed, [&](const Polled* polled) {
    return polled == nullptr || !IsUnsealed(*polled, epoch);
  });
  return HeardWriter(unsealed, silence) != nullptr;
}

bool AllHaveWriteQuorum(const std::vector<PolledPg>& pgs,
                        absl::FunctionRef<bool(const Polled&)> has) {
  return std::ranges::all_of(pgs, [&](const PolledPg& pg) {
    return pg.membership->Quorums().CanWrite(MembersWith(pg, has));
  });
}

}  // namespace

const Polled* HeardWriter(const std::vector<const Polled*>& answers, Duration silence) {
  const auto heard = std::ranges::find_if(answers, [&](const Polled* polled) {
    return polled != nullptr && !polled->writer_left && polled->writer_silent_ms >= 0 &&
           polled->writer_silent_ms < silence.millis();
  });
  return heard == answers.end() ? nullptr : *heard;
}

// A VDL that was heard is true on the history that the segment knew, and what an epoch forked at had
// been refilled before it began.
Lsn HeardVdl(const std::vector<PolledPg>& pgs, const quorum::Path& head) {
  Lsn vdl = head.fork_lsn();
  for (const PolledPg& pg : pgs) {
    for (const Polled* polled : pg.polled) {
      if (polled == nullptr) continue;
      const Lsn shared = quorum::SharedUpTo(head, polled->begun.path);
      vdl = std::max(vdl, std::min(shared, polled->vdl_heard));
    }
  }
  return vdl;
}

bool IsUnconfirmed(const absl::Status& status) {
  return status.GetPayload(kUnconfirmedPayload).has_value();
}

bool NeedsRecovery(const absl::Status& status) {
  return status.GetPayload(kUnconfirmedPayload) == absl::Cord(kNeedsRecovery);
}

NewestCommit::NewestCommit(const std::vector<PolledPg>& first, quorum::Path head, Range range,
                           Instant now)
    : head_(std::move(head)),
      started_at_(now),
      heard_(HeardVdl(first, head_)),
      writer_(HearsWriterOf(epoch(), first, kWriterSilence) ? Writer::kHeard : Writer::kUnheard) {
  if (head_.CanForkAt(range.durable)) heard_ = std::max(heard_, range.durable);
  for (const PolledPg& pg : first) {
    INVARIANT(pg.membership->Quorums().CanRead(
        MembersWith(pg, [](const Polled& polled) { return !polled.damaged; })));
    // A segment that has begun an unfinished backtrack lists nothing of the head. That is a branch
    // there, which ends at a recovered VDL.
    for (const Polled* polled : pg.polled) {
      if (polled == nullptr || polled->begun.path.epoch() <= epoch()) continue;
      for (const quorum::Branch& branch : polled->begun.branches) {
        heard_ = std::max(heard_, std::min(quorum::SharedUpTo(head_, branch.path), branch.end.at));
      }
    }
  }
  LinkRecords(first);
  ChooseGoal(first, range.wanted);
}

void NewestCommit::LinkRecords(const std::vector<PolledPg>& first) {
  std::map<Lsn, Record> by_predecessor;
  for (size_t i = 0; i < first.size(); ++i) {
    for (const Polled* polled : first[i].polled) {
      if (polled == nullptr || !HasBegun(*polled, epoch())) continue;
      for (const quorum::InventoryRecord& record : polled->above_vdl) {
        if (record.lsn <= record.volume_prev || record.volume_prev < heard_) continue;
        by_predecessor.try_emplace(record.volume_prev, Record{record.lsn, i, record.is_cpl});
      }
    }
  }
  for (auto next = by_predecessor.find(heard_); next != by_predecessor.end();
       next = by_predecessor.find(next->second.lsn)) {
    chain_.push_back(next->second);
  }
}

// A record that a read quorum lacks was not acknowledged. Without a writer it takes a write quorum,
// so that a disk that was restored from an old copy cannot hide a commit.
void NewestCommit::ChooseGoal(const std::vector<PolledPg>& first, Lsn wanted) {
  std::vector<Lsn> limits;
  Lsn unlisted;
  for (const PolledPg& pg : first) {
    limits.push_back(HighestScl(pg, [&](Lsn scl) {
      const MemberSet lacking = MembersWith(pg, [&](const Polled& polled) {
        return !polled.damaged && (!HasBegun(polled, epoch()) || polled.scl < scl);
      });
      const quorum::QuorumSet quorums = pg.membership->Quorums();
      return !(has_writer() ? quorums.CanRead(lacking) : quorums.CanWrite(lacking));
    }));
    // Nodes up to 0.3.0 list nothing, so their last record may be a commit.
    for (const Polled* polled : pg.polled) {
      if (polled == nullptr || !HasBegun(*polled, epoch()) || !polled->above_vdl.empty()) continue;
      unlisted = std::max(unlisted, std::min(polled->scl, limits.back()));
    }
  }
  goal_ = std::min(std::max(LastCommitWithin(limits), unlisted), wanted);
}

Lsn NewestCommit::LastCommitWithin(const std::vector<Lsn>& limits) const {
  Lsn commit = heard_;
  for (const Record& record : chain_) {
    if (record.lsn > std::max(heard_, limits[record.pg])) break;
    if (record.is_cpl) commit = std::max(commit, record.lsn);
  }
  return commit;
}

void NewestCommit::Take(const std::vector<PolledPg>& poll, Instant now) {
  std::vector<Lsn> pgcls;
  pgcls.reserve(poll.size());
  for (const PolledPg& pg : poll) {
    pgcls.push_back(HighestScl(pg, [&](Lsn scl) {
      return pg.membership->Quorums().CanWrite(MembersWith(pg, [&](const Polled& polled) {
        return IsUnsealed(polled, epoch()) && polled.scl >= scl;
      }));
    }));
  }
  durable_ = std::max(durable_, LastCommitWithin(pgcls));
  INVARIANT(durable_ >= heard_);
  if (durable_ > heard_) SOMETIMES(reader_confirms_an_unannounced_commit);

  const Duration waited = now - started_at_;
  heard_ = std::max(heard_, HeardVdl(poll, head_));
  if (writer_ >= Writer::kHeardAgain) {
    writer_ = Writer::kReported;
  } else if (HearsWriterOf(epoch(), poll, waited - kLongestMessageDelay)) {
    writer_ = Writer::kHeardAgain;
  } else if (HearsWriterOf(epoch(), poll, kWriterSilence)) {
    writer_ = Writer::kHeard;
  }
  obstacle_ = Obstacle::kLag;
  if (HeardWriter(poll.front().polled, kWriterSilence) == nullptr) obstacle_ = Obstacle::kNoWriter;
  if (!AllHaveWriteQuorum(poll, [](const Polled&) { return true; }))
    obstacle_ = Obstacle::kNoQuorum;
  if (heard_ >= goal_ || writer_ == Writer::kHeardAgain) {
    next_poll_ = now;
  } else if (waited >= (lacks_quorum() ? kTimeoutWithoutQuorum : kTimeout)) {
    next_poll_ = Instant::Never();
  } else {
    next_poll_ = now + pause_;
    pause_ = std::min(pause_ * 2, kLongestPollPause);
  }
}

absl::Status NewestCommit::Error(const std::string& volume) const {
  INVARIANT(!is_confirmed());
  const bool needs_recovery = obstacle_ == Obstacle::kNoWriter;
  absl::Status status = absl::UnavailableError(absl::StrCat(
      "volume ", volume, " may have acknowledged commits after LSN ", durable_.value(), ", but ",
      needs_recovery ? "only a volume recovery can decide them; open it for writing once"
                     : "neither a writer nor a write quorum confirms them; start the other nodes"));
  status.SetPayload(kUnconfirmedPayload, absl::Cord(needs_recovery ? kNeedsRecovery : ""));
  return status;
}

}  // namespace hexad::backtrack
