#include "files/overlay/overlay_tree.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <utility>

#include "files/overlay/core/overlay_rules.h"
#include "quorum/base/check.h"

namespace hexad::compute::overlay {
namespace {

files::FileTime CurrentFileTime() {
  return files::FileTime(std::chrono::system_clock::now().time_since_epoch().count());
}

void Touch(Attributes& attributes) { attributes.modified = attributes.changed = CurrentFileTime(); }

}  // namespace

OverlayTree::OverlayTree(LocalStore& store, std::shared_ptr<Base> base, const Attributes& root)
    : store_(store), first_base_(std::move(base)) {
  Attributes& attributes = nodes_[files::kRoot].attributes = root;
  attributes.links = 1;
  attributes.parent = files::kRoot;
  unloaded_[files::kRoot] = files::kRoot;
}

Attributes OverlayTree::AttributesOf(const Node& node) {
  Attributes attributes = node.attributes;
  if (node.file != nullptr) attributes.size = node.file->size();
  attributes.pages = BlockRange::Covering(0, attributes.size).end;
  return attributes;
}

OverlayTree::Node* OverlayTree::NodeOf(Ino ino) {
  const auto found = nodes_.find(ino);
  return found == nodes_.end() ? nullptr : &found->second;
}

OverlayTree::Node* OverlayTree::Child(Ino directory, std::string_view name) {
  const Node* parent = NodeOf(directory);
  if (parent == nullptr) return nullptr;
  const auto found = parent->entries.find(name);
  return found == parent->entries.end() ? nullptr : NodeOf(found->second);
}

Ino OverlayTree::Inherit(Base::Entry entry, Ino parent) {
  const Attributes& theirs = entry.attributes;
  const Ino ino(next_ino_++);
  if (!S_ISDIR(theirs.mode) && theirs.links > 1) {
    const auto [linked, is_first] = hard_links_.try_emplace(theirs.ino, ino);
    if (!is_first && nodes_.contains(linked->second)) return linked->second;
  }
  Node& node = nodes_[ino];
  node.attributes = theirs;
  node.attributes.ino = ino;
  node.attributes.parent = parent;
  // A directory's count is always 1, which tells find(1) that it does not count subdirectories.
  if (S_ISDIR(theirs.mode) || theirs.links == 0) node.attributes.links = 1;
  node.target = std::move(entry.target);
  node.created_before = WalLsn();
  if (S_ISDIR(theirs.mode) && theirs.size > 0) unloaded_[ino] = theirs.ino;
  if (S_ISREG(theirs.mode)) {
    node.file =
        std::make_shared<OverlayFile>(store_, ino, Origin{first_base_, theirs.ino, theirs.size});
  }
  return ino;
}

int OverlayTree::Load(Ino directory) {
  absl::ReleasableMutexLock lock(&mutex_);
  const auto unloaded = unloaded_.find(directory);
  if (unloaded == unloaded_.end()) return 0;
  const Ino theirs = unloaded->second;
  const std::shared_ptr<Base> base = first_base_;
  lock.Release();
  Answer<std::vector<Base::Entry>> entries = base->List(theirs);
  if (!entries.ok()) return EIO;

  const absl::MutexLock again(&mutex_);
  if (unloaded_.erase(directory) == 0) return 0;  // another thread was faster
  for (Base::Entry& entry : entries.value) {
    Ino& child = nodes_.at(directory).entries[entry.name];
    child = Inherit(std::move(entry), directory);
  }
  return 0;
}

Answer<Attributes> OverlayTree::Find(Ino directory, std::string_view name) {
  if (name.size() > NAME_MAX) return {ENAMETOOLONG};
  if (const int error = Load(directory)) return {error};
  const absl::MutexLock lock(&mutex_);
  Node* node = Child(directory, name);
  if (node == nullptr) return {ENOENT};
  ++node->lookups;
  return {0, AttributesOf(*node)};
}

void OverlayTree::Forget(Ino file, uint64_t lookups) {
  Node forgotten;  // deletes its local file after the mutex is released
  const absl::MutexLock lock(&mutex_);
  Node* node = NodeOf(file);
  if (node == nullptr) return;
  node->lookups -= std::min(lookups, node->lookups);
  if (node->lookups > 0 || node->attributes.links > 0) return;
  forgotten = std::move(*node);
  nodes_.erase(file);
}

int OverlayTree::CheckNewName(Ino directory, std::string_view name) {
  const Node* parent = NodeOf(directory);
  if (parent == nullptr || parent->attributes.links == 0) return ENOENT;
  if (!S_ISDIR(parent->attributes.mode)) return ENOTDIR;
  if (name.size() > NAME_MAX) return ENAMETOOLONG;
  if (!MayCreate(name)) return EPERM;
  return parent->entries.contains(name) ? EEXIST : 0;
}

void OverlayTree::AddName(Ino directory, std::string_view name, Node& node) {
  Node& parent = nodes_.at(directory);
  INVARIANT(!unloaded_.contains(directory));
  parent.entries.emplace(name, node.attributes.ino);
  Touch(parent.attributes);
  ++node.attributes.links;
  node.attributes.parent = directory;
  node.attributes.changed = parent.attributes.changed;
}

void OverlayTree::RemoveName(Ino directory, std::string_view name) {
  Node& parent = nodes_.at(directory);
  const Ino ino = parent.entries.extract(parent.entries.find(name)).mapped();
  Touch(parent.attributes);
  Node* node = NodeOf(ino);
  INVARIANT(node != nullptr && node->attributes.links > 0);
  if (--node->attributes.links == 0 && node->lookups == 0) nodes_.erase(ino);
}

int OverlayTree::CheckRemovable(const Node& node, std::string_view name) {
  if (!MayRemove(name)) return EPERM;
  return node.entries.empty() && !unloaded_.contains(node.attributes.ino) ? 0 : ENOTEMPTY;
}

Answer<Attributes> OverlayTree::Make(Ino directory, std::string_view name,
                                     const files::NewFile& file) {
  if (const int error = Load(directory)) return {error};
  const absl::MutexLock lock(&mutex_);
  if (const int error = CheckNewName(directory, name)) return {error};
  const Ino ino(next_ino_++);
  Node& node = nodes_[ino];
  node.attributes.ino = ino;
  node.attributes.mode = file.mode;
  node.attributes.uid = file.uid;
  node.attributes.gid = file.gid;
  node.attributes.device = file.device;
  node.attributes.size = file.target.size();
  Touch(node.attributes);
  node.target = file.target;
  node.lookups = 1;
  if (S_ISREG(file.mode)) node.file = std::make_shared<OverlayFile>(store_, ino, Origin());
  AddName(directory, name, node);
  return {0, AttributesOf(node)};
}

Answer<Attributes> OverlayTree::Link(Ino file, Ino directory, std::string_view name) {
  if (const int error = Load(directory)) return {error};
  const absl::MutexLock lock(&mutex_);
  Node* node = NodeOf(file);
  if (node == nullptr || node->attributes.links == 0) return {ENOENT};
  if (S_ISDIR(node->attributes.mode)) return {EPERM};
  if (const int error = CheckNewName(directory, name)) return {error};
  AddName(directory, name, *node);
  ++node->lookups;
  return {0, AttributesOf(*node)};
}

int OverlayTree::Remove(Ino directory, std::string_view name) {
  if (const int error = Load(directory)) return error;
  const absl::MutexLock lock(&mutex_);
  const Node* node = Child(directory, name);
  if (node == nullptr) return ENOENT;
  if (const int error = CheckRemovable(*node, name)) return error;
  RemoveName(directory, name);
  return 0;
}

int OverlayTree::Rename(Ino from, std::string_view name, Ino to, std::string_view as,
                        files::Renaming how) {
  INVARIANT(how != files::Renaming::kExchange);
  if (Load(from) != 0 || Load(to) != 0) return EIO;
  const absl::MutexLock lock(&mutex_);
  Node* node = Child(from, name);
  if (node == nullptr) return ENOENT;
  if (!MayRemove(name)) return EPERM;
  const int error = CheckNewName(to, as);
  if (error == EEXIST && how == files::Renaming::kReplace) {
    const Node* replaced = Child(to, as);
    if (replaced == node) return 0;
    if (const int kept = CheckRemovable(*replaced, as)) return kept;
    RemoveName(to, as);
  } else if (error != 0) {
    return error;
  }
  AddName(to, as, *node);
  RemoveName(from, name);
  return 0;
}

Answer<Attributes> OverlayTree::Describe(Ino file) {
  const absl::MutexLock lock(&mutex_);
  const Node* node = NodeOf(file);
  if (node == nullptr) return {ENOENT};
  return {0, AttributesOf(*node)};
}

Answer<Attributes> OverlayTree::Alter(Ino file, const files::Alteration& alteration) {
  if (alteration.size.has_value()) {
    const std::shared_ptr<OverlayFile> bytes = FileOf(file, Access::kWrite);
    if (const int error = bytes == nullptr ? EINVAL : bytes->Resize(*alteration.size))
      return {error};
  }
  const absl::MutexLock lock(&mutex_);
  Node* node = NodeOf(file);
  if (node == nullptr) return {ENOENT};
  Attributes& attributes = node->attributes;
  const uint32_t permissions = alteration.permissions.value_or(attributes.mode);
  attributes.mode = (attributes.mode & S_IFMT) | (permissions & files::kPermissionBits);
  attributes.uid = alteration.uid.value_or(attributes.uid);
  attributes.gid = alteration.gid.value_or(attributes.gid);
  attributes.modified = alteration.modified.value_or(attributes.modified);
  attributes.changed = CurrentFileTime();
  return {0, AttributesOf(*node)};
}

Answer<std::string> OverlayTree::Target(Ino link) {
  const absl::MutexLock lock(&mutex_);
  const Node* node = NodeOf(link);
  if (node == nullptr || !S_ISLNK(node->attributes.mode)) return {EINVAL};
  return {0, node->target};
}

Answer<std::vector<files::Entry>> OverlayTree::List(Ino directory) {
  if (const int error = Load(directory)) return {error};
  const absl::MutexLock lock(&mutex_);
  const Node* node = NodeOf(directory);
  if (node == nullptr) return {ENOENT};
  std::vector<files::Entry> entries = {{".", directory, S_IFDIR},
                                       {"..", node->attributes.parent, S_IFDIR}};
  for (const auto& [name, ino] : node->entries) {
    entries.push_back({name, ino, nodes_.at(ino).attributes.mode & S_IFMT});
  }
  return {0, std::move(entries)};
}

std::shared_ptr<OverlayFile> OverlayTree::FileOf(Ino ino, Access access) {
  const absl::MutexLock lock(&mutex_);
  Node* node = NodeOf(ino);
  if (node == nullptr) return nullptr;
  if (access == Access::kWrite) Touch(node->attributes);
  return node->file;
}

Answer<std::string> OverlayTree::Read(Ino file, uint64_t offset, size_t size) {
  const std::shared_ptr<OverlayFile> bytes = FileOf(file, Access::kRead);
  if (bytes == nullptr) return {EINVAL};
  return bytes->Read(offset, size);
}

int OverlayTree::Write(Ino file, uint64_t offset, std::string_view bytes) {
  const std::shared_ptr<OverlayFile> written = FileOf(file, Access::kWrite);
  return written == nullptr ? EINVAL : written->Write(offset, bytes);
}

Ino OverlayTree::next_ino() {
  const absl::MutexLock lock(&mutex_);
  return Ino(next_ino_);
}

Answer<std::vector<OverlayTree::NamedFile>> OverlayTree::ListForMove(Ino below, WalLsn message) {
  for (;;) {
    absl::ReleasableMutexLock lock(&mutex_);
    if (unloaded_.empty()) break;
    const Ino directory = unloaded_.begin()->first;
    lock.Release();
    if (const int error = Load(directory)) return {error};
  }
  const absl::MutexLock lock(&mutex_);
  first_base_ = nullptr;
  std::vector<NamedFile> named;
  for (const auto& [ino, node] : nodes_) {
    if (node.file != nullptr && node.attributes.links == 0) named.push_back({"", node.file, {}});
  }
  std::vector<std::pair<Ino, std::string>> directories = {{files::kRoot, ""}};
  while (!directories.empty()) {
    const auto [directory, prefix] = std::move(directories.back());
    directories.pop_back();
    for (const auto& [name, ino] : nodes_.at(directory).entries) {
      Node& node = nodes_.at(ino);
      if (S_ISDIR(node.attributes.mode)) directories.emplace_back(ino, prefix + name + "/");
      if (node.file == nullptr) continue;
      if (ino < below && !node.created_before.has_value()) node.created_before = message;
      named.push_back({prefix + name, node.file, node.created_before.value_or(WalLsn(UINT64_MAX))});
    }
  }
  return {0, std::move(named)};
}

}  // namespace hexad::compute::overlay
