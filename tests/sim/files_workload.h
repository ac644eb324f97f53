// What clients of a mounted volume do in the simulated world, all drawn from a seed: they make,
// write, cut, link, rename and remove files that have few names, so that they meet. In some runs they also
// overwrite whole pages of a few tables with deferrable writes, as PostgreSQL does.
//
// An operation has a number in its mount, and the time of its number: so the newest time in a tree
// says which operation was the last one, and the tree itself how many it holds.
#pragma once

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "files/core/types.h"
#include "quorum/base/instant.h"
#include "quorum/base/prng.h"

namespace hexad::sim {

struct FileLoad {
  int clients = 0;                        // none: no files in this run
  Duration think = Duration::Millis(50);  // on average
  uint32_t names = 6;                     // in each folder
  uint32_t longest_write = 20'000;
  uint32_t highest_offset = 60'000;
  bool reads_ahead = false;  // a page at a time; it needs a cache file
  uint32_t syncs_per_mille = 150;
  uint32_t tables = 0;  // none: no write is deferrable, and every sync has Scope::kAll
  // Mean time between backtracks; zero: none. Each happens before a mount, never under one.
  Duration backtrack_every;
  // Of the mount (files/mount/mounted_files.h).
  uint64_t most_pages = 400;
  size_t cache_pages = 40;
  size_t flush_bytes = 32 << 10;
  size_t most_bytes = 256 << 10;
  Duration flush_after = Duration::Millis(300);
  // How many writers have mounted the volume or a clone. Of two whose operations are in one
  // history the later one has the higher number.
  std::shared_ptr<uint64_t> mounts;
};

// Operation `number` of a mount; number 0 makes the file system, if there is none.
struct FilePlace {
  uint64_t mount = 0;
  uint64_t number = 0;
  auto operator<=>(const FilePlace&) const = default;
};
compute::files::FileTime TimeOf(const FilePlace& place);
FilePlace PlaceAt(compute::files::FileTime time);

struct FileOperation {
  enum class Kind : uint8_t {
    kMake,
    kMakeFolder,
    kMakeLink,  // a symbolic one
    kLink,
    kRename,
    kRemove,
    kWrite,
    kResize,
    kReserve,
    kPunch,
  };
  struct Name {
    std::string folder;  // in the root; empty: the root itself
    std::string name;
  };
  Kind kind = Kind::kMake;
  Name at;
  Name to;  // kLink, kRename
  uint64_t offset = 0;
  uint64_t size = 0;
  uint64_t pattern = 0;  // of the bytes
  compute::files::Writing writing = compute::files::Writing::kInOrder;
};

FileOperation DrawFileOperation(const FileLoad& load, Prng& prng);
std::string BytesOf(const FileOperation& operation);
std::string Describe(const FileOperation& operation);

// Does it, on the file system or on its twin. The value: the file that may have lost its last name.
// An operation that would change nothing, as some do by POSIX, is refused: EINVAL.
template <class Files>
compute::files::Answer<compute::files::Ino> Do(const FileOperation& operation, Files& files,
                                               compute::files::FileTime now) {
  using compute::files::Ino;
  using Kind = FileOperation::Kind;
  const auto find_folder = [&](const FileOperation::Name& name, Ino& folder) {
    folder = compute::files::kRoot;
    if (name.folder.empty()) return 0;
    const auto found = files.Find(folder, name.folder);
    folder = found.value.ino;
    return found.error;
  };
  Ino folder;
  Ino to_folder;
  if (const int error = find_folder(operation.at, folder)) return {error};
  if (const int error = find_folder(operation.to, to_folder)) return {error};
  const std::string& name = operation.at.name;
  compute::files::NewFile made;
  made.mode = S_IFREG | 0640;
  if (operation.kind == Kind::kMakeFolder) made.mode = S_IFDIR | 0750;
  if (operation.kind == Kind::kMakeLink) {
    made.mode = S_IFLNK | 0777;
    made.target = BytesOf(operation);
  }
  if (operation.kind <= Kind::kMakeLink) return {files.Make(folder, name, made, now).error};

  const auto found = files.Find(folder, name);
  if (!found.ok()) return {found.error};
  const Ino file = found.value.ino;
  switch (operation.kind) {
    case Kind::kLink:
      return {files.Link(file, to_folder, operation.to.name, now).error};
    case Kind::kRename: {
      const auto there = files.Find(to_folder, operation.to.name);
      if (!there.ok() && there.error != ENOENT) return {there.error};
      if (there.ok() && there.value.ino == file) return {EINVAL};
      const auto how = compute::files::Renaming::kReplace;
      return {files.Rename(folder, name, to_folder, operation.to.name, how, now).error,
              there.value.ino};
    }
    case Kind::kRemove:
      return {files.Remove(folder, name, S_ISDIR(found.value.mode), now).error, file};
    case Kind::kWrite:
      return {
          files.Write(file, operation.offset, BytesOf(operation), now, operation.writing).error};
    case Kind::kResize: {
      compute::files::Alteration change;
      change.size = operation.offset;
      return {files.Alter(file, change, now).error};
    }
    case Kind::kReserve:
      if (operation.offset <= found.value.size) return {EINVAL};
      return {files.Reserve(file, operation.offset, now).error};
    default:
      return {files.Punch(file, operation.offset, operation.size, now).error};
  }
}

// A file, folder or link as somebody found it.
struct FileSeen {
  std::string path;
  compute::files::Attributes about;
  std::string bytes;  // of a file; or a link's target
};

// Everything that has a name, folders before what is in them. `ask` does an operation on the files,
// and gives its answer when there is one. An error: it could not go on.
template <class Ask>
int LookAtFiles(Ask ask, std::vector<FileSeen>& all) {
  using compute::files::Ino;
  std::vector<std::pair<std::string, Ino>> left = {{"/", compute::files::kRoot}};
  while (!left.empty()) {
    const auto [path, ino] = std::move(left.back());
    left.pop_back();
    const auto about = ask([ino = ino](auto& files) { return files.Describe(ino); });
    if (!about.ok()) return about.error;
    FileSeen& seen = all.emplace_back(FileSeen{path, about.value, {}});
    if (S_ISDIR(about.value.mode)) {
      auto entries = ask([ino = ino](auto& files) { return files.List(ino, 0, 10'000); });
      if (!entries.ok()) return entries.error;
      std::ranges::sort(entries.value, std::greater(), &compute::files::Entry::name);
      for (const auto& entry : entries.value) {
        left.emplace_back(path + (path == "/" ? "" : "/") + entry.name, entry.ino);
      }
      continue;
    }
    const auto bytes = ask([ino = ino, &about](auto& files) {
      return S_ISLNK(about.value.mode) ? files.Target(ino) : files.Read(ino, 0, about.value.size);
    });
    if (!bytes.ok()) return bytes.error;
    seen.bytes = bytes.value;
  }
  return 0;
}

}  // namespace hexad::sim
