#include "compute/follow/core/route.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace hexad::follow {

const quorum::Path& History::path() const {
  const quorum::PgPath& head = snapshot->histories.front();
  return branch.has_value() ? head.branches[*branch].path : head.path;
}

Lsn History::end() const {
  return branch.has_value() ? snapshot->histories.front().branches[*branch].end.at
                            : snapshot->read_point;
}

uint32_t History::EpochAfter(Lsn read_to) const {
  for (const quorum::PathStep& step : path().steps()) {
    if (step.timeline == path().timeline() && step.first_lsn == read_to.Next())
      return step.epoch.number;
  }
  return 0;
}

backtrack::CommitLookup History::LookUp(Lsn lsn) const {
  const quorum::Manifest& manifest = snapshot->manifest;
  std::vector<backtrack::CommitLookup::Pg> pgs;
  for (size_t i = 0; i < manifest.pgs.size(); ++i) {
    const quorum::PgPath& head = snapshot->histories[i];
    if (!branch.has_value()) {
      pgs.push_back({manifest.pgs[i], head, snapshot->complete_to[i]});
      continue;
    }
    const EpochId left_by = snapshot->histories.front().branches[*branch].left_by;
    const quorum::Branch* along = quorum::BranchLeftBy(head, left_by);
    if (along != nullptr)
      pgs.push_back({manifest.pgs[i], quorum::PgPath::Of(*along), along->end.tail});
  }
  return backtrack::CommitLookup({manifest.timeline, snapshot->epoch, end(), lsn}, std::move(pgs));
}

History NextHistory(const backtrack::OpenedReadOnly& snapshot, const LogPosition& position) {
  const auto& branches = snapshot.histories.front().branches;
  for (size_t i = 0; i < branches.size(); ++i) {
    if (branches[i].end.at > position.read_to) return {&snapshot, i};
  }
  return {&snapshot};
}

std::optional<History> HistoryWith(const backtrack::OpenedReadOnly& snapshot, Lsn commit) {
  const auto branch = backtrack::BranchOf(snapshot.histories.front(), snapshot.read_point, commit,
                                          snapshot.manifest.name);
  if (!branch.ok()) return std::nullopt;
  return History{&snapshot, *branch};
}

LogPosition NewestPosition(const backtrack::OpenedReadOnly& snapshot, Lsn read_to) {
  LogPosition newest{snapshot.manifest.timeline, snapshot.read_point, {}, snapshot.read_point};
  const quorum::PgPath& head = snapshot.histories.front();
  const auto pass = [&](Lsn lsn) {
    // A mirror's head can have commits above its read point. They must not be passed.
    if (head.path.NewestAtOrBelow(lsn) <= newest.lsn)
      newest.read_to = std::max(newest.read_to, lsn);
  };
  pass(read_to);
  for (const quorum::Branch& branch : head.branches) pass(branch.end.at);
  return newest;
}

std::optional<LogPosition> ContinuationOn(const History& history, const LogPosition& position) {
  const Lsn fork = history.path().NewestAtOrBelow(position.read_to);
  if (fork == position.lsn) return position;
  // Each backtrack gets a `read_to` of its own, just below the first LSN of its epoch. A clone's
  // ancestor may have an empty epoch whose first LSN lies above the clone's.
  for (const quorum::PathStep& step : history.path().steps()) {
    if (step.timeline != position.timeline || step.first_lsn <= position.read_to) continue;
    return LogPosition{position.timeline, fork, {}, step.first_lsn.Prev()};
  }
  return std::nullopt;
}

}  // namespace hexad::follow
