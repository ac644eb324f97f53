#include "control/recovery/whole_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "backtrack/commit_search.h"
#include "process/status_macros.h"
#include "storage-node/log/segment_state.h"

namespace hexad::control {
namespace {

using quorum::Path;
using quorum::PgPath;
using storage_node::ChainRecord;

Lsn SclOf(const Copy& copy, const PgPath& history) {
  return history.SclFrom(copy.held->begun, copy.held->scl);
}

const Copy& Longest(const PgCopies& pg, const PgPath& history) {
  return *std::ranges::max_element(pg.copies, {},
                                   [&](const Copy& copy) { return SclOf(copy, history); });
}

absl::StatusOr<std::vector<ChainRecord>> ReadLongestIntact(PgCopies pg, const PgPath& history,
                                                           Lsn from, const ReadRecords& read) {
  for (;;) {
    const Copy& copy = Longest(pg, history);
    auto records = read(copy, history, from);
    if (!absl::IsDataLoss(records.status()) || pg.copies.size() == 1) return records;
    pg.copies.erase(pg.copies.begin() + (&copy - pg.copies.data()));
  }
}

// A chain that reaches the PG's tail at a fork is whole up to that fork.
Lsn WholeByItself(const PgPath& history, Lsn scl) {
  for (const auto* item = history.path.closed().last(); item != nullptr;
       item = item->before.get()) {
    if (scl >= item->value.tail) return std::max(scl, item->value.step.last_lsn);
  }
  return scl;
}

// Where the common history ends, because a later epoch was in use that some PG has not heard of.
Lsn EndOfCommonHistory(const std::vector<PgCopies>& pgs, const Path& common) {
  Lsn end = Lsn::Max();
  for (const PgCopies& pg : pgs) {
    for (const Copy& copy : pg.copies) {
      const Path& begun = copy.held->begun.path;
      const Lsn shared = quorum::SharedUpTo(common, begun);
      const bool in_use = std::max(copy.held->scl, copy.held->vdl_heard) > shared;
      if (begun.epoch() > common.epoch() && in_use) end = std::min(end, shared);
    }
  }
  return end;
}

// Follows the history from `whole` for as long as `records`, by LSN, has each next position.
Lsn WalkUp(const Path& path, const std::vector<ChainRecord>& records, Lsn whole) {
  for (const ChainRecord& record : records) {
    if (record.lsn <= whole) continue;
    if (path.NewestAtOrBelow(Lsn(record.lsn.value() - 1)) != whole) break;
    whole = record.lsn;
  }
  return whole;
}

// Forks and VDLs are commits, too.
quorum::CommitPoint LastCommit(const Path& path, const std::vector<ChainRecord>& records, Lsn heard,
                               Lsn up_to) {
  quorum::CommitPoint commit{heard <= up_to ? heard : Lsn::None(), {}};
  for (const quorum::PathStep& step : path.steps()) {
    if (step.last_lsn <= up_to) commit.lsn = std::max(commit.lsn, step.last_lsn);
  }
  for (const ChainRecord& record : records) {
    if (record.is_cpl && record.lsn >= commit.lsn && record.lsn <= up_to) {
      commit = {record.lsn, record.commit_time};
    }
  }
  return commit;
}

// Below it some survivor cannot be forked. R may be higher: a lagging copy stores R too.
absl::StatusOr<Lsn> HighestFloor(const std::vector<PgCopies>& pgs) {
  Lsn floor;
  for (const PgCopies& pg : pgs) {
    for (const Copy& copy : pg.copies) {
      ASSIGN_OR_RETURN(const auto mark, storage_node::DecodeCoalesced(copy.held->mark));
      floor = std::max(floor, mark.gc_floor);
    }
  }
  return floor;
}

bool SeemsWholeUpTo(const PgCopies& pg, const PgPath& history, Lsn lsn) {
  const Copy& copy = Longest(pg, history);
  if (pg.proven || WholeByItself(history, SclOf(copy, history)) >= lsn) return true;
  return copy.held->begun.path.epoch() >= history.path.epoch() && copy.held->vdl_heard >= lsn &&
         copy.held->newest <= copy.held->scl && !copy.held->damaged;
}

absl::StatusOr<std::vector<PgPath>> CommonHistories(const std::vector<PgCopies>& pgs) {
  std::vector<std::vector<const PgPath*>> told;
  for (const PgCopies& pg : pgs) {
    told.emplace_back();
    for (const Copy& copy : pg.copies) told.back().push_back(&copy.held->begun);
  }
  return backtrack::NewestCommonHistory(told);
}

// The highest durable LSN of this history.
Lsn HeardOn(const std::vector<PgCopies>& pgs, const Path& path) {
  Lsn heard = path.fork_lsn();
  for (const PgCopies& pg : pgs) {
    for (const Copy& copy : pg.copies) {
      const Lsn shared = quorum::SharedUpTo(path, copy.held->begun.path);
      heard = std::max(heard, std::min(shared, copy.held->vdl_heard));
      // If only some PGs know of a backtrack, `path` continues on the branch that it left.
      for (const quorum::Branch& branch : copy.held->begun.branches) {
        heard = std::max(heard, std::min(quorum::SharedUpTo(path, branch.path), branch.end.at));
      }
    }
  }
  return heard;
}

// Gossip carries log but no manifest. Above this LSN, records may be in a PG that no survivor lists.
Lsn ManifestCoversUpTo(const PgCopies& first, const Path& path, Lsn floor) {
  if (first.proven) return Lsn::Max();
  EpochId written_in;
  for (const Copy& copy : first.copies) {
    const auto& manifest = copy.held->manifest;
    if (manifest.has_value()) written_in = std::max(written_in, manifest->written_in);
  }
  Lsn covered = floor;
  for (const quorum::PathStep& step : path.steps()) {
    if (step.timeline != path.timeline() || step.epoch < written_in) {
      covered = std::max(covered, step.last_lsn);
    }
  }
  return covered;
}

}  // namespace

Lsn HighestHeard(const std::vector<PgCopies>& pgs) {
  Lsn heard;
  for (const PgCopies& pg : pgs) {
    for (const Copy& copy : pg.copies) {
      heard = std::max({heard, copy.held->vdl_heard, copy.held->begun.path.fork_lsn()});
    }
  }
  return heard;
}

absl::StatusOr<WholeLog> FindWholeLog(const std::vector<PgCopies>& pgs, Lsn retained_from,
                                      const ReadRecords& read) {
  WholeLog log;
  const auto histories = CommonHistories(pgs);
  if (!histories.ok()) {
    log.unusable = std::string(histories.status().message());
    return log;
  }
  ASSIGN_OR_RETURN(const auto floor, HighestFloor(pgs));
  const Path& path = histories->front().path;
  const Lsn heard = HeardOn(pgs, path);
  Lsn start =
      std::min(heard, ManifestCoversUpTo(pgs.front(), path, std::max(floor, retained_from)));
  bool idle = true;
  for (size_t i = 0; i < pgs.size(); ++i) {
    const PgPath& history = (*histories)[i];
    const Lsn scl = SclOf(Longest(pgs[i], history), history);
    if (!pgs[i].proven) start = std::min(start, WholeByItself(history, scl));
    idle = idle && SeemsWholeUpTo(pgs[i], history, floor);
  }
  std::vector<ChainRecord> records;
  for (size_t i = 0; i < pgs.size(); ++i) {
    ASSIGN_OR_RETURN(const auto more, ReadLongestIntact(pgs[i], (*histories)[i], start, read));
    records.insert(records.end(), more.begin(), more.end());
  }
  std::ranges::sort(records, {}, &ChainRecord::lsn);
  Lsn whole = WalkUp(path, records, path.NewestAtOrBelow(start));
  if (whole < floor && idle) {
    log.unchecked_below = floor;
    whole = WalkUp(path, records, path.NewestAtOrBelow(floor));
  }
  const Lsn end = EndOfCommonHistory(pgs, path);
  log.commit = LastCommit(path, records, heard, std::min(whole, end));
  log.must_cut = log.commit.lsn < heard || end != Lsn::Max();
  log.can_cut = !log.commit.lsn.IsNone() && log.commit.lsn >= floor;
  if (log.must_cut && log.commit.lsn < floor) {
    log.unusable =
        absl::StrCat("it is whole only up to LSN ", log.commit.lsn.value(),
                     ", and its disks have forgotten what it was before LSN ", floor.value());
  }
  return log;
}

}  // namespace hexad::control
