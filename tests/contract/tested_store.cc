#include "tests/contract/tested_store.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <system_error>

#include "quorum/base/check.h"

namespace hexad::storage_node {

namespace fs = std::filesystem;

TemporaryDirectory::TemporaryDirectory() {
  // Memory where there is some: nothing here cuts the power, and each opening costs dozens of
  // fsyncs.
  const fs::path base = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : fs::temp_directory_path();
  // RocksDB's errors name paths: the word "sync" in one must not be taken for a failed fsync.
  path_ = (base / "hexad-store-fsync-XXXXXX").string();
  INVARIANT(mkdtemp(path_.data()) != nullptr);
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

void CopyStore(const fs::path& from, const fs::path& to) {
  std::error_code error;
  do {  // all of it again if a file went away
    fs::remove_all(to);
    fs::copy(from, to, fs::copy_options::recursive, error);
  } while (error == std::errc::no_such_file_or_directory);
  INVARIANT(!error);
}

void FlipBit(const fs::path& file, int64_t offset) {
  std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
  INVARIANT(stream.good());
  const int64_t at = offset >= 0 ? offset : static_cast<int64_t>(fs::file_size(file)) + offset;
  stream.seekg(at);
  const char byte = static_cast<char>(stream.get() ^ 0x20);
  stream.seekp(at);
  stream.put(byte);
  INVARIANT(stream.good());
}

uint64_t LogEnd(const fs::path& log) {
  std::ifstream stream(log, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(stream), {}};
  return bytes.find_last_not_of('\0') + 1;
}

std::vector<fs::path> FilesEnding(const std::string& directory, const std::string& suffix) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(directory)) {
    if (entry.path().filename().string().ends_with(suffix)) files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

}  // namespace hexad::storage_node
