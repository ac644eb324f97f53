// A store's value files: their ValueCatalog, checks of their sizes, and a thread that unlinks them,
// so that no commit or read waits for that. Thread-safe. No call waits for a reader.
#pragma once

#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/store/segment_store.h"
#include "storage-node/values/core/value_catalog.h"
#include "storage-node/values/value_options.h"
#include "storage-node/values/value_reader.h"

namespace hexad::storage_node {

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
    uint64_t pin_ = 0;
  };

  ValueFiles(const std::shared_ptr<rocksdb::FileSystem>& machine, const std::string& store,
             ValueOptions options);
  ~ValueFiles();  // finishes the unlinking

  // Compares the directory with the lengths in `index`. Missing and short files are marked as
  // damaged. Files without an entry are left over from a crash, and are unlinked.
  absl::Status Load(const SegmentStore& index);

  // See ValueCatalog.
  using States = ValueCatalog::States;
  ValueFileId Add(const ValueOwner& owner);
  void SetSize(const ValueFileId& id, uint64_t bytes);
  bool IsUsable(const ValueFileId& id) const;
  States List(const ValueOwner& first, const ValueOwner& last) const;
  uint64_t Bytes(const ValueOwner& first, const ValueOwner& last) const;
  uint64_t Bytes() const;
  States BeginCleaning(const ValueOwner& owner);
  void NoteVersionWrite(const ValueOwner& first, const ValueOwner& last);
  std::optional<ValueOwner> cleaning() const;
  bool Seal(const ValueFileId& id, uint64_t counted_bytes);
  void Retire(const std::vector<ValueFileId>& ids);

  // Unlinks the unpinned files of one owner, or of all, on the calling thread.
  void UnlinkNow(const std::optional<ValueOwner>& owner) ABSL_LOCKS_EXCLUDED(mutex_);

  void MarkDamaged(const ValueFileId& id);
  // Marks the file if it is missing or short. Descriptors that are open would not show the former.
  void CheckSize(const ValueFileId& id);
  // Checks the sizes of the next few files, and returns each damaged file once.
  std::set<ValueFileId> TakeDamaged();
  // The next TakeDamaged returns it again.
  void ReturnDamaged(const ValueFileId& id);

  StoreFiles& file_system() { return file_system_; }
  ValueReader& reader() { return reader_; }
  const ValueOptions& options() const { return options_; }

 private:
  // False once the store closes.
  bool AwaitUnpinned() ABSL_LOCKS_EXCLUDED(mutex_);

  StoreFiles file_system_;
  ValueReader reader_;
  const ValueOptions options_;

  mutable absl::Mutex mutex_;
  ValueCatalog catalog_ ABSL_GUARDED_BY(mutex_);
  std::set<ValueFileId> newly_damaged_ ABSL_GUARDED_BY(mutex_);
  ValueFileId last_checked_ ABSL_GUARDED_BY(mutex_);
  bool closing_ ABSL_GUARDED_BY(mutex_) = false;
  absl::CondVar wake_unlinker_;
  std::thread unlinker_;
};

}  // namespace hexad::storage_node
