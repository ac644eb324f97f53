#include "storage-node/store/rocksdb_manifest.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/log_codes.h"
#include "storage-node/store/rocksdb_records.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;

constexpr char kPrefix[] = "MANIFEST-";

// Empty if the file is no MANIFEST.
std::optional<uint64_t> NumberOf(const fs::path& file) {
  const std::string name = file.filename().string();
  uint64_t number = 0;
  if (name.starts_with(kPrefix) && absl::SimpleAtoi(name.substr(sizeof kPrefix - 1), &number))
    return number;
  return std::nullopt;
}

// NOT_FOUND if there is no such MANIFEST; others: see FileError.
absl::StatusOr<ManifestSize> SizeOf(const fs::path& file) {
  const std::string name = file.filename().string();
  const std::optional<uint64_t> number = NumberOf(file);
  if (!number.has_value()) return absl::NotFoundError(absl::StrCat("'", name, "' is no MANIFEST"));
  ManifestSize size{.number = *number};
  std::error_code error;
  size.bytes = fs::file_size(file, error);
  if (error == std::errc::no_such_file_or_directory) {
    return absl::NotFoundError(absl::StrCat(name, " is missing"));
  }
  if (error) return FileError(error.value(), absl::StrCat("cannot look at ", file.string()));
  return size;
}

// The first line of a small file. Empty if there is no such file.
absl::StatusOr<std::string> FirstLineOf(const std::string& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0 && errno == ENOENT) return std::string();
  if (fd < 0) return FileError(errno, absl::StrCat("cannot open ", path));
  std::array<char, 256> bytes{};
  const ssize_t size = read(fd, bytes.data(), bytes.size());
  const int error = errno;
  close(fd);
  if (size < 0) return FileError(error, absl::StrCat("cannot read ", path));
  const std::string text(bytes.data(), static_cast<size_t>(size));
  return text.substr(0, text.find('\n'));
}

// RocksDB reads a MANIFEST block by block, and stops after a short one.
class ManifestReader : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  ManifestReader(std::unique_ptr<rocksdb::FSSequentialFile> file, uint64_t synced_bytes)
      : FSSequentialFileOwnerWrapper(std::move(file)), synced_bytes_(synced_bytes) {}

  rocksdb::IOStatus Read(size_t size, const rocksdb::IOOptions& options, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext* debug) override {
    INVARIANT(size == kRecordBlockBytes);
    rocksdb::IOStatus status =
        FSSequentialFileOwnerWrapper::Read(size, options, result, scratch, debug);
    if (!status.ok()) return status;
    const std::string_view block = result->ToStringView();
    const size_t damage = FirstDamagedRecord(block);
    const uint64_t damage_in_file = read_bytes_ + damage;
    read_bytes_ += block.size();
    if (damage == block.size()) return status;
    if (damage_in_file < synced_bytes_) {
      return rocksdb::IOStatus::Corruption(absl::StrCat(
          "the MANIFEST has a bad record at byte ", damage_in_file, " ", kLostSyncedWritesCode));
    }
    if (HasUnwrittenSector(block, damage)) *result = rocksdb::Slice(block.data(), damage);
    return status;
  }

 private:
  const uint64_t synced_bytes_;
  uint64_t read_bytes_ = 0;
};

class ManifestFileSystem : public rocksdb::FileSystemWrapper {
 public:
  ManifestFileSystem(const std::shared_ptr<rocksdb::FileSystem>& files, ManifestSize synced)
      : FileSystemWrapper(files), synced_(synced) {}

  rocksdb::IOStatus NewSequentialFile(const std::string& file, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = FileSystemWrapper::NewSequentialFile(file, options, result, debug);
    if (const auto number = NumberOf(file); status.ok() && number.has_value()) {
      *result = std::make_unique<ManifestReader>(std::move(*result),
                                                 number == synced_.number ? synced_.bytes : 0);
    }
    return status;
  }
  const char* Name() const override { return "hexad.ManifestFileSystem"; }

 private:
  const ManifestSize synced_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> WithCheckedManifest(
    const std::shared_ptr<rocksdb::FileSystem>& files, ManifestSize synced) {
  return std::make_shared<ManifestFileSystem>(files, synced);
}

absl::StatusOr<ManifestSize> CurrentManifest(const std::string& directory) {
  const std::string path = directory + "/CURRENT";
  const auto name = FirstLineOf(path);
  if (!name.ok()) return name.status();
  auto size = SizeOf(fs::path(directory) / *name);
  if (!absl::IsNotFound(size.status())) return size;
  return absl::DataLossError(absl::StrCat(
      path, " names no MANIFEST that is there: ", std::string(size.status().message())));
}

void ManifestListener::OnFileSyncFinish(const rocksdb::FileOperationInfo& info) {
  // Every sync of the log comes here as well, and shall not pay for parsing a path.
  if (!info.status.ok() || info.path.ends_with(".log")) return;
  if (const auto size = SizeOf(info.path); size.ok()) on_synced_(*size);
}

}  // namespace hexad::storage_node
