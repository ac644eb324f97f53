#include "storage-node/values/core/cleaning_plan.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

// Cleaning stops when one part in so many is dead. With uniformly random overwrites, a third costs
// 0.7 copied bytes for each byte written, and a quarter 1.2.
constexpr uint64_t kDeadShare = 3;
constexpr uint64_t kUrgentDeadShare = 16;
// A round copies up to so many files' worth before their space is freed.
constexpr uint64_t kFilesPerRound = 8;
constexpr uint64_t kAppendsPerFile = 16;

}  // namespace

uint64_t CleaningPlan::File::DeadBytes() const {
  return deleted ? 0 : state.bytes - std::min(state.bytes, log_bytes + version_bytes);
}

CleaningPlan::CleaningPlan(const ValueCatalog::States& files, uint64_t file_bytes, bool urgent)
    : file_bytes_(file_bytes), urgent_(urgent) {
  INVARIANT(append_bytes() > 0);
  for (const auto& [id, state] : files) {
    INVARIANT(id.owner == files.begin()->first.owner);
    files_.emplace(id.number, File{id, state});
  }
}

CleaningPlan::File* CleaningPlan::Find(const ValueExtent& extent) {
  const auto file = files_.find(extent.file);
  return file == files_.end() ? nullptr : &file->second;
}

uint64_t CleaningPlan::PaddingOfCopy(const File& file) const {
  return (1 + file.version_bytes / append_bytes()) * kValueBlockBytes;
}

void CleaningPlan::CountBoxcar(const ValuePointer& pointer) {
  INVARIANT(counting_);
  for (const ValueExtent& extent : pointer) {
    if (File* file = Find(extent)) {
      file->log_bytes += extent.length;
      file->holds_log = true;
    }
  }
}

void CleaningPlan::CountVersion(const ValuePointer& pointer) {
  INVARIANT(counting_);
  for (const ValueExtent& extent : pointer) {
    if (File* file = Find(extent)) file->version_bytes += extent.length;
  }
}

void CleaningPlan::PickVictims(const std::function<bool(const ValueFileId&, uint64_t)>& seal) {
  INVARIANT(counting_);
  counting_ = false;
  std::multimap<uint64_t, File*> by_live_permille;
  uint64_t total = 0;
  uint64_t dead = 0;
  for (auto& [number, file] : files_) {
    if (file.holds_log) continue;
    by_live_permille.emplace(file.version_bytes * 1000 / (file.state.bytes + 1), &file);
    total += file.state.bytes;
    dead += file.DeadBytes();
  }
  for (const auto& [permille, file] : by_live_permille) {
    const bool pays = file->DeadBytes() > PaddingOfCopy(*file) &&
                      dead > total / (urgent_ ? kUrgentDeadShare : kDeadShare);
    if (!pays && file->version_bytes > 0 && !file->state.damaged) continue;
    if (!seal(file->id, file->state.bytes)) continue;
    file->stage = Stage::kWaiting;
    victims_.push_back(file->id.number);
    total -= file->DeadBytes();
    dead -= file->DeadBytes();
  }
}

ValueCatalog::Sizes CleaningPlan::NextRound(CleaningSpace space) {
  INVARIANT(!counting_ && space.above_reserve <= space.usable);
  // Only a round of one file may use the reserve.
  const uint64_t limit = urgent_ ? 0 : std::min(space.above_reserve, kFilesPerRound * file_bytes_);
  ValueCatalog::Sizes round;
  uint64_t bytes = 0;
  for (const uint64_t number : victims_) {
    File& file = files_.at(number);
    if (file.stage == Stage::kCopying) file.stage = Stage::kCopied;
    if (file.stage != Stage::kWaiting || file.version_bytes == 0) continue;
    const uint64_t with_file = bytes + file.version_bytes + PaddingOfCopy(file);
    if (with_file > (round.empty() ? space.usable : limit)) continue;
    file.stage = Stage::kCopying;
    bytes = with_file;
    round.emplace(file.id, file.state.bytes);
  }
  return round;
}

bool CleaningPlan::MustCopy(const ValuePointer& pointer) const {
  INVARIANT(!counting_);
  Stage furthest = Stage::kKept;
  for (const ValueExtent& extent : pointer) {
    const auto file = files_.find(extent.file);
    if (file != files_.end()) furthest = std::max(furthest, file->second.stage);
  }
  return furthest == Stage::kCopying;
}

void CleaningPlan::Copied(const ValuePointer& pointer) {
  INVARIANT(MustCopy(pointer));
  for (const ValueExtent& extent : pointer) {
    if (File* file = Find(extent)) {
      INVARIANT(!file->deleted && file->version_bytes >= extent.length);
      file->version_bytes -= extent.length;
      if (file->stage == Stage::kKept) copied_from_kept_file_ = true;
    }
  }
}

FileDeletion CleaningPlan::TakeDeletion() {
  INVARIANT(!counting_);
  // The sync covers the earlier drops and copies. A crash could otherwise bring their pointers back.
  FileDeletion deletion{{}, Durability::kSynced, {}};
  for (const uint64_t number : victims_) {
    File& file = files_.at(number);
    INVARIANT(!file.holds_log && file.stage != Stage::kKept);
    if (file.deleted || file.version_bytes > 0) continue;
    file.deleted = true;
    deletion.batch.ops.emplace_back(DropMeta{ValueFileKey(file.id)});
    deletion.files.push_back(file.id);
  }
  return deletion;
}

uint64_t CleaningPlan::append_bytes() const { return file_bytes_ / kAppendsPerFile; }

uint64_t CleaningPlan::DeadBytes() const {
  uint64_t bytes = 0;
  for (const auto& [number, file] : files_) bytes += file.DeadBytes();
  return bytes;
}

bool CleaningPlan::IsUnfinished() const {
  return copied_from_kept_file_ || std::ranges::any_of(files_, [](const auto& entry) {
           return entry.second.stage == Stage::kWaiting && !entry.second.deleted;
         });
}

}  // namespace hexad::storage_node
