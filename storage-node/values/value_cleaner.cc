#include "storage-node/values/value_cleaner.h"

#include <algorithm>
#include <string>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

// Cleaning stops when one part in so many is dead. With uniformly random overwrites, a third costs
// 0.7 copied bytes for each byte written, and a quarter 1.2.
constexpr uint64_t kDeadShare = 3;
constexpr uint64_t kUrgentDeadShare = 16;
// One index scan copies up to so many files' worth before their space is freed.
constexpr uint64_t kFilesPerRound = 8;
constexpr uint64_t kAppendsPerFile = 16;

// A malformed pointer refers to nothing; a read of it fails.
ValuePointer ExtentsOf(std::string_view pointer) {
  return DecodePointer(pointer).value_or(ValuePointer());
}

}  // namespace

uint64_t ValueCleaner::FileUse::DeadBytes() const {
  return state.bytes - std::min(state.bytes, log_bytes + version_bytes);
}

absl::StatusOr<StoreUsage> ValueCleaner::Run(bool urgent) && {
  for (const auto& [id, state] : writer_.BeginCleaning(owner_)) uses_[id.number].state = state;
  if (auto status = Count(); !status.ok()) return status;
  absl::Status status = Clean(urgent);
  if (!status.ok() && !IsPassing(status)) return status;
  // Also without room for copies: this may make some.
  status.Update(index_.CompactIfSparse(owner_.first, owner_.second, entries_, urgent));
  if (!status.ok()) return status;
  StoreUsage usage{.file_bytes = files_.Bytes(owner_), .log_bytes = log_bytes_};
  for (const auto& [number, use] : uses_) usage.garbage_bytes += use.DeadBytes();
  return usage;
}

absl::Status ValueCleaner::Count() {
  const PgId pg = owner_.first;
  const TimelineId timeline = owner_.second;
  absl::Status status =
      index_.ScanLog(pg, timeline, Lsn::None(), [&](Lsn lsn, const BytesRef& stored) {
        entries_.log_bytes += LiveEntries::kOverhead + stored.size();
        const auto pointer = OpenLogPointer(LogKey(pg, timeline, lsn), stored.view());
        if (!pointer) log_bytes_ += stored.size();
        for (const ValueExtent& extent : ExtentsOf(pointer.value_or(""))) {
          log_bytes_ += extent.length;
          const auto use = uses_.find(extent.file);
          if (use == uses_.end()) continue;
          use->second.log_bytes += extent.length;
          use->second.holds_log = true;
        }
        return true;
      });
  if (!status.ok()) return status;
  return index_.ScanEntries(pg, timeline, [&](PageNo page, Lsn, const OpenedVersion& stored) {
    entries_.version_bytes += LiveEntries::kOverhead + stored.bytes.size();
    if (!IsPointer(stored.kind)) {
      if (BelongsInValueFile(page, stored.bytes.size())) inline_bytes_ += stored.bytes.size();
      return true;
    }
    for (const ValueExtent& extent : ExtentsOf(stored.bytes)) {
      const auto use = uses_.find(extent.file);
      if (use != uses_.end()) use->second.version_bytes += extent.length;
    }
    return true;
  });
}

// Emptiest first. They are sealed.
std::vector<uint64_t> ValueCleaner::PickVictims(bool urgent) {
  std::multimap<double, uint64_t> by_live_share;
  uint64_t total = 0;
  uint64_t dead = 0;
  for (const auto& [number, use] : uses_) {
    if (use.holds_log) continue;
    by_live_share.emplace(
        static_cast<double>(use.version_bytes) / static_cast<double>(use.state.bytes + 1), number);
    total += use.state.bytes;
    dead += use.DeadBytes();
  }
  std::vector<uint64_t> victims;
  for (const auto& [live_share, number] : by_live_share) {
    const FileUse& use = uses_.at(number);
    const uint64_t appends = 1 + use.version_bytes * kAppendsPerFile / files_.options().file_bytes;
    const uint64_t new_padding = appends * kValueBlockBytes;
    const bool pays =
        use.DeadBytes() > new_padding && dead > total / (urgent ? kUrgentDeadShare : kDeadShare);
    if (!pays && use.version_bytes > 0 && !use.state.damaged) continue;
    if (!writer_.Seal({owner_, number}, use.state.bytes)) continue;
    victims.push_back(number);
    total -= use.DeadBytes();
    dead -= use.DeadBytes();
  }
  return victims;
}

absl::Status ValueCleaner::Clean(bool urgent) {
  const std::vector<uint64_t> victims = PickVictims(urgent);
  auto next = std::ranges::find_if(
      victims, [&](uint64_t number) { return uses_.at(number).version_bytes > 0; });
  if (auto status = Delete({victims.begin(), next}); !status.ok()) return status;
  // Moving inline versions takes space until the next compaction.
  bool with_inline = !urgent && inline_bytes_ >= files_.options().file_bytes / kAppendsPerFile;
  const uint64_t round_bytes = urgent ? 1 : kFilesPerRound * files_.options().file_bytes;
  while (next != victims.end() || with_inline) {
    Numbers round;
    for (uint64_t bytes = 0; next != victims.end() && bytes < round_bytes; ++next) {
      round.insert(*next);
      bytes += uses_.at(*next).version_bytes;
    }
    if (auto status = Evacuate(round, with_inline); !status.ok()) return status;
    if (std::exchange(with_inline, false)) entries_.version_bytes -= inline_bytes_;
    if (auto status = Delete(round); !status.ok()) return status;
  }
  return absl::OkStatus();
}

// Copies in page order, so that neighboring pages become neighbors on the disk.
absl::Status ValueCleaner::Evacuate(Numbers& victims, bool with_inline) {
  const ValueFiles::Pin pin(files_);
  const Numbers sources = victims;
  for (const uint64_t number : sources)
    files_.reader().Prefetch({owner_, number}, uses_.at(number).state.bytes);
  StoreBatch batch;
  uint64_t bytes = 0;
  const auto copy = [&](PageNo page, Lsn lsn, VersionKind kind, std::string_view value) {
    batch.ops.emplace_back(
        PutVersion{owner_.first, page, owner_.second, lsn, kind, std::string(value)});
    bytes += value.size();
    if (bytes < files_.options().file_bytes / kAppendsPerFile) return absl::OkStatus();
    bytes = 0;
    return writer_.Relocate(std::exchange(batch, {}));
  };
  const auto is_source = [&](const ValueExtent& extent) { return sources.contains(extent.file); };
  const auto visit = [&](PageNo page, Lsn lsn, const OpenedVersion& stored) -> absl::Status {
    if (!IsPointer(stored.kind)) {
      const bool moves = with_inline && BelongsInValueFile(page, stored.bytes.size());
      return moves ? copy(page, lsn, stored.kind, stored.bytes) : absl::OkStatus();
    }
    const ValuePointer extents = ExtentsOf(stored.bytes);
    if (std::ranges::none_of(extents, is_source)) return absl::OkStatus();
    const auto value = files_.reader().Read(owner_, stored.bytes,
                                            [&](const ValueFileId& id) { files_.MarkDamaged(id); });
    if (value.ok()) return copy(page, lsn, ValueKind(stored.kind), value->view());
    if (!absl::IsDataLoss(value.status())) return index_.directory().Named(value.status());
    for (const ValueExtent& extent : extents) victims.erase(extent.file);
    return absl::OkStatus();
  };
  absl::Status status;
  const absl::Status scanned = index_.ScanEntries(
      owner_.first, owner_.second, [&](PageNo page, Lsn lsn, const OpenedVersion& stored) {
        status = visit(page, lsn, stored);
        return status.ok();
      });
  status.Update(scanned);
  return status.ok() && !batch.ops.empty() ? writer_.Relocate(batch) : status;
}

absl::Status ValueCleaner::Delete(const Numbers& numbers) {
  std::vector<ValueFileId> ids;
  ids.reserve(numbers.size());
  for (const uint64_t number : numbers) {
    INVARIANT(!uses_.at(number).holds_log);
    ids.push_back({owner_, number});
    uses_.erase(number);
  }
  return writer_.Delete(ids);
}

}  // namespace hexad::storage_node
