#include "storage-node/values/value_files.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

using FileSizes = std::map<ValueFileId, uint64_t>;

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
    if (error) return FileError(error.value(), "cannot read " + it->path().string());
    sizes[*id] = bytes;
  }
  if (error && error.value() != ENOENT) return FileError(error.value(), "cannot list " + directory);
  return sizes;
}

}  // namespace

ValueFiles::Pin::Pin(ValueFiles& files) : files_(files) {
  const absl::MutexLock lock(&files_.mutex_);
  entry_ = files_.pins_.insert(files_.generation_);
}

ValueFiles::Pin::~Pin() {
  {
    const absl::MutexLock lock(&files_.mutex_);
    files_.pins_.erase(entry_);
    if (files_.retired_.empty()) return;
  }
  files_.UnlinkUnpinned();
}

ValueFiles::ValueFiles(const std::shared_ptr<rocksdb::FileSystem>& machine,
                       const std::string& store, ValueOptions options)
    : file_system_(machine), reader_(file_system_, store), options_(std::move(options)) {}

absl::Status ValueFiles::Load(const SegmentStore& index) {
  const auto synced = SyncedSizes(index);
  if (!synced.ok()) return synced.status();
  auto found = SizesOnDisk(reader_.directory());
  if (!found.ok()) return found.status();
  for (const auto& [id, bytes] : *synced) found->try_emplace(id, 0);
  std::vector<ValueFileId> orphans;
  for (const auto& [id, bytes] : *found) {
    {
      const absl::MutexLock lock(&mutex_);
      states_[id].bytes = bytes;
      total_bytes_ += bytes;
      last_number_ = std::max(last_number_, id.number);
    }
    if (!synced->contains(id)) {
      orphans.push_back(id);
    } else if (bytes < synced->at(id)) {
      MarkDamaged(id);
    }
  }
  Retire(orphans);
  return absl::OkStatus();
}

ValueFileId ValueFiles::Add(const ValueOwner& owner) {
  const absl::MutexLock lock(&mutex_);
  return states_.try_emplace({owner, ++last_number_}).first->first;
}

void ValueFiles::SetSize(const ValueFileId& id, uint64_t bytes) {
  const absl::MutexLock lock(&mutex_);
  const auto file = states_.find(id);
  INVARIANT(file != states_.end() && bytes >= file->second.bytes);
  total_bytes_ += bytes - std::exchange(file->second.bytes, bytes);
}

void ValueFiles::Retire(const std::vector<ValueFileId>& ids) {
  {
    const absl::MutexLock lock(&mutex_);
    for (const ValueFileId& id : ids) {
      const auto file = states_.extract(id);
      if (file.empty()) continue;  // one write dropped both its timeline and its segment
      total_bytes_ -= file.mapped().bytes;
      retired_.emplace(generation_, id);
    }
    ++generation_;
  }
  UnlinkUnpinned();
}

void ValueFiles::UnlinkUnpinned() {
  std::vector<ValueFileId> unpinned;
  {
    const absl::MutexLock lock(&mutex_);
    const auto end = pins_.empty() ? retired_.end() : retired_.lower_bound(*pins_.begin());
    for (auto it = retired_.begin(); it != end; it = retired_.erase(it))
      unpinned.push_back(it->second);
  }
  for (const ValueFileId& id : unpinned) {
    reader_.Close(id);
    const rocksdb::IOStatus status =
        file_system_.DeleteFile(reader_.PathOf(id), rocksdb::IOOptions(), nullptr);
    if (status.ok() || status.IsPathNotFound()) continue;
    options_.warn(absl::StrCat("the unused value file ", ValueFileName(id),
                               " stays until this node restarts: ", status.ToString()));
  }
}

ValueFiles::States ValueFiles::List(const ValueOwner& first, const ValueOwner& last) const {
  const absl::MutexLock lock(&mutex_);
  return {states_.lower_bound({first, 0}), states_.upper_bound({last, UINT64_MAX})};
}

uint64_t ValueFiles::Bytes(const ValueOwner& owner) const {
  uint64_t bytes = 0;
  for (const auto& [id, state] : List(owner, owner)) bytes += state.bytes;
  return bytes;
}

uint64_t ValueFiles::Bytes() const {
  const absl::MutexLock lock(&mutex_);
  return total_bytes_;
}

bool ValueFiles::IsUsable(const ValueFileId& id) const {
  const absl::MutexLock lock(&mutex_);
  const auto file = states_.find(id);
  return file != states_.end() && !file->second.damaged;
}

void ValueFiles::MarkDamaged(const ValueFileId& id) {
  reader_.Close(id);
  {
    const absl::MutexLock lock(&mutex_);
    const auto file = states_.find(id);
    if (file == states_.end()) return;
    newly_damaged_.insert(id);
    if (std::exchange(file->second.damaged, true)) return;
  }
  options_.warn(absl::StrCat("the value file ", ValueFileName(id),
                             " is damaged, short or missing. Its data is repaired from peers; "
                             "hexad status shows the progress"));
}

void ValueFiles::CheckSize(const ValueFileId& id) {
  uint64_t expected = 0;
  {
    const absl::MutexLock lock(&mutex_);
    const auto file = states_.find(id);
    if (file == states_.end() || file->second.damaged) return;
    expected = file->second.bytes;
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
    while (due.size() < std::min(kChecksPerCall, states_.size())) {
      const auto next = states_.upper_bound(last_checked_);
      last_checked_ = (next == states_.end() ? states_.begin() : next)->first;
      due.push_back(last_checked_);
    }
  }
  for (const ValueFileId& id : due) CheckSize(id);
  const absl::MutexLock lock(&mutex_);
  return std::exchange(newly_damaged_, {});
}

}  // namespace hexad::storage_node
