#include "files/core/file_system.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "files/core/file_bytes.h"
#include "files/core/key.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {
namespace {

// Kept for who makes room: the tree may have to grow for it.
uint64_t PagesForFreeing(uint64_t most_pages) {
  return std::min(most_pages / 4, 128 + most_pages / 256);
}

void Format(Operation& operation, FileTime now) {
  Superblock& superblock = operation.transaction.superblock;
  superblock = {};
  superblock.end = superblock.used_pages = 1;
  superblock.next_ino = kRoot.value() + 1;
  superblock.files = 1;
  operation.tree.Make();
  Inode root;
  root.mode = S_IFDIR | 0755;
  root.links = 2;
  root.modified = root.changed = now;
  root.parent = kRoot;
  operation.inodes.Store(kRoot, root);
}

}  // namespace

FileSystem::FileSystem(const FileSystemOptions& options)
    : options_(options), store_(options.page_size, options.cache_bytes) {
  INVARIANT(options.read_ahead_bytes > 0);
}

Operation FileSystem::Begin(Purpose purpose) const {
  const uint64_t most = options_.most_pages;
  const uint64_t kept = purpose == Purpose::kFree ? 0 : PagesForFreeing(most);
  int refusal = 0;
  if (purpose == Purpose::kWrite && disk_state_ == quorum::SpaceState::kFull) refusal = ENOSPC;
  if (purpose != Purpose::kRead && options_.read_only) refusal = EROFS;
  return {store_, superblock_, most - kept, times_, is_open_ ? refusal : EIO};
}

int FileSystem::End(Operation& operation) {
  Transaction& transaction = operation.transaction;
  if (transaction.error() == kWantsPages) return kWantsPages;
  if (transaction.ok()) {
    transaction.Commit();
    superblock_ = transaction.superblock;
    for (const Ino ino : operation.inodes.stored()) times_.erase(ino);
    nameless_.insert(operation.nameless.begin(), operation.nameless.end());
  } else if (!transaction.damage().empty()) {
    problem_ = absl::StrCat("this volume is damaged: ", transaction.damage());
  }
  return transaction.error();
}

Answer<Done> FileSystem::Open(FileTime now) {
  if (is_open_) return {};
  const PageImage* first = store_.Find(PageNo(0));
  if (first == nullptr) {
    store_.Want(PageNo(0));
    return {kWantsPages};
  }
  const bool is_new = IsNeverWritten(*first->bytes);
  if (is_new && options_.read_only) {
    problem_ = "this volume is empty: mount it for writing once, which makes a file system";
    return {EINVAL};
  }
  if (!is_new) {
    const std::string wrong = ReadSuperblock(*first->bytes, superblock_);
    if (!wrong.empty()) {
      problem_ = absl::StrCat("this volume ", wrong);
      return {EINVAL};
    }
  }
  is_open_ = true;
  used_pages_taken_ = static_cast<int64_t>(superblock_.used_pages);
  // Formatting takes a few pages, so it is allowed on full disks.
  Operation operation = Begin(is_new ? Purpose::kFree : Purpose::kRead);
  if (is_new) Format(operation, now);
  operation.inodes.LoadFolder(kRoot);
  int error = End(operation);
  is_open_ = error == 0;
  if (error > 0 && problem_.empty()) problem_ = "this volume is damaged: it has no root folder";
  return {error > 0 ? EINVAL : error};
}

Trimmed FileSystem::Trim() { return store_.Trim(); }

std::vector<WantedPage> FileSystem::TakeWanted() { return store_.TakeWanted(); }

void FileSystem::Give(const WantedPage& wanted, std::string image) {
  store_.Give(wanted, std::move(image));
}

Answer<Attributes> FileSystem::Describe(Ino file) {
  Operation operation = Begin(Purpose::kRead);
  const Inode inode = operation.inodes.Load(file);
  return {End(operation), AttributesOf(file, inode)};
}

Answer<Done> FileSystem::KeepTime(Ino file) {
  if (!times_.contains(file)) return {};
  Operation operation = Begin(Purpose::kFree);
  operation.inodes.Store(file, operation.inodes.Load(file));
  return {End(operation)};
}

Answer<Done> FileSystem::KeepTimes() {
  while (!times_.empty()) {
    if (const Answer<Done> kept = KeepTime(times_.begin()->first); !kept.ok()) return kept;
  }
  return {};
}

Space FileSystem::space() const {
  const uint64_t usable = options_.most_pages - PagesForFreeing(options_.most_pages);
  return {usable, usable - std::min(usable, superblock_.used_pages), superblock_.files,
          preallocations_.bytes()};
}

void FileSystem::DropFile(Operation& operation, Ino ino) {
  Inode inode = operation.inodes.Load(ino);
  Superblock& superblock = operation.transaction.superblock;
  if (inode.IsFile()) FileBytes(operation.tree, allocator_, ino, inode).GiveUp();
  if (S_ISLNK(inode.mode)) operation.inodes.EraseTarget(ino);
  operation.inodes.Erase(ino);
  operation.tree.Erase(Key(kNobody, KeyKind::kNameless).Add(ino.value()).view());
  superblock.files -= std::min<uint64_t>(superblock.files, 1);
}

// What this session left without a name may be in use until Forget; what was so before is nobody's.
Answer<bool> FileSystem::Forget(Ino file) {
  if (options_.read_only || (!nameless_.contains(file) && !has_given_up_)) return {};
  Operation operation = Begin(Purpose::kFree);
  if (nameless_.contains(file)) DropFile(operation, file);
  const bool has_more = FileBytes::FreeSome(operation.tree);
  const int error = End(operation);
  if (error == 0) {
    if (nameless_.erase(file) > 0) preallocations_.Release(file, 0, UINT64_MAX);
    has_given_up_ = has_more;
  }
  return {error, has_more};
}

Answer<bool> FileSystem::Tidy() {
  if (options_.read_only || (is_tidy_ && !has_given_up_)) return {};
  Operation operation = Begin(Purpose::kFree);
  const Key prefix(kNobody, KeyKind::kNameless);
  Ino next = tidied_;
  bool is_tidy = is_tidy_;
  bool has_given_up = FileBytes::FreeSome(operation.tree);
  if (!has_given_up && !is_tidy) {
    const auto item = operation.tree.FindFrom(Key(prefix).Add(tidied_.value() + 1).view());
    const auto ino = item.has_value() ? NumberBehind<uint64_t>(prefix, item->key) : std::nullopt;
    is_tidy = !ino.has_value();
    next = Ino(ino.value_or(0));
    has_given_up = !is_tidy && !nameless_.contains(next);
    if (has_given_up) DropFile(operation, next);
  }
  const int error = End(operation);
  if (error == 0) {
    tidied_ = next;
    is_tidy_ = is_tidy;
    has_given_up_ = has_given_up;
  }
  return {error, has_given_up_ || !is_tidy_};
}

bool FileSystem::TakeChanges(Mtr& mtr, Scope scope) {
  const auto used_pages = static_cast<int64_t>(superblock_.used_pages);
  mtr.set_growth_pages(used_pages - std::exchange(used_pages_taken_, used_pages));
  return store_.TakeChanges(mtr, scope);
}

void FileSystem::ChangesTaken() { store_.ChangesTaken(); }

size_t FileSystem::changed_bytes() const { return store_.changed_bytes(); }

}  // namespace hexad::compute::files
