#include "storage-node/values/value_cleaner.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kMaxCachedPointerBytes = size_t{15} << 20;  // about 550,000 versions

// A malformed pointer refers to nothing; a read of it fails.
ValuePointer ExtentsOf(std::string_view pointer) {
  return DecodePointer(pointer).value_or(ValuePointer());
}

}  // namespace

ValueCleaner::ValueCleaner(ValueWriter& writer, ValueOwner owner, bool urgent)
    : writer_(writer),
      index_(writer.index()),
      files_(writer.files()),
      owner_(std::move(owner)),
      urgent_(urgent),
      plan_(writer.BeginCleaning(owner_), files_.options().file_bytes, urgent) {}

absl::StatusOr<StoreUsage> ValueCleaner::Run() && {
  INVARIANT(has_all_versions_);
  if (auto status = CountLog(); !status.ok()) return status;
  absl::Status status = Clean();
  if (!status.ok() && !IsPassing(status)) return status;
  // Also without room for copies: this may make some. Its error comes first, since it may be fatal.
  absl::Status compacted = index_.CompactIfSparse(owner_.first, owner_.second, entries_, urgent_);
  if (!compacted.ok()) return compacted;
  if (!status.ok()) return status;
  return StoreUsage{.file_bytes = files_.Bytes(owner_, owner_),
                    .log_bytes = log_bytes_,
                    .garbage_bytes = plan_.DeadBytes(),
                    .unfinished = plan_.IsUnfinished()};
}

absl::Status ValueCleaner::CountLog() {
  const auto count = [&](Lsn lsn, const BytesRef& stored) {
    entries_.log_bytes += LiveEntries::kOverhead + stored.size();
    const auto pointer = OpenLogPointer(LogKey(owner_.first, owner_.second, lsn), stored.view());
    const ValuePointer extents = ExtentsOf(pointer.value_or(""));
    log_bytes_ += pointer ? ValueBytes(extents) : stored.size();
    plan_.CountBoxcar(extents);
    return true;
  };
  return index_.ScanLog(owner_.first, owner_.second, Lsn::None(), count);
}

absl::Status ValueCleaner::CountVersions(const RocksDbSegmentStore::EntryVisitor& visit) {
  INVARIANT(entries_.version_bytes == 0);
  bool continues = true;
  const auto count = [&](PageNo page, Lsn lsn, const OpenedVersion& stored) {
    CountVersion(page, lsn, stored);
    continues = visit == nullptr || visit(page, lsn, stored);
    return continues;
  };
  absl::Status status = index_.ScanEntries(owner_.first, owner_.second, count);
  has_all_versions_ = status.ok() && continues;
  return status;
}

bool ValueCleaner::HasCounted(const ValueOwner& owner, bool urgent) const {
  return has_all_versions_ && owner == owner_ && urgent == urgent_ && files_.cleaning() == owner_;
}

void ValueCleaner::CountVersion(PageNo page, Lsn lsn, const OpenedVersion& stored) {
  const size_t size = stored.bytes.size();
  entries_.version_bytes += LiveEntries::kOverhead + size;
  if (!IsPointer(stored.kind)) {
    if (BelongsInValueFile(page, size)) inline_bytes_ += size;
    return;
  }
  plan_.CountVersion(ExtentsOf(stored.bytes));
  if (!pointers_ || pointers_->size() + LiveEntries::kOverhead + size > kMaxCachedPointerBytes) {
    return pointers_.reset();
  }
  AppendLe(*pointers_, page.value());
  AppendVarint(*pointers_, lsn.value());
  pointers_->push_back(static_cast<char>(stored.kind));
  AppendVarint(*pointers_, size);
  pointers_->append(stored.bytes);
}

CleaningSpace ValueCleaner::FreeSpace() const {
  const ValueOptions& options = files_.options();
  const uint64_t free_bytes = index_.FreeBytes();
  // A node that cannot size its file system has only the store's own reserve.
  const uint64_t reserve = std::max(options.reserve_bytes, index_.ReservedBytes());
  return {quorum::BytesAbove(free_bytes, reserve) / options.nodes_on_disk,
          quorum::BytesAbove(free_bytes, index_.VersionReserve()) / options.nodes_on_disk};
}

absl::Status ValueCleaner::Clean() {
  plan_.PickVictims([&](const ValueFileId& id, uint64_t bytes) { return writer_.Seal(id, bytes); });
  for (;;) {
    if (auto status = DeleteEmptyFiles(); !status.ok()) return status;
    const CleaningSpace space = FreeSpace();
    const ValueCatalog::Sizes sources = plan_.NextRound(space);
    // Inline versions come last, because their space is freed only by the next compaction.
    moves_inline_ = sources.empty() && !urgent_ && inline_bytes_ >= plan_.append_bytes() &&
                    inline_bytes_ <= space.above_reserve;
    if (sources.empty() && !moves_inline_) return absl::OkStatus();
    if (auto status = CopyRound(sources); !status.ok()) return status;
    if (moves_inline_) entries_.version_bytes -= std::exchange(inline_bytes_, 0);
  }
}

// Copies in page order, so that neighboring pages become neighbors on the disk.
absl::Status ValueCleaner::CopyRound(const ValueCatalog::Sizes& sources) {
  const ValueFiles::Pin pin(files_);
  // A drop before the pin may be unlinking the files, and opening them would keep their space.
  if (!files_.cleaning()) return CleaningConflict();
  for (const auto& [id, bytes] : sources) files_.reader().Prefetch({id, 0, bytes});
  absl::Status status;
  const absl::Status scanned = ScanCandidates([&](PageNo page, Lsn lsn, const auto& stored) {
    status = Copy(page, lsn, stored);
    return status.ok();
  });
  status.Update(scanned);
  return status.ok() ? WriteCopies() : status;
}

absl::Status ValueCleaner::ScanCandidates(const RocksDbSegmentStore::EntryVisitor& visit) const {
  if (!pointers_ || moves_inline_) return index_.ScanEntries(owner_.first, owner_.second, visit);
  for (ByteReader rest(*pointers_); !rest.AtEnd();) {
    const PageNo page(rest.Int<uint32_t>());
    const Lsn lsn(rest.Varint());
    const auto kind = static_cast<VersionKind>(rest.Int<uint8_t>());
    if (!visit(page, lsn, {kind, rest.Bytes(rest.Varint())})) break;
  }
  return absl::OkStatus();
}

absl::Status ValueCleaner::Copy(PageNo page, Lsn lsn, const OpenedVersion& stored) {
  PutVersion copy{owner_.first, page, owner_.second, lsn, ValueKind(stored.kind), {}};
  if (IsPointer(stored.kind)) {
    ValuePointer extents = ExtentsOf(stored.bytes);
    if (!plan_.MustCopy(extents)) return absl::OkStatus();
    auto value = files_.reader().ReadExtents(
        owner_, extents, [&](const ValueFileId& id) { files_.MarkDamaged(id); });
    if (absl::IsDataLoss(value.status()))
      return absl::OkStatus();  // FindDamage or the scrub reports it
    if (!value.ok()) return index_.directory().Named(value.status());
    copy.bytes = *std::move(value);
    originals_.push_back(std::move(extents));
  } else {
    if (!moves_inline_ || !BelongsInValueFile(page, stored.bytes.size())) return absl::OkStatus();
    copy.bytes = stored.bytes;
  }
  copy_bytes_ += copy.bytes.size();
  copies_.ops.emplace_back(std::move(copy));
  return copy_bytes_ < plan_.append_bytes() ? absl::OkStatus() : WriteCopies();
}

absl::Status ValueCleaner::WriteCopies() {
  if (copies_.ops.empty()) return absl::OkStatus();
  if (auto status = writer_.Relocate(copies_); !status.ok()) return status;
  for (const ValuePointer& original : originals_) plan_.Copied(original);
  originals_.clear();
  copies_.ops.clear();
  copy_bytes_ = 0;
  return absl::OkStatus();
}

absl::Status ValueCleaner::DeleteEmptyFiles() {
  absl::Status status = writer_.Delete(plan_.TakeDeletion());
  files_.UnlinkNow(owner_);  // the next round may need the space
  return status;
}

}  // namespace hexad::storage_node
