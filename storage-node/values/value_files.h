// The catalog of a store's value files: their sizes, which are damaged, and when they are unlinked.
// Thread-safe. No call waits for a reader.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/store/segment_store.h"
#include "storage-node/values/value_options.h"
#include "storage-node/values/value_reader.h"

namespace hexad::storage_node {

struct ValueFileState {
  uint64_t bytes = 0;
  bool damaged = false;
};

class ValueFiles {
 public:
  // Hold one from before reading a pointer until its value is read. It keeps files that are retired
  // meanwhile on the disk.
  class Pin {
   public:
    explicit Pin(ValueFiles& files);
    ~Pin();
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;

   private:
    ValueFiles& files_;
    std::multiset<uint64_t>::iterator entry_;
  };

  ValueFiles(const std::shared_ptr<rocksdb::FileSystem>& machine, const std::string& store,
             ValueOptions options);

  // Compares the directory with the lengths in `index`. Missing and short files are marked as
  // damaged. Files without an entry are left over from a crash, and are unlinked.
  absl::Status Load(const SegmentStore& index);

  ValueFileId Add(const ValueOwner& owner);
  void SetSize(const ValueFileId& id, uint64_t bytes);
  // REQUIRES: no pointer into these files exists, or can come back after a crash.
  void Retire(const std::vector<ValueFileId>& ids);

  using States = std::map<ValueFileId, ValueFileState>;
  // Of the owners from `first` to `last`, inclusive.
  States List(const ValueOwner& first, const ValueOwner& last) const;
  uint64_t Bytes(const ValueOwner& owner) const;
  uint64_t Bytes() const;
  // New pointers may refer to it: it is neither retired nor damaged.
  bool IsUsable(const ValueFileId& id) const;

  void MarkDamaged(const ValueFileId& id);
  // Marks the file if it is missing or short. Descriptors that are open would not show the former.
  void CheckSize(const ValueFileId& id);
  // Checks the sizes of the next few files, and returns all that were marked since the last call.
  std::set<ValueFileId> TakeDamaged();

  StoreFiles& file_system() { return file_system_; }
  ValueReader& reader() { return reader_; }
  const ValueOptions& options() const { return options_; }

 private:
  void UnlinkUnpinned() ABSL_LOCKS_EXCLUDED(mutex_);

  StoreFiles file_system_;
  ValueReader reader_;
  const ValueOptions options_;

  mutable absl::Mutex mutex_;
  States states_ ABSL_GUARDED_BY(mutex_);
  uint64_t total_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t last_number_ ABSL_GUARDED_BY(mutex_) = 0;
  std::set<ValueFileId> newly_damaged_ ABSL_GUARDED_BY(mutex_);
  ValueFileId last_checked_ ABSL_GUARDED_BY(mutex_);
  // Each Retire ends a generation. Its files wait for the pins of that and earlier generations.
  uint64_t generation_ ABSL_GUARDED_BY(mutex_) = 0;
  std::multiset<uint64_t> pins_ ABSL_GUARDED_BY(mutex_);
  std::multimap<uint64_t, ValueFileId> retired_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
