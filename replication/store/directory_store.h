// Objects as files below a root directory. Several processes may share it.
//
// Put writes a temporary file in the root, fsyncs and renames it, and fsyncs the directories up to
// the root. No call creates the root: a missing one may be a disk that is not mounted. A file system
// that hangs blocks the call; a stop request takes effect between files.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "replication/store/backend.h"

namespace hexad::backup {

class DirectoryStore : public Backend {
 public:
  // Calls fail unless the name of a file in the root contains `marker`, if that is not empty. This
  // detects a mount point that has lost its disk. The marker may be lost alone: calls also work while
  // the root is the same directory as now, and has subdirectories.
  explicit DirectoryStore(std::string root, std::string marker = "", std::stop_token stop = {});

  // Durably creates an absolute path and its parents.
  static absl::Status CreateRoot(const std::string& root);

  absl::Status Put(std::vector<Object> objects) override;
  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override;
  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::StatusOr<std::vector<std::string>> ListDirectories(const std::string& directory) override;
  absl::StatusOr<std::vector<std::string>> ListRoot() override;
  absl::Status Delete(std::span<const std::string> names) override;

 private:
  enum class Entry { kFile, kDirectory };
  using EntryVisitor = absl::FunctionRef<void(const std::string& name, Entry kind)>;

  std::string PathOf(const std::string& name) const { return root_ + "/" + name; }
  absl::Status CheckRoot() const;
  absl::Status CheckStop() const;
  // Visits all entries, whatever their names. A missing subdirectory has none.
  absl::Status Scan(const std::string& directory, EntryVisitor visit) const;
  absl::StatusOr<std::vector<std::string>> Entries(const std::string& directory, Entry kind) const;
  absl::Status RemoveStaleFiles() const;
  absl::Status PutOne(const Object& object) const;
  absl::StatusOr<std::string> GetOne(const std::string& name) const;

  std::string root_;
  std::string marker_;
  std::stop_token stop_;
  std::string identity_;  // of the root, at first
};

}  // namespace hexad::backup
