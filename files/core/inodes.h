// What the file system knows of a file besides its name and its bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "files/core/tree.h"
#include "files/core/types.h"

namespace hexad::compute::files {

inline constexpr size_t kMostTargetBytes = 4095;  // of a symbolic link

struct Inode {
  uint32_t mode = 0;
  uint32_t links = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  uint32_t device = 0;
  // Its extents stand under this number. A large file that is emptied gets another one, and the old
  // extents are freed bit by bit.
  uint32_t body = 0;
  uint32_t last_body = 0;  // the highest that was used
  uint64_t size = 0;       // of a folder: entries
  uint64_t pages = 0;
  FileTime modified;
  FileTime changed;
  Ino parent;  // of a folder

  FileTime stored;  // `modified` as the tree has it

  bool IsFolder() const;
  bool IsFile() const;
};

Attributes AttributesOf(Ino ino, const Inode& inode);

// Times of change that are not in the tree yet, of files whose bytes were written in place.
using KeptTimes = std::map<Ino, FileTime>;

// Belongs to one operation.
class Inodes {
 public:
  Inodes(Tree& tree, const KeptTimes& times) : tree_(tree), times_(times) {}

  Inode Load(Ino ino);        // ENOENT
  Inode LoadFolder(Ino ino);  // ENOENT, ENOTDIR
  void Store(Ino ino, const Inode& inode);
  void Erase(Ino ino);
  // Entries were made or removed in a folder. ENOENT: it was removed itself.
  void TouchFolder(Ino folder, int entries, int folders, FileTime now);
  // EINVAL: `folder` is `above`, or lies somewhere in it.
  void CheckOutside(Ino folder, Ino above);

  void StoreTarget(Ino link, std::string_view target);
  std::string LoadTarget(Ino link, uint64_t size);
  void EraseTarget(Ino link);

  // Those whose times are in the tree once the operation has succeeded.
  const std::vector<Ino>& stored() const { return stored_; }

 private:
  Tree& tree_;
  const KeptTimes& times_;
  std::vector<Ino> stored_;
};

}  // namespace hexad::compute::files
