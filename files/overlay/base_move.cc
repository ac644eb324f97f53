#include "files/overlay/base_move.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "files/overlay/core/overlay_rules.h"

namespace hexad::compute::overlay {
namespace {

// Looks up the files of one directory without walking its path each time.
class OriginFinder {
 public:
  explicit OriginFinder(std::shared_ptr<Base> base) : base_(std::move(base)) {}

  // Without a base if there is no such regular file. REQUIRES: it is not in the root.
  Answer<Origin> Find(std::string_view path) {
    const size_t slash = path.rfind('/');
    if (path.substr(0, slash) != directory_path_) {
      directory_path_ = path.substr(0, slash);
      directory_ = base_->FindPath(directory_path_);
    }
    const Answer<Attributes> found =
        directory_.ok() ? base_->Find(directory_.value.ino, path.substr(slash + 1)) : directory_;
    if (found.ok() && S_ISREG(found.value.mode))
      return {0, {base_, found.value.ino, found.value.size}};
    return {found.error == ENOENT || found.error == ENOTDIR ? 0 : found.error};
  }

 private:
  std::shared_ptr<Base> base_;
  std::string directory_path_;
  Answer<Attributes> directory_;
};

Answer<uint64_t> MoveFile(const OverlayTree::NamedFile& named, const BaseMove& move,
                          OriginFinder& finder) {
  OverlayFile& file = *named.file;
  // PostgreSQL truncates a relation before deleting it, and an idle session may keep it open for days.
  if (named.path.empty()) {
    file.ReleaseBaseIfUnused();
    return {};
  }
  const FileKind kind = KindOf(named.path, move.data_directory);
  if (kind == FileKind::kWalSegment &&
      !NeedsWalSegment(named.path, file.size(), move.first_redo, move.message)) {
    file.DiscardInherited();
  }
  if (kind != FileKind::kRelation) return {file.Rebase({})};
  Answer<Origin> origin = finder.Find(named.path);
  if (!origin.ok()) return {origin.error};
  // DROP DATABASE deletes its files before it logs that, so the standby is about to delete this one.
  if (origin.value.base == nullptr && file.DeferRebase()) {
    file.ReleaseBaseIfUnused();
    return {};
  }
  if (const int error = file.Rebase(std::move(origin.value))) return {error};
  return file.Drop({move.redo, named.created_before});
}

}  // namespace

absl::StatusOr<uint64_t> MoveBase(OverlayTree& tree, const BaseMove& move) {
  const auto listed = tree.ListForMove(move.next_ino, move.message);
  if (!listed.ok()) return absl::ErrnoToStatus(listed.error, "cannot list the base's files");
  OriginFinder finder(move.base);
  uint64_t count = 0;
  for (const OverlayTree::NamedFile& named : listed.value) {
    const Answer<uint64_t> dropped = MoveFile(named, move, finder);
    if (!dropped.ok()) {
      return absl::ErrnoToStatus(dropped.error, "cannot move " + named.path + " to the new base");
    }
    count += dropped.value;
  }
  return count;
}

absl::StatusOr<ControlFile> ReadControlFile(Base& base, const std::string& data_directory) {
  const std::string path = data_directory + "/global/pg_control";
  const Answer<Attributes> file = base.FindPath(path);
  Answer<std::string> bytes{file.error};
  if (file.ok()) {
    bytes = base.Read(file.value.ino, 0, std::min<uint64_t>(file.value.size, kControlFileBytes));
  }
  if (!bytes.ok())
    return absl::ErrnoToStatus(bytes.error, "cannot read " + path + " in the volume");
  return ParseControlFile(bytes.value);
}

}  // namespace hexad::compute::overlay
