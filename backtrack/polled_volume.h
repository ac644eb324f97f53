// Reading a volume without opening it. Nothing is promised and nobody is fenced, so the writer goes
// on meanwhile, and the answers of one poll belong to different moments. Two polls make a snapshot:
//
//   first   the read point: the highest VDL that any answer has heard. newest_commit.h raises it
//   second  what every PG must hold for it. All of these answers were made after the read point
//           was known, so in each PG a read quorum of them includes a segment that is whole up to
//           it
//
// A PG's SCL from before the read point was chosen could be too low, and a page read from a segment
// that is "complete" by it would be older than the read point says: a torn read.
//
// This class is the second half: from the answers of the second poll to the snapshot.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "backtrack/newest_commit.h"
#include "backtrack/opening.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"

namespace hexad::backtrack {

class PolledVolume {
 public:
  using Pg = PolledPg;
  // REQUIRES: a read quorum of every PG has answered.
  explicit PolledVolume(std::vector<Pg> pgs) : pgs_(std::move(pgs)) {}

  // Everything but the manifest. Nothing: it cannot be told now which history counts.
  std::optional<OpenedReadOnly> ReadAt(Lsn read_point) const;
  std::optional<std::vector<quorum::PgPath>> HistoryToRead() const;
  const std::vector<Pg>& pgs() const { return pgs_; }

 private:
  static std::optional<std::vector<quorum::PgPath>> HistoriesOf(
      const std::vector<quorum::PgPath>& known, EpochId epoch);
  enum class WasBegun { kYes, kNo, kUnknown };
  WasBegun HasBegunEverywhere(EpochId epoch) const;
  std::optional<EpochId> NewestServing(const OpenedReadOnly& snapshot) const;
  EpochId HighestPromised() const;

  std::vector<Pg> pgs_;
};

}  // namespace hexad::backtrack
