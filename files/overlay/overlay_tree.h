// The names and attributes of an overlay, in memory. A directory is read from the first base when it
// is first used; from then on it is the overlay's own, whatever a later base says.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "files/overlay/base.h"
#include "files/overlay/local_store.h"
#include "files/overlay/overlay_file.h"

namespace hexad::compute::overlay {

// Thread-safe. Inode numbers are its own, and ascend. It relies on the kernel's checks of
// permissions, and of a rename into the directory's own subtree. Errors are errnos.
class OverlayTree {
 public:
  struct NamedFile {
    std::string path;  // empty: it is deleted, but still open
    std::shared_ptr<OverlayFile> file;
    WalLsn created_before;  // see DropRule
  };

  OverlayTree(LocalStore& store, std::shared_ptr<Base> base, const Attributes& root);

  // Each success counts one lookup. A file lives while it has a name or a lookup.
  Answer<Attributes> Find(Ino directory, std::string_view name);
  Answer<Attributes> Make(Ino directory, std::string_view name, const files::NewFile& file);
  Answer<Attributes> Link(Ino file, Ino directory, std::string_view name);
  void Forget(Ino file, uint64_t lookups);

  Answer<Attributes> Describe(Ino file);
  Answer<Attributes> Alter(Ino file, const files::Alteration& alteration);
  Answer<std::string> Target(Ino link);
  // With "." and "..".
  Answer<std::vector<files::Entry>> List(Ino directory);
  int Remove(Ino directory, std::string_view name);
  // REQUIRES: `how` is not kExchange.
  int Rename(Ino from, std::string_view name, Ino to, std::string_view as, files::Renaming how);

  Answer<std::string> Read(Ino file, uint64_t offset, size_t size);
  int Write(Ino file, uint64_t offset, std::string_view bytes);

  // Every file that exists now has a lower number.
  Ino next_ino();
  // Reads the remaining directories, and lists the regular files. Notes that WAL before `message`
  // has created those below `below`.
  Answer<std::vector<NamedFile>> ListForMove(Ino below, WalLsn message);

 private:
  struct Node {
    Attributes attributes;
    uint64_t lookups = 0;
    std::string target;
    std::shared_ptr<OverlayFile> file;
    std::optional<WalLsn> created_before;
    std::map<std::string, Ino, std::less<>> entries;
  };

  int Load(Ino directory) ABSL_LOCKS_EXCLUDED(mutex_);
  Ino Inherit(Base::Entry entry, Ino parent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Node* NodeOf(Ino ino) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Null if the name does not exist.
  Node* Child(Ino directory, std::string_view name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int CheckNewName(Ino directory, std::string_view name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AddName(Ino directory, std::string_view name, Node& node)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RemoveName(Ino directory, std::string_view name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int CheckRemovable(const Node& node, std::string_view name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static Attributes AttributesOf(const Node& node);
  enum class Access : uint8_t { kRead, kWrite };
  std::shared_ptr<OverlayFile> FileOf(Ino ino, Access access) ABSL_LOCKS_EXCLUDED(mutex_);

  LocalStore& store_;
  absl::Mutex mutex_;
  std::unordered_map<Ino, Node> nodes_ ABSL_GUARDED_BY(mutex_);
  uint64_t next_ino_ ABSL_GUARDED_BY(mutex_) = files::kRoot.value() + 1;
  std::shared_ptr<Base> first_base_ ABSL_GUARDED_BY(mutex_);  // until the first move
  std::map<Ino, Ino> unloaded_ ABSL_GUARDED_BY(mutex_);    // directories, to their base's numbers
  std::map<Ino, Ino> hard_links_ ABSL_GUARDED_BY(mutex_);  // the base's numbers, to ours
};

}  // namespace hexad::compute::overlay
