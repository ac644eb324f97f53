// How far back a volume can go, as its writer decides it: marks along the log, each an LSN with the
// commit time and the bytes of log that lay behind it, kept in the manifest so that they outlive
// the writer. What is older than the retention window, or behind more log than is retained, may go:
// the newest such mark is the next retention floor R (docs/internals/forks.md).
//
// Time here is commit time: between commits, quorum/writer/idle_expiry.h takes over. A long pause
// between two marks may have been an outage or a jump of the clock, so it counts as one step.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "quorum/base/disk_space.h"
#include "quorum/base/instant.h"
#include "quorum/sets/membership.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::compute {

struct CommitSize {
  uint64_t log_bytes = 0;
  uint64_t obsolete_bytes = 0;  // an estimate of the data that only history needs afterwards
};
CommitSize SizeOfCommit(const quorum::SubmitMtr& mtr);

class RetentionMarks {
 public:
  // Marks are a 32nd of the window apart (and of the bytes), but not closer than this.
  static constexpr Duration kShortestStep = Duration::Seconds(1);
  static constexpr int kSteps = 32;

  // A pause is long if it exceeds a step by `min_outage`.
  RetentionMarks(Duration shortest_step, Duration min_outage)
      : shortest_(shortest_step), min_outage_(min_outage) {}

  // A tenure begins at `vdl`: what the manifest keeps, without what lies above (a backtrack undid
  // it).
  void Restart(const quorum::Manifest& manifest, Lsn vdl);
  // The writer issued a commit.
  void Issued(Lsn commit, CommitTime time, CommitSize size);
  // What the manifest should say, if that is news: a mark more, or a higher floor. All of it is
  // durable, at or below `vdl`. `steady`: for how long the clock has not jumped. Nothing is old by
  // the word of a clock that has just jumped ahead, and may jump back.
  std::optional<quorum::Retain> Due(Lsn vdl, Duration steady);
  // Returns the floor that the new limits allow.
  Lsn SetRetention(const quorum::Retention& retention);
  // An automatic log limit becomes half of the spare space, and at least 1 GiB. Once space is about to
  // be low, it becomes what is left. It spares the newest commits if they only add data: their expiry
  // would free nothing. Returns the floor that this calls for now, or None().
  Lsn FollowDisks(const quorum::Headroom& headroom);
  uint64_t log_limit_bytes() const;
  // The times of what is remembered: the earliest one, and that of the last commit. Of no commit:
  // none.
  CommitTime oldest() const;
  CommitTime newest() const { return newest_.time; }

 private:
  bool is_automatic() const { return retention_.log_bytes == quorum::Retention::kAutomaticLog; }
  bool IsStepFrom(const quorum::RetentionMark& last) const;
  Duration Step() const;
  // The newest marks that are out of reach; None() if there is none.
  Lsn FloorByTime(Duration step) const;
  Lsn FloorByBytes() const;

  Duration shortest_;
  Duration min_outage_;
  quorum::Retention retention_;
  uint64_t automatic_limit_ = quorum::Retention::kAutomaticLog;
  // The commits after `adding_since_` have made `obsolete_bytes_` obsolete, at most `negligible_bytes_`.
  // It is never before this tenure, because the manifest has no such figures.
  Lsn adding_since_;
  uint64_t obsolete_bytes_ = 0;
  uint64_t negligible_bytes_ = 1 << 20;           // more on larger disks
  std::vector<quorum::RetentionMark> kept_;       // in the manifest, by LSN
  std::optional<quorum::RetentionMark> pending_;  // the next one, perhaps not durable yet
  quorum::RetentionMark newest_;                  // the last commit
};

}  // namespace hexad::compute
