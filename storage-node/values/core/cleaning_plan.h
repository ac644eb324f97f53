// Decides which value files of one timeline a cleaning empties, and when each may be deleted.
//
// The caller counts every pointer in the index, and calls PickVictims. Then, for each round, it
// copies the versions that MustCopy names and carries out TakeDeletion. A file is deleted only when
// all bytes that were counted in it have been copied, so an unreadable version keeps its files.
//
// The counts are valid while ValueCatalog::cleaning() names the timeline.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "storage-node/log/store_batch.h"
#include "storage-node/values/core/value_catalog.h"
#include "storage-node/values/core/value_pointer.h"

namespace hexad::storage_node {

// Write `batch`, then retire `files`.
struct FileDeletion {
  StoreBatch batch;
  Durability durability = Durability::kSynced;
  std::vector<ValueFileId> files;
};

// This node's share of the free space that copies may take until their sources are deleted.
struct CleaningSpace {
  uint64_t above_reserve = UINT64_MAX;  // writers do not notice if this is used
  uint64_t usable = UINT64_MAX;         // beyond this, the store refuses the copies
};

class CleaningPlan {
 public:
  // `files`: from ValueCatalog::BeginCleaning. `file_bytes`: the size of a full file.
  CleaningPlan(const ValueCatalog::States& files, uint64_t file_bytes, bool urgent);

  void CountBoxcar(const ValuePointer& pointer);
  void CountVersion(const ValuePointer& pointer);
  // Ends the counting. `seal` is ValueCatalog::Seal.
  void PickVictims(const std::function<bool(const ValueFileId&, uint64_t)>& seal);

  // Starts the next round, and returns the files that it empties; none after the last round. It
  // begins no file that it cannot finish, because a part of a copy frees nothing.
  ValueCatalog::Sizes NextRound(CleaningSpace space);
  // True in at most one round for each counted version.
  bool MustCopy(const ValuePointer& pointer) const;
  // The index now points to a copy instead.
  void Copied(const ValuePointer& pointer);
  // Of the victims that are empty by now.
  FileDeletion TakeDeletion();

  // How much to copy with one append.
  uint64_t append_bytes() const;
  // In the files that remain.
  uint64_t DeadBytes() const;
  // Another cleaning may free more: a victim did not fit, or a copy left dead bytes in a kept file.
  bool IsUnfinished() const;

 private:
  enum class Stage : uint8_t { kKept, kWaiting, kCopying, kCopied };
  struct File {
    ValueFileId id;
    ValueFileState state;
    Stage stage = Stage::kKept;
    bool holds_log = false;
    bool deleted = false;
    uint64_t log_bytes = 0;
    uint64_t version_bytes = 0;  // may overlap the log's
    uint64_t DeadBytes() const;
  };

  // Null for a file that was created after the cleaning began.
  File* Find(const ValueExtent& extent);
  // What the appends add to a copy of the file's versions, at most.
  uint64_t PaddingOfCopy(const File& file) const;

  uint64_t file_bytes_;
  bool urgent_;
  bool counting_ = true;
  bool copied_from_kept_file_ = false;
  std::map<uint64_t, File> files_;  // by number
  std::vector<uint64_t> victims_;   // emptiest first
};

}  // namespace hexad::storage_node
