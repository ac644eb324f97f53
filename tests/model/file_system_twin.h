// The file system's dumb twin: maps and strings. It has the same calls as FileSystem, so that a test
// says an operation once and asks both.
#pragma once

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "files/core/types.h"

namespace hexad::compute::files {

class Twin {
 public:
  struct File {
    Attributes about;   // but size and pages
    std::string bytes;  // of a file; or a link's target
    std::map<std::string, Ino, std::less<>> entries;
    Ino parent;
  };

  explicit Twin(FileTime now) {
    File& root = files[kRoot];
    root.about = {kRoot, S_IFDIR | 0755, 2, 0, 0, 0, 0, 0, now, now};
    root.parent = kRoot;
  }

  Answer<Attributes> Find(Ino folder, std::string_view name) {
    if (const int error = FolderError(folder)) return {error};
    const auto found = files[folder].entries.find(name);
    if (found == files[folder].entries.end()) return {ENOENT};
    return Describe(found->second);
  }
  Answer<Attributes> Describe(Ino ino) {
    if (!files.contains(ino)) return {ENOENT};
    const File& file = files[ino];
    Attributes about = file.about;
    about.size = S_ISDIR(about.mode) ? file.entries.size() : file.bytes.size();
    return {0, about};
  }
  Answer<Attributes> Alter(Ino ino, const Alteration& change, FileTime now) {
    if (!files.contains(ino)) return {ENOENT};
    File& file = files[ino];
    if (change.size.has_value()) {
      if (const int error = FileError(ino)) return {error};
      file.bytes.resize(*change.size, '\0');
      file.about.modified = now;
    }
    if (change.permissions.has_value()) {
      file.about.mode = (file.about.mode & S_IFMT) | *change.permissions;
    }
    file.about.uid = change.uid.value_or(file.about.uid);
    file.about.gid = change.gid.value_or(file.about.gid);
    file.about.modified = change.modified.value_or(file.about.modified);
    file.about.changed = now;
    return Describe(ino);
  }
  Answer<Attributes> Make(Ino folder, std::string_view name, const NewFile& made, FileTime now) {
    if (const int error = FolderError(folder)) return {error};
    if (files[folder].entries.contains(name)) return {EEXIST};
    if (files[folder].about.links == 0) return {ENOENT};
    const Ino ino(next_ino++);
    const bool is_folder = S_ISDIR(made.mode);
    File& file = files[ino];
    file.about = {ino, made.mode, is_folder ? 2u : 1u, made.uid, made.gid, made.device, 0, 0,
                  now, now};
    const Attributes& parent = files[folder].about;
    if ((parent.mode & S_ISGID) != 0) {
      file.about.gid = parent.gid;
      if (is_folder) file.about.mode |= S_ISGID;
    }
    file.bytes = made.target;
    file.parent = folder;
    Put(folder, name, ino, now);
    if (is_folder) ++files[folder].about.links;
    return Describe(ino);
  }
  Answer<Attributes> Link(Ino ino, Ino folder, std::string_view name, FileTime now) {
    if (!files.contains(ino)) return {ENOENT};
    if (const int error = FolderError(folder)) return {error};
    if (S_ISDIR(files[ino].about.mode)) return {EPERM};
    if (files[ino].about.links == 0) return {ENOENT};
    if (files[folder].entries.contains(name)) return {EEXIST};
    if (files[folder].about.links == 0) return {ENOENT};
    ++files[ino].about.links;
    files[ino].about.changed = now;
    Put(folder, name, ino, now);
    return Describe(ino);
  }
  Answer<Done> Remove(Ino folder, std::string_view name, bool is_folder, FileTime now) {
    const Answer<Attributes> found = Find(folder, name);
    if (!found.ok()) return {found.error};
    if (is_folder && !S_ISDIR(found.value.mode)) return {ENOTDIR};
    if (!is_folder && S_ISDIR(found.value.mode)) return {EISDIR};
    if (is_folder && found.value.size > 0) return {ENOTEMPTY};
    Drop(folder, name, now);
    return {};
  }
  Answer<Done> Rename(Ino from, std::string_view name, Ino to, std::string_view as, Renaming how,
                      FileTime now) {
    if (const int error = FolderError(from)) return {error};
    if (const int error = FolderError(to)) return {error};
    if (files[to].about.links == 0) return {ENOENT};
    const Answer<Attributes> moved = Find(from, name);
    const Answer<Attributes> there = Find(to, as);
    if (!moved.ok()) return {ENOENT};
    if (how == Renaming::kKeep && there.ok()) return {EEXIST};
    if (how == Renaming::kExchange && !there.ok()) return {ENOENT};
    if (there.ok() && there.value.ino == moved.value.ino) return {};
    const bool is_folder = S_ISDIR(moved.value.mode);
    if (is_folder && IsBelow(to, moved.value.ino)) return {EINVAL};
    if (how == Renaming::kExchange) {
      if (S_ISDIR(there.value.mode) && IsBelow(from, there.value.ino)) return {EINVAL};
    } else if (there.ok()) {
      if (is_folder && !S_ISDIR(there.value.mode)) return {ENOTDIR};
      if (!is_folder && S_ISDIR(there.value.mode)) return {EISDIR};
      if (is_folder && there.value.size > 0) return {ENOTEMPTY};
    }
    if (how != Renaming::kExchange && there.ok()) Drop(to, as, now);
    Take(from, name, now);
    if (how == Renaming::kExchange) {
      Take(to, as, now);
      Move(there.value.ino, from, name, now);
    }
    Move(moved.value.ino, to, as, now);
    return {};
  }
  Answer<std::string> Target(Ino ino) {
    if (!files.contains(ino)) return {ENOENT};
    if (!S_ISLNK(files[ino].about.mode)) return {EINVAL};
    return {0, files[ino].bytes};
  }
  Answer<std::vector<Entry>> List(Ino folder, uint64_t /*after*/, size_t /*most*/) {
    if (const int error = FolderError(folder)) return {error};
    std::vector<Entry> entries;
    for (const auto& [name, ino] : files[folder].entries) {
      entries.push_back({name, ino, files[ino].about.mode & S_IFMT, 0});
    }
    return {0, entries};
  }
  Answer<std::string> Read(Ino ino, uint64_t offset, size_t size) {
    if (const int error = FileError(ino)) return {error};
    const std::string& bytes = files[ino].bytes;
    return {0, offset < bytes.size() ? bytes.substr(offset, size) : ""};
  }
  Answer<Done> Write(Ino ino, uint64_t offset, std::string_view bytes, FileTime now,
                     Writing /*how*/ = Writing::kInOrder) {
    if (bytes.empty()) return {};
    if (const int error = FileError(ino)) return {error};
    std::string& all = files[ino].bytes;
    all.resize(std::max<size_t>(all.size(), offset + bytes.size()), '\0');
    all.replace(offset, bytes.size(), bytes);
    return Touch(ino, now);
  }
  Answer<Done> Reserve(Ino ino, uint64_t size, FileTime now) {
    if (const int error = FileError(ino)) return {error};
    if (size <= files[ino].bytes.size()) return {};
    files[ino].bytes.resize(size, '\0');
    return Touch(ino, now);
  }
  Answer<Done> Punch(Ino ino, uint64_t offset, uint64_t size, FileTime now) {
    if (const int error = FileError(ino)) return {error};
    std::string& all = files[ino].bytes;
    for (uint64_t i = offset; i < std::min<uint64_t>(all.size(), offset + size); ++i) all[i] = '\0';
    return Touch(ino, now);
  }
  Answer<bool> Forget(Ino ino) {
    const auto file = files.find(ino);
    if (file != files.end() && file->second.about.links == 0) files.erase(file);
    return {};
  }
  Answer<Done> KeepTime(Ino /*ino*/) { return {}; }

  // What a crash and Tidy leave.
  void ForgetAllNameless() {
    std::erase_if(files, [](const auto& file) { return file.second.about.links == 0; });
  }

  std::map<Ino, File> files;
  uint64_t next_ino = kRoot.value() + 1;

 private:
  int FolderError(Ino ino) {
    if (!files.contains(ino)) return ENOENT;
    return S_ISDIR(files[ino].about.mode) ? 0 : ENOTDIR;
  }
  int FileError(Ino ino) {
    if (!files.contains(ino)) return ENOENT;
    if (S_ISDIR(files[ino].about.mode)) return EISDIR;
    return S_ISREG(files[ino].about.mode) ? 0 : EINVAL;
  }
  bool IsBelow(Ino folder, Ino above) {
    while (folder != kRoot && folder != above) folder = files[folder].parent;
    return folder == above;
  }
  Answer<Done> Touch(Ino ino, FileTime now) {
    files[ino].about.modified = files[ino].about.changed = now;
    return {};
  }
  void Put(Ino folder, std::string_view name, Ino ino, FileTime now) {
    files[folder].entries.emplace(name, ino);
    Touch(folder, now);
  }
  Ino Take(Ino folder, std::string_view name, FileTime now) {
    const auto entry = files[folder].entries.find(name);
    const Ino ino = entry->second;
    files[folder].entries.erase(entry);
    if (S_ISDIR(files[ino].about.mode)) --files[folder].about.links;
    Touch(folder, now);
    return ino;
  }
  void Move(Ino ino, Ino folder, std::string_view name, FileTime now) {
    Put(folder, name, ino, now);
    if (S_ISDIR(files[ino].about.mode)) ++files[folder].about.links;
    files[ino].parent = folder;
    files[ino].about.changed = now;
  }
  void Drop(Ino folder, std::string_view name, FileTime now) {
    File& file = files[Take(folder, name, now)];
    file.about.links = S_ISDIR(file.about.mode) ? 0 : file.about.links - 1;
    file.about.changed = now;
  }
};

}  // namespace hexad::compute::files
