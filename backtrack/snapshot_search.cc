#include "backtrack/snapshot_search.h"

#include <algorithm>
#include <utility>

#include "quorum/base/marks.h"

namespace hexad::backtrack {

std::optional<SnapshotSearch> SnapshotSearch::Begin(const OpeningOptions& options,
                                                    const quorum::Manifest& manifest,
                                                    const PolledVolume& first, Instant now) {
  SnapshotSearch search(options.freshness);
  const quorum::ReplicationState& state = manifest.replication;
  // A power cut can lose the last VDL that a replayer reported, and earlier commits may be partial.
  const Lsn durable = std::max(options.at_least, state.complete_from);
  Lsn& read_point = search.read_point_ = durable;
  for (const PolledPg& pg : first.pgs()) {
    for (const quorum::Polled* polled : pg.polled) {
      if (polled != nullptr) read_point = std::max(read_point, polled->vdl_heard);
    }
  }
  if (!state.is_primary()) {
    read_point = state.is_readable() ? std::max(options.at_least, state.complete_to) : Lsn();
  } else if (ConfirmsNewest(options)) {
    const auto histories = first.HistoryToRead();
    if (!histories.has_value()) return std::nullopt;
    search.newest_.emplace(first.pgs(), histories->front().path,
                           NewestCommit::Range{durable, options.wanted}, now);
  }
  return search;
}

SnapshotSearch::Verdict SnapshotSearch::Take(const PolledVolume& poll,
                                             const quorum::Manifest& manifest, Instant now) {
  if (newest_.has_value()) {
    const auto histories = poll.HistoryToRead();
    if (!histories.has_value() || histories->front().path.epoch() != newest_->epoch())
      return StartOver{.at_once = histories.has_value()};
    newest_->Take(poll.pgs(), now);
    read_point_ = std::max(read_point_, newest_->durable());
    if (!newest_->is_confirmed() && freshness_ == Freshness::kConfirmed) {
      if (newest_->next_poll() == Instant::Never()) return newest_->Error(manifest.name);
      SOMETIMES(snapshot_waits_for_the_last_commit);
      return PollAgain{newest_->next_poll(), newest_->lacks_quorum()};
    }
  }
  auto snapshot = poll.ReadAt(read_point_);
  if (!snapshot.has_value()) return StartOver{};
  snapshot->manifest = manifest;
  if (newest_.has_value()) {
    if (!newest_->is_confirmed()) snapshot->unconfirmed_to = newest_->goal();
    snapshot->has_writer = newest_->has_writer();
  }
  return *std::move(snapshot);
}

}  // namespace hexad::backtrack
