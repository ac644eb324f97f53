#include "storage-node/store/rocksdb_verification.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <functional>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"
#include "storage-node/store/rocksdb_database.h"
#include "storage-node/store/rocksdb_iterator.h"
#include "storage-node/store/store_directory.h"
#include "storage-node/store/store_errors.h"
#include "storage-node/store/store_format.h"
#include "storage-node/store/store_witness.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;

// Writes what waits, and forgets what is known of the file. After a failed fsync the kernel may know
// bytes that the disk does not have.
absl::Status ForgetCached(const fs::path& file) {
  const int fd = open(file.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return FileError(errno, absl::StrCat("cannot open ", file.string()));
  const int synced = fdatasync(fd);
  const int error = errno;
  posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  close(fd);
  return synced == 0
             ? absl::OkStatus()
             : FileError(error, absl::StrCat("the disk still fails to store ", file.string()));
}

absl::Status ForgetAllCached(const std::string& directory) {
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    if (it->path().filename() == kValueDirectory) {
      if (auto status = ForgetAllCached(it->path()); !status.ok()) return status;
    }
    if (!it->is_regular_file()) continue;
    if (auto status = ForgetCached(it->path()); !status.ok()) return status;
  }
  return error ? FileError(error.value(), absl::StrCat("cannot list ", directory, "/"))
               : absl::OkStatus();
}

using IsWhole = std::function<absl::StatusOr<bool>(std::string_view key, std::string_view value)>;

// How many entries the family has.
absl::StatusOr<uint64_t> ReadFamily(const RocksDbDatabase& database, ColumnFamily family,
                                    const char* what, const IsWhole& is_whole) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.total_order_seek = true;
  const KeyRange all;
  WholeIterator it(database, family, options, {all});
  uint64_t entries = 0;
  for (it.Seek(all); it.Valid(); it.Next()) {
    const auto whole = is_whole(it.key(), it.value());
    if (!whole.ok()) return whole.status();
    if (!*whole) {
      return absl::DataLossError(absl::StrCat("a ", what, " fails its checksum"));
    }
    ++entries;
  }
  if (!it.status().ok()) return it.Error(absl::StrCat("a ", what));
  return entries;
}

absl::StatusOr<bool> IsWholeBoxcar(const PointerReader& read, std::string_view key,
                                   std::string_view value) {
  if (key.size() != kLogKeyBytes) return false;
  const auto pointer = OpenLogPointer(key, value);
  const absl::StatusOr<BytesRef> bytes =
      pointer ? read(key, *pointer) : BytesRef::Own(std::string(value));
  if (!bytes.ok()) return bytes.status();
  return quorum::DecodeBoxcar(*bytes).ok();
}
absl::StatusOr<bool> IsWholeVersion(const PointerReader& read, std::string_view key,
                                    std::string_view value) {
  const auto version = OpenVersion(key, value);
  if (key.size() != kVersionKeyBytes || !version) return false;
  if (!IsPointer(version->kind)) return true;
  if (const auto bytes = read(key, version->bytes); !bytes.ok()) return bytes.status();
  return true;
}
bool IsWholeMeta(std::string_view key, std::string_view value) {
  return OpenMeta(key, value).has_value();
}

absl::StatusOr<StoreContents> ReadAll(const StoreDirectory& directory, StoreWitness& witness,
                                      const PointerReader& read) {
  auto database = RocksDbDatabase::OpenToRead(directory, StoreOptions(), witness);
  if (!database.ok()) return database.status();
  const rocksdb::Status tables = (*database)->db().VerifyChecksum();
  if (!tables.ok()) return directory.Named(ReadError(tables, "a table"));
  StoreContents contents;
  contents.bytes = DirectoryBytes(directory.path()) +
                   DirectoryBytes(absl::StrCat(directory.path(), "/", kValueDirectory));
  const auto boxcars =
      ReadFamily(**database, kLogFamily, "boxcar", std::bind_front(IsWholeBoxcar, read));
  if (!boxcars.ok()) return boxcars.status();
  const auto versions =
      ReadFamily(**database, kPagesFamily, "page version", std::bind_front(IsWholeVersion, read));
  if (!versions.ok()) return versions.status();
  const auto meta = ReadFamily(**database, kMetaFamily, "meta entry", IsWholeMeta);
  if (!meta.ok()) return meta.status();
  contents.boxcars = *boxcars;
  contents.versions = *versions;
  contents.meta_entries = *meta;
  return contents;
}

// Opens the witness of a store that is there, and takes its lock.
absl::StatusOr<std::unique_ptr<StoreWitness>> TakeWitness(const std::string& path) {
  const auto state = InspectDirectory(path);
  if (!state.ok()) return state.status();
  if (*state == DirectoryState::kFresh) {
    return absl::FailedPreconditionError(absl::StrCat(path, "/ holds no store"));
  }
  return StoreWitness::OpenToVerify(path);
}

// Opening a directory makes it, and here there must be one.
absl::StatusOr<std::unique_ptr<StoreDirectory>> OpenExisting(const std::string& name) {
  std::error_code error;
  if (!fs::is_directory(name, error)) {
    return absl::FailedPreconditionError(absl::StrCat(name, " is no directory"));
  }
  return StoreDirectory::Open(name);
}

}  // namespace

absl::StatusOr<StoreContents> VerifyStore(const std::string& name, IfWhole then,
                                          const PointerReader& read_pointer) {
  const auto directory = OpenExisting(name);
  if (!directory.ok()) return directory.status();
  const std::string& path = (*directory)->path();
  auto witness = TakeWitness(path);
  if (!witness.ok()) return (*directory)->Named(witness.status());
  if (auto status = ForgetAllCached(path); !status.ok()) return (*directory)->Named(status);
  auto contents = ReadAll(**directory, **witness, read_pointer);
  if (!contents.ok()) return contents;
  contents->stopped_because = (*witness)->stop_reason();
  if (then == IfWhole::kLeave) return contents;
  if (auto status = (*witness)->GiveBack(); !status.ok()) return (*directory)->Named(status);
  return contents;
}

absl::StatusOr<std::string> ListStoredRegisters(const std::string& name) {
  std::string lines;
  std::error_code error;
  if (!fs::is_directory(name, error)) return lines;
  const auto directory = OpenExisting(name);
  if (!directory.ok()) return directory.status();
  const auto state = InspectDirectory((*directory)->path());
  if (state.ok() && *state == DirectoryState::kFresh) return lines;
  auto witness = TakeWitness((*directory)->path());
  if (!witness.ok()) return (*directory)->Named(witness.status());
  const auto database = RocksDbDatabase::OpenToRead(**directory, StoreOptions(), **witness);
  if (!database.ok()) return database.status();
  const auto add = [&lines](std::string_view key, std::string_view sealed) -> absl::StatusOr<bool> {
    const auto meta = ParseMetaKey(key);
    if (!meta.ok() || (meta->kind != MetaKind::kRegister && key != kIdentityKey)) return true;
    const auto value = OpenMeta(key, sealed);
    if (!value.has_value()) return false;
    if (key == kIdentityKey) {
      const auto identity = DecodeIdentity(*value);
      if (!identity.ok()) return identity.status();
      if (identity->forgotten != 0)
        absl::StrAppend(&lines, ",", quorum::BallotFloor(identity->forgotten).number, ",0,\n");
      return true;
    }
    const auto stored = DecodeRegister(*value);
    if (!stored.ok()) return stored.status();
    absl::StrAppend(&lines, absl::Base64Escape(meta->register_key), ",", stored->accepted.number,
                    ",", stored->accepted.claimant, ",", absl::Base64Escape(stored->value), "\n");
    return true;
  };
  const auto read = ReadFamily(**database, kMetaFamily, "meta entry", add);
  if (!read.ok()) return read.status();
  return lines;
}

absl::StatusOr<std::string> WhyStopped(const std::string& name) {
  std::error_code error;
  if (!fs::exists(fs::path(name) / StoreWitness::kFileName, error)) return std::string();
  const auto witness = StoreWitness::OpenToVerify(name);
  if (!witness.ok()) return witness.status();
  return (*witness)->stop_reason();
}

}  // namespace hexad::storage_node
