#include "tests/sim/replication/restorable.h"

#include <algorithm>
#include <utility>

#include "quorum/base/checksum.h"
#include "quorum/base/prng.h"

namespace hexad::sim {

void RestorableChecker::OnPut(const std::string& path, const std::string& bytes) {
  if (path == backup::kInfoPath || path == backup::kCatalogPath) return;
  const uint64_t checksum = Checksum(bytes);
  Expect(checksums_.emplace(path, checksum).first->second == checksum, "object ", path,
         " gets other contents");
  if (const auto log = backup::ParseLogName(path)) {
    AddLog(*log, bytes);
  } else if (const auto image = backup::ParseImageName(path)) {
    AddImage(*image, bytes);
  } else if (const auto snapshot = backup::ParseSnapshotName(path)) {
    snapshots_.insert(*snapshot);
  } else {
    Expect(backup::ParseChunkName(path).has_value(), "object ", path, " has an unknown name");
    chunks_[path] = bytes;
    if (lost_chunks_.erase(path) == 0) return;
  }
  CheckOffers();
}

void RestorableChecker::OnDelete(const std::string& path) {
  if (has_losses_) return Remove(path);
  ++removals_;
  if (chunks_.erase(path) > 0) {
    for (const auto& [image, chunks] : images_) {
      Expect(!chunks.contains(path), "chunk ", path, " is deleted, and the image at LSN ",
             image.lsn.value(), " lists it");
    }
    return;
  }
  const backup::Catalog before = catalog_;
  Remove(path);
  CheckStillOffered(before, path);
}

void RestorableChecker::OnLoss(const std::string& path) {
  has_losses_ = true;
  Remove(path);
}

void RestorableChecker::OnAged(const std::string& path, bool is_kept_up) {
  const backup::Catalog before = catalog_;
  OnLoss(path);
  if (!is_kept_up) return;
  CheckStillOffered(before, path + ", which has reached the lifecycle rule's age");
  for (const backup::SnapshotName& snapshot : before.snapshots()) {
    Expect(!before.CanRestore(snapshot.lsn) ||
               (snapshots_.contains(snapshot) && catalog_.CanRestore(snapshot.lsn)),
           "snapshot ", snapshot.name, " needs ", path,
           ", which has reached the lifecycle rule's age");
  }
}

void RestorableChecker::Remove(const std::string& path) {
  ++removals_;
  if (chunks_.contains(path)) lost_chunks_.insert(path);
  if (const auto log = backup::ParseLogName(path)) log_.erase(*log);
  if (const auto image = backup::ParseImageName(path)) images_.erase(*image);
  if (const auto snapshot = backup::ParseSnapshotName(path)) snapshots_.erase(*snapshot);
  CheckOffers();
}

void RestorableChecker::AddLog(const backup::LogName& name, const std::string& bytes) {
  const auto commits = backup::DecodeLog(name, bytes);
  if (!commits.ok()) return Fail(absl::StrCat(PathOf(name), ": ", commits.status().message()));
  timeline_ = commits->after.timeline;
  log_[name] = {*commits, followed_.OnCommits(*commits, commits->after)};
  if (name.kind == backup::LogKind::kBacktrack) jumps_.OnBacktrack(name.prev, commits->after);
  if (name.kind == backup::LogKind::kGap && name.prev < name.last) {
    jumps_.OnGap(name.prev, name.last);
  }
  stored_to_ = std::max(stored_to_, name.last);
  newest_time_ = std::max(newest_time_, name.to);
}

void RestorableChecker::AddImage(const backup::ImageName& name, const std::string& bytes) {
  const auto index = backup::DecodeIndex(name, bytes);
  if (!index.ok()) return Fail(absl::StrCat(PathOf(name), ": ", index.status().message()));
  ModelPages pages;
  std::set<std::string> paths;
  for (const backup::Chunk& chunk : index->chunks) {
    const std::string path = PathOf(chunk.name);
    const auto stored = chunks_.find(path);
    if (stored == chunks_.end()) {
      return Fail(absl::StrCat("the image at LSN ", name.lsn.value(), " lacks chunk ", path));
    }
    const auto decoded = backup::DecodeChunk(*index, chunk, stored->second);
    if (!decoded.ok()) return Fail(absl::StrCat(path, ": ", decoded.status().message()));
    for (uint32_t i = 0; i < decoded->size(); ++i) {
      const std::string_view page = (*decoded)[i];
      if (!page.empty()) pages.Set(PageNo(chunk.name.first_page.value() + i), std::string(page));
    }
    paths.insert(path);
  }
  followed_.OnImage(index->position, pages.digest());
  images_[name] = std::move(paths);
}

// --- offers --------------------------------------------------------------------------------------

void RestorableChecker::CheckOffers() {
  backup::Listing listing{{}, {}, {snapshots_.begin(), snapshots_.end()}};
  for (const auto& [name, stored] : log_) listing.log.push_back(name);
  const auto is_lost = [this](const std::string& chunk) { return lost_chunks_.contains(chunk); };
  for (const auto& [name, chunks] : images_) {
    if (std::ranges::none_of(chunks, is_lost)) listing.images.push_back(name);
  }
  catalog_ = backup::Catalog(std::move(listing));
  for (const backup::LogName& name : catalog_.log()) {
    for (const Lsn state : {name.after, name.final_state()}) {
      if (catalog_.CanRestore(state)) CheckPlan(state);
    }
  }
  for (const backup::SnapshotName& snapshot : snapshots_) {
    if (!has_losses_) CheckPlan(snapshot.lsn);
  }
  for (const backup::Range& range : catalog_.Ranges()) {
    CheckPlan(range.first_state);
    CheckPlan(range.last_state);
    const auto length = static_cast<uint64_t>(range.to.value() - range.from.value());
    const auto inside = static_cast<int64_t>(Mix64(checksums_.size()) % (length + 1));
    for (const CommitTime time : {range.from, range.to, CommitTime(range.from.value() + inside)}) {
      CheckTime(time);
    }
  }
}

void RestorableChecker::CheckPlan(Lsn state) {
  const std::optional<backup::Plan> plan = catalog_.PlanFor(state);
  if (!plan.has_value() || !catalog_.CanRestore(state)) {
    return Fail(absl::StrCat("LSN ", state.value(), " is on offer, and has no plan"));
  }
  Lsn at = plan->image.lsn;
  for (size_t i = 0; i < plan->log.size(); ++i) {
    const std::set<Lsn>& states = log_.at(plan->log[i]).states;
    const Lsn up_to = i + 1 < plan->log.size() ? plan->log[i + 1].after : state;
    Expect(at <= up_to && states.contains(at) && states.contains(up_to), "the plan for LSN ",
           state.value(), " cannot get from ", at.value(), " to ", up_to.value());
    at = up_to;
  }
  Expect(at == state, "the plan for LSN ", state.value(), " ends at ", at.value());
}

// A time means the last commit before it, or the fork of a backtrack since then.
void RestorableChecker::CheckTime(CommitTime time) {
  const std::optional<backup::Moment> moment = catalog_.Locate(time);
  Lsn state = moment.has_value() ? moment->state : Lsn();
  if (moment.has_value() && moment->inside.has_value()) {
    state = backup::LastStateAt(log_.at(*moment->inside).commits, time).lsn;
  }
  CommitTime expected;
  CommitTime previous;
  for (const auto& [lsn, commit] : followed_.model().CommitsOf(timeline_)) {
    if (commit.fate != ModelCommit::Fate::kDurable) continue;
    if (commit.time < std::exchange(previous, commit.time)) return;  // the writers' clocks differ
    if (commit.time <= time) expected = commit.time;
  }
  if (!moment.has_value() || !catalog_.CanRestore(state)) {
    return Fail(absl::StrCat("time ", time.value(), " is in a range, and cannot be restored"));
  }
  CheckPlan(state);
  const ModelCommit* const found = followed_.model().Find(timeline_, state);
  const bool is_fork = std::ranges::any_of(catalog_.log(), [&](const backup::LogName& name) {
    return !name.has_commits() && name.after == state && name.from <= time;
  });
  Expect(found != nullptr && found->time <= time && (found->time >= expected || is_fork), "time ",
         time.value(), " restores LSN ", state.value(), " instead of the commit at ",
         expected.value());
}

void RestorableChecker::CheckStillOffered(const backup::Catalog& before,
                                          const std::string& deleted) {
  Expect(before.Ranges().empty() || !catalog_.Ranges().empty(), "without ", deleted,
         " nothing can be restored");
  for (const backup::LogName& name : before.log()) {
    if (name.to.value() < newest_time_.value() - keep_.micros()) continue;
    for (const Lsn state : {name.after, name.final_state()}) {
      Expect(!before.CanRestore(state) || catalog_.CanRestore(state), "LSN ", state.value(),
             " is in the window, and cannot be restored without ", deleted);
    }
  }
}

// --- what the product says -----------------------------------------------------------------------

void RestorableChecker::OnReport(const follow::LogPosition& position, bool has_base) {
  Expect(position.read_to <= stored_to_, "a backup reports LSN ", position.read_to.value(),
         ", and the store has log up to ", stored_to_.value());
  // An older position may have expired, if a second backup is ahead.
  Expect(!has_base || has_losses_ || position.read_to < stored_to_ ||
             catalog_.CanRestore(position.lsn),
         "a backup reports a base for LSN ", position.lsn.value(), ", which cannot be restored");
}

void RestorableChecker::OnInventory(const backup::Inventory& inventory,
                                    const backup::Diagnosis& diagnosis, Lsn stored_to) {
  const backup::Catalog shown = inventory.Intact();
  for (const backup::LogName& name : shown.log()) {
    for (const Lsn state : {name.after, name.final_state()}) {
      Expect(!shown.CanRestore(state) || catalog_.CanRestore(state), "a listing shows LSN ",
             state.value(), ", which cannot be restored");
    }
  }
  if (diagnosis.remedy != backup::Diagnosis::Remedy::kNone) return;
  Expect(!shown.log().empty() && shown.log().back().last >= stored_to &&
             catalog_.CanRestore(shown.log().back().final_state()),
         "a listing reports no defect, and LSN ", stored_to.value(), " cannot be restored");
}

void RestorableChecker::OnRestored(std::optional<Lsn> finished, uint64_t digest) {
  if (!finished.has_value()) return Fail("a volume opens before its restore has finished");
  const ModelCommit* const commit = followed_.model().Find(timeline_, *finished);
  Expect(commit != nullptr && commit->pages.digest() == digest, "the restore of LSN ",
         finished->value(), " has wrong pages");
}

}  // namespace hexad::sim
