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

void ValueReader::Prefetch(std::vector<Range> ranges) {
  std::ranges::sort(ranges, {},
                    [](const Range& range) { return std::tie(range.file, range.begin); });
  for (auto next = ranges.begin(); next != ranges.end();) {
    Range joined = *next++;
    for (; next != ranges.end() && next->file == joined.file &&
           next->begin <= joined.end + kValueBlockBytes;
         ++next) {
      joined.end = std::max(joined.end, next->end);
    }
    const auto file = Open(joined.file);
    if (!file.ok()) continue;  // the read reports it
    (*file)
        ->Prefetch(joined.begin, joined.end - joined.begin, rocksdb::IOOptions(), nullptr)
        .PermitUncheckedError();
  }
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
