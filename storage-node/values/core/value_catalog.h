// The value files of a store, and what may happen to each of them.
//
//   Add -> open --Seal--> sealed --Retire--> retired --Unpin--> unpinned --Forget--> gone
//
// Only open files grow. The drop of a timeline retires its open files too. Only unpinned files may
// be unlinked. Nothing here is stored: Load rebuilds it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "storage-node/values/core/value_file_id.h"

namespace hexad::storage_node {

struct ValueFileState {
  uint64_t bytes = 0;
  bool damaged = false;
  bool sealed = false;
};

class ValueCatalog {
 public:
  using Sizes = std::map<ValueFileId, uint64_t>;
  using States = std::map<ValueFileId, ValueFileState>;

  // Retires the files that the index does not know, which a crash has left. Returns those that are
  // missing or short. REQUIRES: this is the first call, and `indexed` is durable.
  std::vector<ValueFileId> Load(const Sizes& indexed, Sizes on_disk);

  ValueFileId Add(const ValueOwner& owner);
  // REQUIRES: the file is open.
  void SetSize(const ValueFileId& id, uint64_t bytes);
  // REQUIRES: IsUsable.
  void MarkDamaged(const ValueFileId& id);
  // New pointers may refer to it: it is neither retired nor damaged.
  bool IsUsable(const ValueFileId& id) const;

  // These leave out retired files. List covers the owners from `first` to `last`, inclusive.
  const States& states() const { return states_; }
  States List(const ValueOwner& first, const ValueOwner& last) const;
  uint64_t bytes() const { return bytes_; }

  // Cleaning is an optimistic transaction on one timeline. It may copy and delete only while
  // cleaning() names that timeline. REQUIRES: no append is waiting for its pointers to be written.
  States BeginCleaning(const ValueOwner& owner);
  // Call before any other write that adds or drops versions of these owners.
  void NoteVersionWrite(const ValueOwner& first, const ValueOwner& last);
  std::optional<ValueOwner> cleaning() const { return cleaning_; }
  // False if the file is retired, or has grown since its pointers were counted.
  bool Seal(const ValueFileId& id, uint64_t counted_bytes);

  // A reader holds a pin from before it reads a pointer until it has read the value.
  uint64_t Pin();
  // False if Unpinned() cannot have changed.
  bool Unpin(uint64_t pin);
  // REQUIRES: no pointer into these files exists, or can come back after a crash.
  void Retire(const std::vector<ValueFileId>& ids);
  std::vector<ValueFileId> Unpinned() const;
  void Forget(const ValueFileId& id);

 private:
  States states_;
  uint64_t bytes_ = 0;
  uint64_t last_number_ = 0;
  std::optional<ValueOwner> cleaning_;
  // Each Retire ends a generation. Its files wait for the pins of that and earlier generations.
  uint64_t generation_ = 0;
  std::multiset<uint64_t> pins_;
  std::map<ValueFileId, uint64_t> retired_;
};

}  // namespace hexad::storage_node
