#include "storage-node/values/value_reader.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/checksum.h"
#include "storage-node/store/rocksdb_errors.h"
#include "storage-node/store/store_directory.h"

namespace hexad::storage_node {
namespace {

// Clears the thread's note of the failure, which a later error would take for its cause.
absl::Status TakeReadError(const rocksdb::IOStatus& status) {
  absl::Status error = ReadError(status, "cannot read a value file");
  StoreFiles::ForgetFailedRead();
  return error;
}

struct JoinedRange {
  ValueReader::Range range;
  size_t parts = 1;
};

std::vector<JoinedRange> JoinNeighbors(std::vector<ValueReader::Range> ranges) {
  std::ranges::sort(ranges, {},
                    [](const auto& range) { return std::tie(range.file, range.begin); });
  std::vector<JoinedRange> joined;
  for (const ValueReader::Range& next : ranges) {
    if (joined.empty() || joined.back().range.file != next.file ||
        joined.back().range.end + kValueBlockBytes < next.begin) {
      joined.push_back({next});
      continue;
    }
    joined.back().range.end = std::max(joined.back().range.end, next.end);
    ++joined.back().parts;
  }
  return joined;
}

}  // namespace

ValueReader::ValueReader(StoreFiles& files, const std::string& store)
    : files_(files), directory_(absl::StrCat(store, "/", kValueDirectory)) {}

absl::StatusOr<BytesRef> ValueReader::Read(const ValueOwner& owner, std::string_view pointer,
                                           const DamageHandler& on_damage) {
  const auto extents = DecodePointer(pointer);
  if (!extents) return absl::DataLossError("a pointer into a value file is malformed");
  auto value = ReadExtents(owner, *extents, on_damage);
  if (!value.ok()) return value.status();
  return BytesRef::Own(*std::move(value));
}

absl::StatusOr<std::string> ValueReader::ReadExtents(const ValueOwner& owner,
                                                     const ValuePointer& extents,
                                                     const DamageHandler& on_damage) {
  std::string value;
  value.reserve(ValueBytes(extents));
  for (const ValueExtent& extent : extents) {
    absl::Status status = ReadExtent(owner, extent, value);
    if (absl::IsDataLoss(status) && on_damage) on_damage({owner, extent.file});
    if (!status.ok()) return status;
  }
  return value;
}

absl::Status ValueReader::ReadExtent(const ValueOwner& owner, const ValueExtent& extent,
                                     std::string& out) {
  const ValueFileId id{owner, extent.file};
  const auto file = Open(id);
  if (!file.ok()) return file.status();
  const size_t at = out.size();
  out.resize(at + extent.length);
  rocksdb::Slice read;
  const rocksdb::IOStatus status =
      (*file)->Read(extent.offset, extent.length, rocksdb::IOOptions(), &read, &out[at], nullptr);
  if (!status.ok()) return TakeReadError(status);
  const bool is_short = read.size() < extent.length;
  if (!is_short && Checksum(std::string_view(out).substr(at)) == extent.checksum) {
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat(PathOf(id), is_short ? " is too short for the value" : " fails its checksum",
                   " at offset ", extent.offset));
}

void ValueReader::Prefetch(const Range& range) {
  const auto file = Open(range.file);
  if (!file.ok()) return;  // the read reports it
  (*file)
      ->Prefetch(range.begin, range.end - range.begin, rocksdb::IOOptions(), nullptr)
      .PermitUncheckedError();
}

ValueReader::Preloaded ValueReader::Preload(std::vector<Range> ranges) {
  Preloaded loaded;
  const std::vector<JoinedRange> all = JoinNeighbors(std::move(ranges));
  for (size_t i = 0; all.size() > 1 && i < all.size(); ++i) Prefetch(all[i].range);
  for (const auto& [range, parts] : all) {
    if (parts == 1) continue;
    const auto file = Open(range.file);
    if (!file.ok()) continue;
    const size_t size = range.end - range.begin;
    const std::shared_ptr<char[]> bytes = std::make_unique_for_overwrite<char[]>(size);
    rocksdb::Slice read;
    const rocksdb::IOStatus status =
        (*file)->Read(range.begin, size, rocksdb::IOOptions(), &read, bytes.get(), nullptr);
    if (!status.ok()) StoreFiles::ForgetFailedRead();
    if (!status.ok() || read.size() < size) continue;
    loaded.blocks_.emplace(std::pair(range.file, range.end), BytesRef(bytes, {bytes.get(), size}));
  }
  return loaded;
}

std::optional<BytesRef> ValueReader::Preloaded::Find(const ValueOwner& owner,
                                                     std::string_view pointer) const {
  const auto extents = blocks_.empty() ? std::nullopt : DecodePointer(pointer);
  if (!extents.has_value()) return std::nullopt;
  if (extents->size() == 1) return Find(owner, extents->front());
  std::string value;
  for (const ValueExtent& extent : *extents) {
    const std::optional<BytesRef> part = Find(owner, extent);
    if (!part.has_value()) return std::nullopt;
    value += part->view();
  }
  return BytesRef::Own(std::move(value));
}

std::optional<BytesRef> ValueReader::Preloaded::Find(const ValueOwner& owner,
                                                     const ValueExtent& extent) const {
  const ValueFileId file{owner, extent.file};
  const auto block = blocks_.lower_bound({file, extent.offset + extent.length});
  if (block == blocks_.end() || block->first.first != file) return std::nullopt;
  const uint64_t begin = block->first.second - block->second.size();
  if (extent.offset < begin) return std::nullopt;
  BytesRef value = block->second.Part(extent.offset - begin, extent.length);
  if (Checksum(value.view()) != extent.checksum) return std::nullopt;
  return value;
}

void ValueReader::Close(const ValueFileId& id) {
  const absl::MutexLock lock(&mutex_);
  open_.erase(id);
}

absl::StatusOr<ValueReader::File> ValueReader::Open(const ValueFileId& id) {
  constexpr size_t kMaxOpenFiles = 256;
  const absl::MutexLock lock(&mutex_);
  const auto next = open_.lower_bound(id);
  if (next != open_.end() && next->first == id) return next->second;
  // Evicting the neighbor is about as good as a random choice.
  if (open_.size() >= kMaxOpenFiles) open_.erase(next == open_.end() ? open_.begin() : next);
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  const rocksdb::IOStatus status =
      files_.NewRandomAccessFile(PathOf(id), rocksdb::FileOptions(), &file, nullptr);
  if (!status.ok()) return TakeReadError(status);
  return open_[id] = std::move(file);
}

}  // namespace hexad::storage_node
