#include "storage-node/values/value_appender.h"

#include <algorithm>
#include <string>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "storage-node/store/rocksdb_errors.h"

namespace hexad::storage_node {
namespace {

rocksdb::IOStatus SyncDirectory(StoreFiles& files, const std::string& path) {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  rocksdb::IOStatus status = files.NewDirectory(path, rocksdb::IOOptions(), &directory, nullptr);
  return status.ok() ? directory->Fsync(rocksdb::IOOptions(), nullptr) : status;
}

}  // namespace

absl::StatusOr<std::vector<ValueExtent>> ValueAppender::Append(
    const ValueOwner& owner, std::span<const std::string_view> values, StoreBatch& batch) {
  INVARIANT(!values.empty());
  OpenFile open = TakeFile(owner);
  INVARIANT(open.bytes % kValueBlockBytes == 0);
  std::vector<ValueExtent> extents;
  extents.reserve(values.size());
  uint64_t end = open.bytes;
  for (const std::string_view value : values) {
    extents.push_back({open.id.number, end, value.size(), Checksum(value)});
    end += value.size();
  }
  rocksdb::IOStatus status = WriteAndSync(open, values);
  if (!status.ok() && open.bytes == 0 && is_direct_ &&
      RefusesDirectWrites(files_.file_system().last_error())) {
    StopDirectWrites();
    open.file.reset();
    status = WriteAndSync(open, values);
  }
  if (!status.ok()) {
    Abandon(std::move(open));
    return WriteError(status, files_.file_system(), "append to a value file");
  }
  open.bytes = BlockEnd(end);
  files_.SetSize(open.id, open.bytes);
  PutMeta length{ValueFileKey(open.id), {}};
  AppendLe(length.value, open.bytes);
  batch.ops.emplace_back(std::move(length));
  if (open.bytes < open.limit) KeepOpen(std::move(open));
  return extents;
}

void ValueAppender::Close(const ValueFileId& id) {
  const auto open = open_.find(id.owner);
  if (open != open_.end() && open->second.id == id) open_.erase(open);
}

ValueAppender::OpenFile ValueAppender::TakeFile(const ValueOwner& owner) {
  if (auto open = open_.extract(owner); !open.empty()) {
    files_.CheckSize(open.mapped().id);
    if (files_.IsUsable(open.mapped().id)) return std::move(open.mapped());
  }
  // Space is freed by the file, so one file must be a small part of its timeline.
  const uint64_t most = files_.options().file_bytes;
  return {files_.Add(owner), nullptr, 0,
          std::clamp(files_.Bytes(owner, owner) / 8, most / 8, most)};
}

rocksdb::IOStatus ValueAppender::Create(OpenFile& open) {
  StoreFiles& system = files_.file_system();
  const std::string& directory = files_.reader().directory();
  rocksdb::IOStatus status = system.CreateDirIfMissing(directory, rocksdb::IOOptions(), nullptr);
  rocksdb::FileOptions options;
  options.use_direct_writes = is_direct_;
  if (status.ok())
    status = system.NewWritableFile(files_.reader().PathOf(open.id), options, &open.file, nullptr);
  if (status.ok() && is_direct_ && open.file->GetRequiredBufferAlignment() > kBlockBytes) {
    StopDirectWrites();
    return Create(open);
  }
  if (status.ok()) status = SyncDirectory(system, directory);
  return status.ok() ? SyncDirectory(system, directory + "/..") : status;
}

rocksdb::IOStatus ValueAppender::WriteAndSync(OpenFile& open,
                                              std::span<const std::string_view> values) {
  static_assert(kValueBlockBytes == kBlockBytes);
  constexpr size_t kBufferBytes = size_t{1} << 20;
  rocksdb::IOStatus status = open.file == nullptr ? Create(open) : rocksdb::IOStatus::OK();
  buffer_.Reserve(kBufferBytes, 0);
  size_t used = 0;
  const auto write = [&] {
    const size_t bytes = BlockEnd(used);
    std::fill(buffer_.data() + std::exchange(used, 0), buffer_.data() + bytes, '\0');
    if (!status.ok() || bytes == 0) return;
    status = open.file->Append({buffer_.data(), bytes}, rocksdb::IOOptions(), nullptr);
  };
  for (std::string_view value : values) {
    while (!value.empty()) {
      const size_t copied = value.copy(buffer_.data() + used, kBufferBytes - used);
      value.remove_prefix(copied);
      used += copied;
      if (used == kBufferBytes) write();
    }
  }
  write();
  return status.ok() ? open.file->Sync(rocksdb::IOOptions(), nullptr) : status;
}

void ValueAppender::StopDirectWrites() {
  is_direct_ = false;
  files_.options().warn(
      "the file system refuses direct writes; value files use the kernel's cache");
}

void ValueAppender::KeepOpen(OpenFile open) {
  constexpr size_t kMaxOpenFiles = 256;
  if (open_.size() >= kMaxOpenFiles) {
    open_.erase(std::ranges::min_element(open_, {},
                                         [](const auto& entry) { return entry.second.id.number; }));
  }
  const ValueOwner owner = open.id.owner;
  open_.emplace(owner, std::move(open));
}

// A tail that cannot be cut off only wastes space: nothing points to it.
void ValueAppender::Abandon(OpenFile open) {
  if (open.bytes == 0) return files_.Retire({open.id});
  open.file->Truncate(open.bytes, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
  open.file.reset();
}

}  // namespace hexad::storage_node
