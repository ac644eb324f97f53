#include "files/mount/lineage.h"

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"

namespace hexad::compute::files {
namespace {

// Adds the backtracks on `path` that a record at or below `end` follows before the next backtrack.
// Returns the last backtrack if no record follows it.
std::optional<Lsn> CollectBacktracks(const quorum::Path& path, Lsn end, std::set<uint64_t>& lsns) {
  std::optional<Lsn> unwritten;
  for (const quorum::PathStep& step : path.steps()) {
    if (step.timeline != path.timeline()) continue;
    if (step.backtracked) unwritten = step.first_lsn;
    if (!unwritten.has_value() || step.is_empty() || step.first_lsn > end) continue;
    lsns.insert(unwritten->value());
    unwritten.reset();
  }
  return unwritten;
}

// Adds those that DescribeLineage lists. Returns whether no record follows the last one.
bool ListBacktracks(const quorum::PgPath& history, Lsn vdl, Lsn replayed_to,
                    std::set<uint64_t>& lsns) {
  for (const quorum::Branch& branch : history.branches) {
    CollectBacktracks(branch.path, branch.end.at, lsns);
  }
  const std::optional<Lsn> unwritten = CollectBacktracks(history.path, vdl, lsns);
  if (unwritten.has_value()) lsns.insert(unwritten->value());
  lsns.erase(lsns.begin(), lsns.upper_bound(replayed_to.value()));
  return unwritten.has_value();
}

}  // namespace

Lsn LastBacktrack(const quorum::PgPath& history, Lsn vdl, Lsn replayed_to) {
  std::set<uint64_t> lsns;
  ListBacktracks(history, vdl, replayed_to, lsns);
  return lsns.empty() ? Lsn::None() : Lsn(*lsns.rbegin());
}

std::string DescribeLineage(const quorum::PgPath& history, Lsn vdl, Lsn replayed_to,
                            std::optional<bool> is_copy) {
  const quorum::Path& path = history.path;
  std::set<uint64_t> lsns;
  const bool just_backtracked = ListBacktracks(history, vdl, replayed_to, lsns);
  const bool is_clone = is_copy.value_or(path.At(0).timeline != path.timeline());
  std::string line = absl::StrCat(path.timeline().value(), is_clone ? " true" : " false",
                                  just_backtracked ? " true" : " false");
  for (const uint64_t lsn : lsns) absl::StrAppend(&line, " ", lsn);
  return line;
}

bool IsCopy(const VolumeStatus& status, const VolumePolicy& policy) {
  const TimelineId timeline = status.manifest.timeline;
  if (policy.moved_to == timeline) return policy.is_copy;
  const quorum::ReplicationState& state = status.manifest.replication;
  const bool is_restored = !state.complete_from.IsNone() && state.family == TimelineId();
  return is_restored || (status.history && status.history->path.At(0).timeline != timeline);
}

absl::Status WriteLineage(const Volume& volume, const VolumeEntry& entry, const std::string& path) {
  const VolumeStatus status = volume.Status();
  if (!status.history.has_value()) {
    return absl::UnavailableError(
        absl::StrCat("the history of volume ", status.name, " is unknown: ", status.reason));
  }
  std::ofstream file(path);
  const quorum::ReplicationState& state = status.manifest.replication;
  const TimelineId timeline = status.manifest.timeline;
  if (entry.timeline != timeline)
    return absl::UnavailableError(absl::StrCat("volume ", status.name, " was replaced meanwhile"));
  file << DescribeLineage(*status.history, status.vdl, state.complete_from,
                          IsCopy(status, entry.policy))
       << '\n'
       << (state.family == TimelineId() ? timeline : state.family).value() << '\n'
       << entry.id().value() << ' ' << entry.policy.rewinds << ' ' << std::boolalpha
       << (entry.policy.moved_to == timeline) << '\n';
  file.close();
  if (file.fail()) return absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", path));
  return absl::OkStatus();
}

}  // namespace hexad::compute::files
