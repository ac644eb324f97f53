// What a store's directory holds, before anything in it is opened or changed.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::storage_node {

// The subdirectory that holds value files.
inline constexpr char kValueDirectory[] = "values";

// An open directory. Its files are reached through the descriptor, so that nothing changes for them
// when a folder above it gets another name.
class StoreDirectory {
 public:
  // Makes the directory, and its parents, if it does not exist. FAILED_PRECONDITION: it is
  // something else, or must not be used.
  static absl::StatusOr<std::unique_ptr<StoreDirectory>> Open(const std::string& name);
  ~StoreDirectory();
  StoreDirectory(const StoreDirectory&) = delete;
  StoreDirectory& operator=(const StoreDirectory&) = delete;

  // Where the system finds it while this lives; and what people call it.
  const std::string& path() const { return path_; }
  const std::string& name() const { return name_; }
  // A message for people: with name() where it said path().
  std::string Named(const std::string& message) const;
  absl::Status Named(const absl::Status& status) const;

 private:
  StoreDirectory(int fd, std::string name);
  const int fd_;
  const std::string name_;
  const std::string path_;
};

enum class DirectoryState {
  kFresh,  // empty, or left by a first opening that did not get far
  kStore,  // a store
};

// FAILED_PRECONDITION: it holds something else, or cannot be used, and is left as it is.
// DATA_LOSS: a store that lost its CURRENT file. Others: see FileError.
absl::StatusOr<DirectoryState> InspectDirectory(const std::string& directory);

// The logs (WAL) of RocksDB in it. A store that was opened once always has one.
struct LogFiles {
  int files = 0;
  uint64_t bytes = 0;
};
absl::StatusOr<LogFiles> LogBytes(const std::string& directory);

// Bytes of the files in it; 0 if it cannot be read.
uint64_t DirectoryBytes(const std::string& directory);

}  // namespace hexad::storage_node
