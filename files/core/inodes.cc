#include "files/core/inodes.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "files/core/key.h"
#include "quorum/base/bytes.h"

namespace hexad::compute::files {
namespace {

constexpr size_t kTargetPartBytes = 512;

std::string ValueOf(const Inode& inode) {
  std::string value;
  AppendLe(value, inode.modified.value());
  AppendLe(value, inode.changed.value());
  AppendLe(value, inode.size);
  AppendLe(value, inode.pages);
  AppendLe(value, inode.mode);
  AppendLe(value, inode.links);
  AppendLe(value, inode.uid);
  AppendLe(value, inode.gid);
  AppendLe(value, inode.device);
  AppendLe(value, inode.body);
  AppendLe(value, inode.last_body);
  AppendLe(value, inode.parent.value());
  return value;
}

bool ReadValue(std::string_view value, Inode& inode) {
  ByteReader reader(value);
  inode.modified = FileTime(reader.Int<int64_t>());
  inode.changed = FileTime(reader.Int<int64_t>());
  inode.size = reader.Int<uint64_t>();
  inode.pages = reader.Int<uint64_t>();
  inode.mode = reader.Int<uint32_t>();
  inode.links = reader.Int<uint32_t>();
  inode.uid = reader.Int<uint32_t>();
  inode.gid = reader.Int<uint32_t>();
  inode.device = reader.Int<uint32_t>();
  inode.body = reader.Int<uint32_t>();
  inode.last_body = reader.Int<uint32_t>();
  inode.parent = Ino(reader.Int<uint64_t>());
  inode.stored = inode.modified;
  return reader.AtEnd() && inode.size <= INT64_MAX;
}

}  // namespace

bool Inode::IsFolder() const { return S_ISDIR(mode); }
bool Inode::IsFile() const { return S_ISREG(mode); }

Attributes AttributesOf(Ino ino, const Inode& inode) {
  return {ino,        inode.mode,  inode.links,    inode.uid,     inode.gid,   inode.device,
          inode.size, inode.pages, inode.modified, inode.changed, inode.parent};
}

Inode Inodes::Load(Ino ino) {
  Inode inode;
  const auto value = tree_.Find(Key(ino, KeyKind::kInode).view());
  if (!value.has_value()) {
    tree_.transaction().Fail(ENOENT);
  } else if (!ReadValue(*value, inode)) {
    tree_.transaction().FailDamaged(tree_.transaction().superblock.root,
                                    "leads to a file that cannot be");
  }
  const auto kept = times_.find(ino);
  if (kept != times_.end()) inode.modified = inode.changed = kept->second;
  return inode;
}

Inode Inodes::LoadFolder(Ino ino) {
  const Inode inode = Load(ino);
  if (!inode.IsFolder()) tree_.transaction().Fail(ENOTDIR);
  return inode;
}

void Inodes::Store(Ino ino, const Inode& inode) {
  tree_.Put(Key(ino, KeyKind::kInode).view(), ValueOf(inode));
  stored_.push_back(ino);
}

void Inodes::Erase(Ino ino) {
  tree_.Erase(Key(ino, KeyKind::kInode).view());
  stored_.push_back(ino);
}

void Inodes::TouchFolder(Ino folder, int entries, int folders, FileTime now) {
  Inode inode = LoadFolder(folder);
  if (inode.links == 0) tree_.transaction().Fail(ENOENT);
  inode.size += static_cast<uint64_t>(entries);
  inode.links += static_cast<uint32_t>(folders);
  inode.modified = inode.changed = now;
  Store(folder, inode);
}

void Inodes::CheckOutside(Ino folder, Ino above) {
  // A damaged volume may lead round in a circle: some folder is then met a second time.
  Ino mark = folder;
  for (uint64_t steps = 1, next_mark = 64; tree_.transaction().ok() && folder != kRoot; ++steps) {
    if (folder == above) return tree_.transaction().Fail(EINVAL);
    folder = LoadFolder(folder).parent;
    if (folder == mark) {
      return tree_.transaction().FailDamaged(tree_.transaction().superblock.root,
                                             "leads to folders in a circle");
    }
    if (steps == next_mark) {
      mark = folder;
      next_mark *= 2;
    }
  }
}

void Inodes::StoreTarget(Ino link, std::string_view target) {
  const Key prefix(link, KeyKind::kTarget);
  for (uint8_t part = 0; !target.empty(); ++part) {
    const std::string_view piece = target.substr(0, kTargetPartBytes);
    tree_.Put(Key(prefix).Add(part).view(), piece);
    target.remove_prefix(piece.size());
  }
}

std::string Inodes::LoadTarget(Ino link, uint64_t size) {
  const Key prefix(link, KeyKind::kTarget);
  std::string target;
  for (uint8_t part = 0; tree_.transaction().ok() && target.size() < size; ++part) {
    const auto piece = tree_.Find(Key(prefix).Add(part).view());
    if (!piece.has_value() || piece->empty() || part > kMostTargetBytes / kTargetPartBytes) {
      tree_.transaction().FailDamaged(tree_.transaction().superblock.root,
                                      "leads to a link without its target");
      break;
    }
    target += *piece;
  }
  return target;
}

void Inodes::EraseTarget(Ino link) {
  const Key prefix(link, KeyKind::kTarget);
  for (;;) {
    const auto item = tree_.FindFrom(prefix.view());
    const auto part = item.has_value() ? NumberBehind<uint8_t>(prefix, item->key) : std::nullopt;
    if (!part.has_value()) return;
    tree_.Erase(Key(prefix).Add(*part).view());
  }
}

}  // namespace hexad::compute::files
