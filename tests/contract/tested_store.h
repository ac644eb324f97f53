// A RocksDbSegmentStore in a temporary directory, for the tests of this folder.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>

#include "storage-node/store/rocksdb_segment_store.h"
#include "storage-node/values/value_store.h"

namespace hexad::storage_node {

// A directory of its own, deleted with everything in it at the end.
class TemporaryDirectory {
 public:
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Small memtables, so that a test of some MiB reaches tables, compactions and files that go with
// dropped log, and no reserve of space.
// Some tests run on both kinds of log: see CMakeLists.txt.
inline bool HasDirectLog() { return std::getenv("HEXAD_ORDINARY_LOG") == nullptr; }

inline StoreOptions SmallStore() {
  return StoreOptions{.memory_bytes = 2 << 20,
                      .reserve_bytes = 0,
                      .reclaim_bytes = 16 << 10,
                      .direct_log = HasDirectLog()};
}

// Values of a few KB go to files, and a few of them fill one.
inline ValueOptions SmallValueFiles() { return {.bulk_bytes = 2000, .file_bytes = 256 << 10}; }

// As it is now; RocksDB's threads may rename files meanwhile.
void CopyStore(const std::filesystem::path& from, const std::filesystem::path& to);

// Flips one bit of the file at `offset`; negative offsets count from its end.
void FlipBit(const std::filesystem::path& file, int64_t offset);

// Where the records of a log (WAL) end: zeros follow while it is open.
uint64_t LogEnd(const std::filesystem::path& log);

// The files of a directory whose names end in `suffix`, by name.
std::vector<std::filesystem::path> FilesEnding(const std::string& directory,
                                               const std::string& suffix);

}  // namespace hexad::storage_node
