#include "backtrack/polled_volume.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "backtrack/commit_search.h"
#include "quorum/base/marks.h"

namespace hexad::backtrack {
namespace {

// A segment that has begun a backtrack reports its SCL on the new history. Its branches then say how
// far the PG's log reaches on the history that it left, which the other answers may not show.
Lsn TailOnLeftHistory(const quorum::PgPath& history, Lsn read_point, const quorum::PgPath& begun) {
  Lsn tail;
  if (quorum::SharedUpTo(begun.path, history.path) >= read_point) return tail;
  for (const quorum::Branch& branch : begun.branches) {
    tail = std::max(tail, history.SclFrom(quorum::PgPath::Of(branch), branch.end.tail));
  }
  return tail;
}

}  // namespace

std::optional<OpenedReadOnly> PolledVolume::ReadAt(Lsn read_point) const {
  const auto histories = HistoryToRead();
  if (!histories.has_value()) return std::nullopt;
  OpenedReadOnly snapshot;
  snapshot.histories = *histories;
  // A backtrack may have left behind what was heard of.
  snapshot.read_point = snapshot.histories.front().path.NewestAtOrBelow(read_point);
  for (size_t i = 0; i < pgs_.size(); ++i) {
    const quorum::PgPath& history = (*histories)[i];
    Lsn complete_to;
    std::vector<std::optional<Lsn>> scls;
    for (const quorum::Polled* polled : pgs_[i].polled) {
      scls.emplace_back();
      if (polled == nullptr) continue;
      scls.back() = history.SclFrom(polled->begun, polled->scl);
      const Lsn left = TailOnLeftHistory(history, snapshot.read_point, polled->begun);
      complete_to = std::max({complete_to, *scls.back(), left});
    }
    // An SCL beyond the read point says that everything up to the read point is there.
    snapshot.complete_to.push_back(std::min(complete_to, snapshot.read_point));
    snapshot.scls.push_back(std::move(scls));
  }
  const std::optional<EpochId> begun = NewestServing(snapshot);
  snapshot.sealed = !begun.has_value();
  snapshot.epoch = begun.value_or(HighestPromised());
  return snapshot;
}

// Answers of different epochs are compared on one history, the newest that every PG knows, as an
// opening does: what a segment holds beyond a fork that it has not heard of is no part of it.
//
// If a backtrack made one of its last epochs, that may still come to nothing, and until one of them
// has begun everywhere, what was acknowledged may lie on the branch that it leaves. Nothing: it is
// not known which.
std::optional<std::vector<quorum::PgPath>> PolledVolume::HistoryToRead() const {
  std::vector<std::vector<const quorum::PgPath*>> told;
  for (const Pg& pg : pgs_) {
    told.emplace_back();
    for (const quorum::Polled* polled : pg.polled) {
      if (polled != nullptr) told.back().push_back(&polled->begun);
    }
  }
  auto histories = NewestCommonHistory(told);
  if (!histories.ok()) return std::nullopt;
  const quorum::PgPath& first = histories->front();
  for (size_t i = first.path.size(); i-- > 0;) {
    const EpochId epoch = first.path.At(i).epoch;
    const WasBegun begun = HasBegunEverywhere(epoch);
    if (begun == WasBegun::kYes) break;
    const quorum::Branch* left = quorum::BranchLeftBy(first, epoch);
    if (left == nullptr) continue;  // it cut off nothing that was acknowledged
    if (begun == WasBegun::kUnknown) {
      SOMETIMES(snapshot_meets_a_backtrack_half_way);
      return std::nullopt;
    }
    SOMETIMES(snapshot_of_what_a_backtrack_would_leave);
    return HistoriesOf(*histories, left->path.epoch());
  }
  return *std::move(histories);
}

std::optional<std::vector<quorum::PgPath>> PolledVolume::HistoriesOf(
    const std::vector<quorum::PgPath>& known, EpochId epoch) {
  std::vector<quorum::PgPath> histories;
  for (const quorum::PgPath& path : known) {
    auto history = quorum::HistoryOf(path, epoch);
    if (!history.has_value()) return std::nullopt;
    histories.push_back(*std::move(history));
  }
  return histories;
}

// kNo: it had not when they were asked.
PolledVolume::WasBegun PolledVolume::HasBegunEverywhere(EpochId epoch) const {
  bool everywhere = true;
  bool lacking = false;
  for (const Pg& pg : pgs_) {
    quorum::MemberSet with, without;
    for (int i = 0; i < static_cast<int>(pg.polled.size()); ++i) {
      const quorum::Polled* const polled = pg.polled[i];
      if (polled == nullptr) continue;
      const quorum::Path& begun = polled->begun.path;
      // Its writer told a VDL.
      if (begun.epoch() == epoch && polled->vdl_heard > begun.fork_lsn()) return WasBegun::kYes;
      (quorum::PathThrough(polled->begun, epoch) != nullptr ? with : without).Add(i);
    }
    everywhere = everywhere && pg.membership->Quorums().CanWrite(with);
    lacking = lacking || pg.membership->Quorums().CanRead(without);
  }
  if (everywhere) return WasBegun::kYes;
  return lacking ? WasBegun::kNo : WasBegun::kUnknown;
}

// What the reads must claim. A segment serves the epoch that has begun there, if nothing higher has
// been promised: so the newest one in which a complete segment of every PG serves, and whose
// history is the snapshot's up to the read point. Nothing: all PGs
// are not served by anybody but an opening that has sealed them.
std::optional<EpochId> PolledVolume::NewestServing(const OpenedReadOnly& snapshot) const {
  std::set<EpochId, std::greater<>> begun;
  for (const Pg& pg : pgs_) {
    for (const quorum::Polled* polled : pg.polled) {
      if (polled == nullptr) continue;
      const quorum::Path& path = polled->begun.path;
      const Lsn shared = quorum::SharedUpTo(path, snapshot.histories.front().path);
      if (shared >= snapshot.read_point) begun.insert(path.epoch());
    }
  }
  for (const EpochId epoch : begun) {
    const auto serves = [&](size_t i) {
      for (size_t m = 0; m < pgs_[i].polled.size(); ++m) {
        const quorum::Polled* const polled = pgs_[i].polled[m];
        if (polled != nullptr && polled->begun.path.epoch() == epoch &&
            polled->from.epoch <= epoch && snapshot.scls[i][m] >= snapshot.complete_to[i]) {
          return true;
        }
      }
      return false;
    };
    bool everywhere = true;
    for (size_t i = 0; i < pgs_.size(); ++i) everywhere = everywhere && serves(i);
    if (everywhere) return epoch;
  }
  SOMETIMES(snapshot_of_a_sealed_volume);
  return std::nullopt;
}

EpochId PolledVolume::HighestPromised() const {
  EpochId promised;
  for (const Pg& pg : pgs_) {
    for (const quorum::Polled* polled : pg.polled) {
      if (polled != nullptr) promised = std::max(promised, polled->from.epoch);
    }
  }
  return promised;
}

}  // namespace hexad::backtrack
