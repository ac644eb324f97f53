// What the file system does with names.
#include <sys/stat.h>

#include <cerrno>

#include "files/core/file_system.h"
#include "files/core/key.h"

namespace hexad::compute::files {
namespace {

// The last name of a file may go: it lives until Forget.
void DropLink(Operation& operation, Ino ino, FileTime now) {
  Inode inode = operation.inodes.Load(ino);
  if (inode.links == 0) {
    operation.transaction.FailDamaged(operation.transaction.superblock.root,
                                      "leads to a name of a removed file");
  }
  inode.links = inode.IsFolder() ? 0 : inode.links - 1;
  inode.changed = now;
  operation.inodes.Store(ino, inode);
  if (inode.links > 0) return;
  operation.tree.Put(Key(kNobody, KeyKind::kNameless).Add(ino.value()).view(), {});
  operation.nameless.push_back(ino);
}

}  // namespace

Answer<Attributes> FileSystem::Find(Ino folder, std::string_view name) {
  Operation operation = Begin(Purpose::kRead);
  operation.transaction.Fail(CheckName(name));
  operation.inodes.LoadFolder(folder);
  const auto found = operation.names.Find(folder, name);
  if (!found.has_value()) operation.transaction.Fail(ENOENT);
  const Ino ino = found.value_or(Named()).ino;
  const Inode inode = operation.inodes.Load(ino);
  return {End(operation), AttributesOf(ino, inode)};
}

Answer<Attributes> FileSystem::Make(Ino folder, std::string_view name, const NewFile& file,
                                    FileTime now) {
  Operation operation = Begin(Purpose::kWrite);
  Transaction& transaction = operation.transaction;
  transaction.Fail(CheckName(name));
  const Inode parent = operation.inodes.LoadFolder(folder);
  if (operation.names.Find(folder, name).has_value()) transaction.Fail(EEXIST);
  Inode inode;
  inode.mode = file.mode & (S_IFMT | kPermissionBits);
  inode.links = inode.IsFolder() ? 2 : 1;
  inode.uid = file.uid;
  inode.gid = file.gid;
  if ((parent.mode & S_ISGID) != 0) {  // a folder that its group shares
    inode.gid = parent.gid;
    if (inode.IsFolder()) inode.mode |= S_ISGID;
  }
  inode.device = file.device;
  inode.modified = inode.changed = now;
  if (inode.IsFolder()) inode.parent = folder;
  const bool is_link = S_ISLNK(inode.mode);
  if ((inode.mode & S_IFMT) == 0) inode.mode |= S_IFREG;  // as mknod(2) says
  if (is_link && file.target.empty()) transaction.Fail(ENOENT);
  if (is_link && file.target.size() > kMostTargetBytes) transaction.Fail(ENAMETOOLONG);
  const Ino ino(transaction.superblock.next_ino++);
  ++transaction.superblock.files;
  if (is_link) {
    inode.size = file.target.size();
    operation.inodes.StoreTarget(ino, file.target);
  }
  operation.inodes.Store(ino, inode);
  operation.names.Add(folder, name, ino, inode.mode & S_IFMT);
  operation.inodes.TouchFolder(folder, 1, inode.IsFolder() ? 1 : 0, now);
  return {End(operation), AttributesOf(ino, inode)};
}

Answer<Attributes> FileSystem::Link(Ino file, Ino folder, std::string_view name, FileTime now) {
  Operation operation = Begin(Purpose::kWrite);
  Transaction& transaction = operation.transaction;
  transaction.Fail(CheckName(name));
  Inode inode = operation.inodes.Load(file);
  operation.inodes.LoadFolder(folder);
  if (inode.IsFolder()) transaction.Fail(EPERM);
  if (inode.links == 0) transaction.Fail(ENOENT);
  if (inode.links == INT32_MAX) transaction.Fail(EMLINK);
  if (operation.names.Find(folder, name).has_value()) transaction.Fail(EEXIST);
  ++inode.links;
  inode.changed = now;
  operation.inodes.Store(file, inode);
  operation.names.Add(folder, name, file, inode.mode & S_IFMT);
  operation.inodes.TouchFolder(folder, 1, 0, now);
  return {End(operation), AttributesOf(file, inode)};
}

Answer<Done> FileSystem::Remove(Ino folder, std::string_view name, bool is_folder, FileTime now) {
  Operation operation = Begin(Purpose::kFree);
  Transaction& transaction = operation.transaction;
  transaction.Fail(CheckName(name));
  operation.inodes.LoadFolder(folder);
  const auto found = operation.names.Find(folder, name);
  if (!found.has_value()) transaction.Fail(ENOENT);
  const Named named = found.value_or(Named());
  if (is_folder && !S_ISDIR(named.type)) transaction.Fail(ENOTDIR);
  if (!is_folder && S_ISDIR(named.type)) transaction.Fail(EISDIR);
  if (is_folder && !operation.names.IsEmpty(named.ino)) transaction.Fail(ENOTEMPTY);
  operation.names.Erase(folder, named.place);
  DropLink(operation, named.ino, now);
  operation.inodes.TouchFolder(folder, -1, is_folder ? -1 : 0, now);
  return {End(operation)};
}

Answer<Done> FileSystem::Rename(Ino from, std::string_view name, Ino to, std::string_view as,
                                Renaming how, FileTime now) {
  Operation operation = Begin(Purpose::kFree);
  Transaction& transaction = operation.transaction;
  transaction.Fail(CheckName(name));
  transaction.Fail(CheckName(as));
  operation.inodes.LoadFolder(from);
  if (operation.inodes.LoadFolder(to).links == 0) transaction.Fail(ENOENT);  // it was removed
  const auto found = operation.names.Find(from, name);
  const auto there = operation.names.Find(to, as);
  if (!found.has_value()) transaction.Fail(ENOENT);
  if (how == Renaming::kKeep && there.has_value()) transaction.Fail(EEXIST);
  if (how == Renaming::kExchange && !there.has_value()) transaction.Fail(ENOENT);
  const Named moved = found.value_or(Named());
  const bool is_folder = S_ISDIR(moved.type);
  if (there.has_value() && there->ino == moved.ino) return {End(operation)};  // as rename(2) says
  if (is_folder && from != to) operation.inodes.CheckOutside(to, moved.ino);
  if (how == Renaming::kReplace && there.has_value()) {
    const bool was_folder = S_ISDIR(there->type);
    if (is_folder && !was_folder) transaction.Fail(ENOTDIR);
    if (!is_folder && was_folder) transaction.Fail(EISDIR);
    if (was_folder && !operation.names.IsEmpty(there->ino)) transaction.Fail(ENOTEMPTY);
  }
  const auto move = [&](const Named& file, Ino folder) {
    Inode inode = operation.inodes.Load(file.ino);
    if (inode.IsFolder()) inode.parent = folder;
    inode.changed = now;
    operation.inodes.Store(file.ino, inode);
  };
  int entries_there = 1;
  int folders_there = is_folder ? 1 : 0;
  int entries_here = -1;
  int folders_here = -folders_there;
  if (how == Renaming::kExchange && transaction.ok()) {
    const int was_folder = S_ISDIR(there->type) ? 1 : 0;
    if (was_folder == 1 && from != to) operation.inodes.CheckOutside(from, there->ino);
    operation.names.Replace(from, name, moved.place, there->ino, there->type);
    move(*there, from);
    entries_here = entries_there = 0;
    folders_here += was_folder;
    folders_there -= was_folder;
  } else if (transaction.ok()) {
    operation.names.Erase(from, moved.place);
  }
  if (how == Renaming::kReplace && there.has_value()) {
    DropLink(operation, there->ino, now);
    entries_there = 0;
    folders_there -= S_ISDIR(there->type) ? 1 : 0;
  }
  if (there.has_value()) {
    operation.names.Replace(to, as, there->place, moved.ino, moved.type);
  } else {
    operation.names.Add(to, as, moved.ino, moved.type);
  }
  move(moved, to);
  operation.inodes.TouchFolder(from, entries_here, folders_here, now);
  operation.inodes.TouchFolder(to, entries_there, folders_there, now);
  return {End(operation)};
}

Answer<std::string> FileSystem::Target(Ino link) {
  Operation operation = Begin(Purpose::kRead);
  const Inode inode = operation.inodes.Load(link);
  if (!S_ISLNK(inode.mode)) operation.transaction.Fail(EINVAL);
  std::string target = operation.inodes.LoadTarget(link, inode.size);
  return {End(operation), std::move(target)};
}

Answer<std::vector<Entry>> FileSystem::List(Ino folder, uint64_t after, size_t most) {
  Operation operation = Begin(Purpose::kRead);
  operation.inodes.LoadFolder(folder);
  std::vector<Entry> entries = operation.names.List(folder, after, most);
  return {End(operation), std::move(entries)};
}

}  // namespace hexad::compute::files
