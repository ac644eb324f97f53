#include "backtrack/commit_search.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/log/path_fold.h"

namespace hexad::backtrack {

using quorum::CommitFound;
using quorum::CommitPoint;
using quorum::PgPath;

void CommitsAround::Add(const std::optional<CommitPoint>& other_before,
                        const std::optional<CommitPoint>& other_after) {
  if (other_before.has_value() && (!before.has_value() || other_before->lsn > before->lsn)) {
    before = other_before;
  }
  if (other_after.has_value() && (!after.has_value() || other_after->lsn < after->lsn)) {
    after = other_after;
  }
}

absl::StatusOr<std::optional<size_t>> BranchOf(const PgPath& known, Lsn vdl,
                                               const ForkTarget& target,
                                               const std::string& volume) {
  const auto* lsn = std::get_if<Lsn>(&target);
  if (lsn == nullptr || (*lsn <= vdl && known.path.CanForkAt(*lsn))) {
    return std::optional<size_t>();
  }
  for (size_t i = known.branches.size(); i-- > 0;) {
    const quorum::Branch& branch = known.branches[i];
    if (*lsn <= branch.end.at && branch.path.CanForkAt(*lsn)) return std::optional<size_t>(i);
  }
  return absl::OutOfRangeError(absl::StrCat("volume ", volume, ": LSN ", lsn->value(),
                                            " is on none of its histories; the newest is ",
                                            known.path.Describe(), " up to ", vdl.value()));
}

namespace {

// One of each PG's, which must all be one history. An epoch that is half begun may have told it to
// some of them more shortly than the others know it.
absl::StatusOr<std::vector<PgPath>> OfEachPg(std::vector<std::vector<PgPath>> told) {
  const PgPath* shortest = &told.front().front();
  for (const auto& of_pg : told) {
    for (const PgPath& history : of_pg) {
      if (history.path.size() < shortest->path.size()) shortest = &history;
    }
  }
  const PgPath like = *shortest;
  std::vector<PgPath> histories;
  for (const auto& of_pg : told) {
    histories.push_back(quorum::FoldedLike(of_pg.front(), like));
    for (const PgPath& history : of_pg) {
      if (!(quorum::FoldedLike(history, like) == histories.back())) {
        return absl::DataLossError("two segments of a PG tell two histories");
      }
    }
    if (!(histories.back().path == like.path)) {
      return absl::DataLossError("the segments of two PGs tell two histories");
    }
  }
  return histories;
}

// All epochs that these histories name.
std::set<EpochId, std::greater<>> EpochsOf(const std::vector<const PgPath*>& histories) {
  std::set<EpochId, std::greater<>> epochs;
  // What lies before an epoch is one history, whoever tells it: once is enough.
  const auto add = [&](const quorum::Path& path) {
    if (!epochs.insert(path.epoch()).second) return;
    const auto* item = path.closed().last();
    for (; item != nullptr; item = item->before.get()) {
      const quorum::PathStep& step = item->value.step;
      if (step.timeline != path.timeline() || !epochs.insert(step.epoch).second) return;
    }
  };
  for (const PgPath* begun : histories) {
    add(begun->path);
    // An epoch that a backtrack left is known by its branch: that backtrack may have come to
    // nothing.
    for (const auto& branch : begun->branches) add(branch.path);
  }
  return epochs;
}

std::optional<EpochId> NewestKnownToAll(const std::vector<std::vector<const PgPath*>>& answers) {
  const auto all_know = [&](EpochId epoch) {
    return std::all_of(answers.begin(), answers.end(), [&](const auto& of_pg) {
      return std::any_of(of_pg.begin(), of_pg.end(), [&](const PgPath* begun) {
        return quorum::PathThrough(*begun, epoch) != nullptr;
      });
    });
  };
  // Nearly always the newest of all.
  EpochId newest;
  for (const PgPath* begun : answers.front()) newest = std::max(newest, begun->path.epoch());
  if (all_know(newest)) return newest;
  const auto epochs = EpochsOf(answers.front());
  const auto chosen = std::find_if(epochs.begin(), epochs.end(), all_know);
  return chosen == epochs.end() ? std::nullopt : std::optional(*chosen);
}

}  // namespace

absl::StatusOr<std::vector<PgPath>> NewestCommonHistory(
    const std::vector<std::vector<const PgPath*>>& answers) {
  const auto chosen = NewestKnownToAll(answers);
  if (!chosen.has_value()) return absl::DataLossError("the PGs' segments share no history");
  std::vector<std::vector<PgPath>> told;  // by PG
  for (const auto& of_pg : answers) {
    told.emplace_back();
    for (const PgPath* begun : of_pg) {
      auto history = quorum::HistoryOf(*begun, *chosen);
      if (history.has_value()) told.back().push_back(*std::move(history));
    }
  }
  return OfEachPg(std::move(told));
}

absl::Status CheckFork(const std::optional<CommitPoint>& before,
                       const std::optional<CommitPoint>& after, const quorum::Manifest& manifest) {
  if (!before.has_value()) {
    return absl::OutOfRangeError(absl::StrCat(
        "volume ", manifest.name, ": there is no commit at or before the target",
        after.has_value() ? absl::StrCat("; the first one is LSN ", after->lsn.value()) : ""));
  }
  if (before->lsn < manifest.retained_from) {
    return absl::OutOfRangeError(absl::StrCat(
        "volume ", manifest.name, ": LSN ", before->lsn.value(),
        " is older than what is retained, ", manifest.retained_from.value(), " and later"));
  }
  return CheckComplete(manifest.replication, before->lsn, manifest.name);
}

absl::StatusOr<bool> CommitSearch::Take(const std::vector<CommitFound>& answers,
                                        const quorum::Manifest& manifest) {
  CommitsAround around;
  tails_.clear();
  for (const CommitFound& found : answers) {
    around.Add(found.before, found.after);
    tails_.push_back(found.tail);
  }
  const auto& before = around.before;
  if (absl::Status status = CheckFork(before, around.after, manifest); !status.ok()) return status;
  // That of the second question, by LSN: where times fall along a history, after a change of
  // writer, the first commit that is later than a time may lie before the last one that is not.
  after_ = around.after;
  if (fork_.has_value()) return true;
  fork_ = before;
  question_ = before->lsn;
  return false;
}

}  // namespace hexad::backtrack
