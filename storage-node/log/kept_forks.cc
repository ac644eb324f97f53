#include "storage-node/log/kept_forks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace hexad::storage_node {

using quorum::ForkPoint;

std::vector<ForkPoint> ForksOf(const TimelineLog& log) {
  std::vector<ForkPoint> forks;
  forks.reserve(log.clones().size());
  for (const quorum::Inherited& clone : log.clones()) forks.push_back(clone.end);
  std::ranges::sort(forks, {}, &ForkPoint::at);
  forks.erase(std::ranges::unique(forks).begin(), forks.end());
  return forks;
}

const quorum::Path* HistoryOfFork(const TimelineLog& log, ForkPoint fork) {
  const auto own = std::ranges::find(log.clones(), fork, &quorum::Inherited::end);
  if (own != log.clones().end()) return &own->history.path;
  if (fork.at < log.gc_floor()) return nullptr;
  for (const Kept& history : log.ForkableHistories()) {
    const bool has_tail = fork.tail <= log.InheritedUpTo() ||
                          history.path->Visible(history.path->timeline(), fork.tail);
    // A fork on a forgotten branch may read below the floor, although its own LSN is above it.
    const bool is_collected = fork.tail < log.gc_floor() && !history.path->CanForkAt(fork.at);
    if (has_tail && fork.tail <= history.end && !is_collected) return history.path;
  }
  return nullptr;
}

absl::Status CheckForksKept(const TimelineLog& log, const std::vector<ForkPoint>& forks) {
  for (const ForkPoint& fork : forks) {
    if (HistoryOfFork(log, fork) != nullptr) continue;
    return absl::OutOfRangeError(absl::StrCat("it keeps no clone at LSN ", fork.at.value()));
  }
  return absl::OkStatus();
}

Lsn LastTail(const std::vector<ForkPoint>& forks) {
  Lsn last;
  for (const ForkPoint& fork : forks) last = std::max(last, fork.tail);
  return last;
}

}  // namespace hexad::storage_node
