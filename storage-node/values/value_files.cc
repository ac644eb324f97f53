#include "storage-node/values/value_files.h"

#include <pthread.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage-node/store/rocksdb_errors.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

using FileSizes = ValueCatalog::Sizes;

absl::StatusOr<FileSizes> SyncedSizes(const SegmentStore& index) {
  FileSizes sizes;
  absl::Status status = index.ScanMeta("pg/", [&](std::string_view key, std::string_view value) {
    if (const auto id = ParseValueFileKey(key)) sizes[*id] = ByteReader(value).Int<uint64_t>();
  });
  if (!status.ok()) return status;
  return sizes;
}

absl::StatusOr<FileSizes> SizesOnDisk(const std::string& directory) {
  FileSizes sizes;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    const auto id = ParseValueFileName(it->path().filename().string());
    if (!id) continue;
    const uint64_t bytes = it->file_size(error);
    if (error && !MeansLostData(error.value()))
      return FileError(error.value(), "cannot read " + it->path().string());
    sizes[*id] = std::exchange(error, {}) ? 0 : bytes;
  }
  if (error && error.value() != ENOENT) return FileError(error.value(), "cannot list " + directory);
  return sizes;
}

}  // namespace

ValueFiles::Pin::Pin(ValueFiles& files) : files_(files) {
  const absl::MutexLock lock(&files_.mutex_);
  pin_ = files_.catalog_.Pin();
}

ValueFiles::Pin::~Pin() {
  const absl::MutexLock lock(&files_.mutex_);
  if (files_.catalog_.Unpin(pin_)) files_.wake_unlinker_.Signal();
}

ValueFiles::ValueFiles(const std::shared_ptr<rocksdb::FileSystem>& machine,
                       const std::string& store, ValueOptions options)
    : file_system_(machine), reader_(file_system_, store), options_(std::move(options)) {
  unlinker_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "hexad-unlink");
    while (AwaitUnpinned()) UnlinkNow(std::nullopt);
  });
}

ValueFiles::~ValueFiles() {
  {
    const absl::MutexLock lock(&mutex_);
    closing_ = true;
    wake_unlinker_.Signal();
  }
  unlinker_.join();
}

absl::Status ValueFiles::Load(const SegmentStore& index) {
  const auto synced = SyncedSizes(index);
  if (!synced.ok()) return synced.status();
  auto found = SizesOnDisk(reader_.directory());
  if (!found.ok()) return found.status();
  std::vector<ValueFileId> incomplete;
  {
    const absl::MutexLock lock(&mutex_);
    incomplete = catalog_.Load(*synced, *std::move(found));
  }
  for (const ValueFileId& id : incomplete) MarkDamaged(id);
  UnlinkNow(std::nullopt);
  return absl::OkStatus();
}

ValueFileId ValueFiles::Add(const ValueOwner& owner) {
  const absl::MutexLock lock(&mutex_);
  return catalog_.Add(owner);
}

void ValueFiles::SetSize(const ValueFileId& id, uint64_t bytes) {
  const absl::MutexLock lock(&mutex_);
  catalog_.SetSize(id, bytes);
}

ValueFiles::States ValueFiles::BeginCleaning(const ValueOwner& owner) {
  const absl::MutexLock lock(&mutex_);
  return catalog_.BeginCleaning(owner);
}

void ValueFiles::NoteVersionWrite(const ValueOwner& first, const ValueOwner& last) {
  const absl::MutexLock lock(&mutex_);
  catalog_.NoteVersionWrite(first, last);
}

std::optional<ValueOwner> ValueFiles::cleaning() const {
  const absl::MutexLock lock(&mutex_);
  return catalog_.cleaning();
}

bool ValueFiles::Seal(const ValueFileId& id, uint64_t counted_bytes) {
  const absl::MutexLock lock(&mutex_);
  return catalog_.Seal(id, counted_bytes);
}

void ValueFiles::Retire(const std::vector<ValueFileId>& ids) {
  const absl::MutexLock lock(&mutex_);
  catalog_.Retire(ids);
  wake_unlinker_.Signal();
}

bool ValueFiles::AwaitUnpinned() {
  const absl::MutexLock lock(&mutex_);
  while (catalog_.Unpinned().empty()) {
    if (closing_) return false;
    wake_unlinker_.Wait(&mutex_);
  }
  return true;
}

// Two threads may unlink the same file. That is harmless, since a running store reuses no name.
void ValueFiles::UnlinkNow(const std::optional<ValueOwner>& owner) {
  std::vector<ValueFileId> unpinned;
  {
    const absl::MutexLock lock(&mutex_);
    unpinned = catalog_.Unpinned();
  }
  for (const ValueFileId& id : unpinned) {
    if (owner && id.owner != *owner) continue;
    reader_.Close(id);
    const rocksdb::IOStatus status =
        file_system_.DeleteFile(reader_.PathOf(id), rocksdb::IOOptions(), nullptr);
    if (!status.ok() && !status.IsPathNotFound()) {
      options_.warn(absl::StrCat("the unused value file ", ValueFileName(id),
                                 " stays until this node restarts: ", status.ToString()));
    }
    const absl::MutexLock lock(&mutex_);
    catalog_.Forget(id);
  }
}

ValueFiles::States ValueFiles::List(const ValueOwner& first, const ValueOwner& last) const {
  const absl::MutexLock lock(&mutex_);
  return catalog_.List(first, last);
}

uint64_t ValueFiles::Bytes(const ValueOwner& first, const ValueOwner& last) const {
  uint64_t bytes = 0;
  for (const auto& [id, state] : List(first, last)) bytes += state.bytes;
  return bytes;
}

uint64_t ValueFiles::Bytes() const {
  const absl::MutexLock lock(&mutex_);
  return catalog_.bytes();
}

bool ValueFiles::IsUsable(const ValueFileId& id) const {
  const absl::MutexLock lock(&mutex_);
  return catalog_.IsUsable(id);
}

void ValueFiles::MarkDamaged(const ValueFileId& id) {
  reader_.Close(id);
  {
    const absl::MutexLock lock(&mutex_);
    if (!catalog_.IsUsable(id)) return;
    newly_damaged_.insert(id);
    catalog_.MarkDamaged(id);
  }
  options_.warn(
      absl::StrCat("the value file ", ValueFileName(id),
                   " is damaged, short or missing. The node will fetch its data from peers; "
                   "hexad status shows the progress"));
}

void ValueFiles::ReturnDamaged(const ValueFileId& id) {
  const absl::MutexLock lock(&mutex_);
  newly_damaged_.insert(id);
}

void ValueFiles::CheckSize(const ValueFileId& id) {
  uint64_t expected = 0;
  {
    const absl::MutexLock lock(&mutex_);
    if (!catalog_.IsUsable(id)) return;
    expected = catalog_.states().at(id).bytes;
  }
  uint64_t bytes = 0;
  const rocksdb::IOStatus status =
      file_system_.GetFileSize(reader_.PathOf(id), rocksdb::IOOptions(), &bytes, nullptr);
  // Other errors say nothing about the data; reads report them.
  if ((status.ok() || status.IsPathNotFound()) && bytes < expected) MarkDamaged(id);
}

std::set<ValueFileId> ValueFiles::TakeDamaged() {
  constexpr size_t kChecksPerCall = 16;
  std::vector<ValueFileId> due;
  {
    const absl::MutexLock lock(&mutex_);
    const States& states = catalog_.states();
    while (due.size() < std::min(kChecksPerCall, states.size())) {
      const auto next = states.upper_bound(last_checked_);
      last_checked_ = (next == states.end() ? states.begin() : next)->first;
      due.push_back(last_checked_);
    }
  }
  for (const ValueFileId& id : due) CheckSize(id);
  const absl::MutexLock lock(&mutex_);
  return std::exchange(newly_damaged_, {});
}

}  // namespace hexad::storage_node
