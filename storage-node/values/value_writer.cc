#include "storage-node/values/value_writer.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/log/chain_index.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kMaxLogFilesPerWrite = 4;  // each costs the commit a flush

// REQUIRES: a PutBoxcar or a PutVersion.
std::string_view ValueOf(const StoreOp& op) {
  const auto* boxcar = std::get_if<PutBoxcar>(&op);
  return boxcar != nullptr ? boxcar->bytes.view() : std::get<PutVersion>(op).bytes;
}

uint64_t TotalValueBytes(const std::vector<const StoreOp*>& ops) {
  uint64_t bytes = 0;
  for (const StoreOp* op : ops) bytes += ValueOf(*op).size();
  return bytes;
}

StoreOp WithPointer(const StoreOp& op, const ValuePointer& pointer) {
  if (const auto* put = std::get_if<PutBoxcar>(&op)) {
    const std::string key = LogKey(put->pg, put->timeline, put->first_lsn);
    return PutBoxcar{put->pg, put->timeline, put->first_lsn,
                     BytesRef::Own(SealLogPointer(key, EncodePointer(pointer)))};
  }
  const auto& put = std::get<PutVersion>(op);
  return PutVersion{
      put.pg, put.page, put.timeline, put.lsn, PointerKind(put.kind), EncodePointer(pointer)};
}

bool IsSmallCommit(const ValueWriter::Batches& batches, uint64_t bulk_bytes) {
  uint64_t bytes = 0;
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) {
      if (std::holds_alternative<PutMeta>(op)) continue;
      if (!std::holds_alternative<PutBoxcar>(op)) return false;
      bytes += ValueOf(op).size();
    }
  }
  return bytes < bulk_bytes;
}

}  // namespace

absl::Status CleaningConflict() {
  return absl::UnavailableError("the timeline's pages changed while its files were being cleaned");
}

bool BelongsInValueFile(PageNo page, size_t bytes) {
  return page != kChainPage && bytes >= kMinValueBytes && bytes <= kMaxValueBytes;
}

// One write, by timeline.
struct ValueWriter::Plan {
  explicit Plan(Batches all) : batches(std::move(all)) {}

  void Add(const StoreOp& op) {
    if (const auto* boxcar = std::get_if<PutBoxcar>(&op)) {
      if (boxcar->bytes.size() <= kMaxValueBytes)
        boxcars[{boxcar->pg, boxcar->timeline}].push_back(&op);
    } else if (const auto* put = std::get_if<PutVersion>(&op)) {
      Ops& large = versions[{put->pg, put->timeline}];
      if (BelongsInValueFile(put->page, put->bytes.size())) large.push_back(&op);
    } else if (const auto* version = std::get_if<DropVersion>(&op)) {
      versions.try_emplace({version->pg, version->timeline});
    } else if (const auto* page = std::get_if<DropPage>(&op)) {
      versions.try_emplace({page->pg, page->timeline});
      is_repair = true;
    } else if (const auto* log = std::get_if<DropLog>(&op)) {
      dropped_log.push_back(*log);
    } else if (const auto* timeline = std::get_if<DropTimeline>(&op)) {
      const ValueOwner owner{timeline->pg, timeline->timeline};
      dropped.emplace_back(owner, owner);
    } else if (const auto* segment = std::get_if<DropSegment>(&op)) {
      dropped.emplace_back(ValueOwner{segment->pg, TimelineId(0)},
                           ValueOwner{segment->pg, TimelineId(UINT64_MAX)});
    }
  }
  bool Drops(const ValueOwner& owner) const {
    return std::ranges::any_of(
        dropped, [&](const auto& range) { return range.first <= owner && owner <= range.second; });
  }

  Batches batches;
  std::map<ValueOwner, Ops> boxcars;
  std::map<ValueOwner, Ops> versions;  // the large ones, of each timeline whose versions change
  std::vector<DropLog> dropped_log;
  std::vector<std::pair<ValueOwner, ValueOwner>> dropped;  // inclusive ranges
  bool is_repair = false;

  std::unordered_map<const StoreOp*, ValuePointer> pointers;
  StoreBatch indexed;  // what the index gets, if there are pointers
  std::vector<ValueFileId> freed;
};

ValueWriter::Plan ValueWriter::MakePlan(const Batches& batches) const {
  Plan plan(batches);
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) plan.Add(op);
  }
  // A drop deletes all files of its timeline, so values that follow it in this write stay inline.
  std::erase_if(plan.versions, [&](const auto& entry) { return plan.Drops(entry.first); });
  const auto bytes = [](const auto& entry) { return TotalValueBytes(entry.second); };
  std::erase_if(plan.boxcars, [&](const auto& entry) {
    return plan.Drops(entry.first) || bytes(entry) < files_.options().bulk_bytes;
  });
  while (plan.boxcars.size() > kMaxLogFilesPerWrite) {
    plan.boxcars.erase(std::ranges::min_element(plan.boxcars, {}, bytes));
  }
  return plan;
}

absl::Status ValueWriter::Write(const Batches& batches, Durability durability) {
  if (IsSmallCommit(batches, files_.options().bulk_bytes)) return index_.Write(batches, durability);
  if (auto status = index_.Admit(batches); !status.ok()) return status;
  Plan plan = MakePlan(batches);
  if (plan.versions.empty() && plan.dropped.empty()) return WriteWithLog(plan, durability);
  const absl::MutexLock lock(&versions_mutex_);
  for (const auto& [owner, ops] : plan.versions) files_.NoteVersionWrite(owner, owner);
  for (const auto& [first, last] : plan.dropped) files_.NoteVersionWrite(first, last);
  if (auto status = PlaceVersions(plan); !status.ok()) return status;
  if (auto status = WriteWithLog(plan, durability); !status.ok()) return status;
  for (const ValueFileId& id : plan.freed) versions_.Close(id);
  if (!plan.freed.empty()) files_.Retire(plan.freed);
  return absl::OkStatus();
}

absl::Status ValueWriter::PlaceVersions(Plan& plan) {
  for (auto& [owner, ops] : plan.versions) {
    // A repair must not point to the bytes that it replaces.
    if (!plan.is_repair)
      std::erase_if(ops, [&](const StoreOp* op) { return PointIntoLog(*op, plan); });
    if (TotalValueBytes(ops) < files_.options().bulk_bytes) continue;
    if (auto status = KeepInlineIfRefused(Append(versions_, owner, ops, plan)); !status.ok())
      return status;
  }
  return absl::OkStatus();
}

bool ValueWriter::PointIntoLog(const StoreOp& op, Plan& plan) const {
  const auto& put = std::get<PutVersion>(op);
  if (put.kind == VersionKind::kImage) return false;
  const ValueOwner owner{put.pg, put.timeline};
  auto pointer = locations_.Find(owner, put.bytes);
  const auto is_usable = [&](const ValueExtent& extent) {
    return files_.IsUsable({owner, extent.file});
  };
  if (!pointer || !std::ranges::all_of(*pointer, is_usable)) return false;
  plan.pointers.emplace(&op, *std::move(pointer));
  return true;
}

absl::Status ValueWriter::WriteWithLog(Plan& plan, Durability durability) {
  if (plan.boxcars.empty() && plan.dropped.empty()) return WriteIndex(plan, durability);
  const absl::MutexLock lock(&log_mutex_);
  for (const auto& [owner, ops] : plan.boxcars) {
    if (auto status = KeepInlineIfRefused(Append(log_, owner, ops, plan)); !status.ok())
      return status;
  }
  if (!plan.dropped.empty()) durability = Durability::kSynced;
  if (auto status = WriteIndex(plan, durability); !status.ok()) return status;
  // Only now, because a file that has no entry in the index is deleted at the next start.
  for (const auto& [op, pointer] : plan.pointers) {
    if (const auto* put = std::get_if<PutBoxcar>(op)) locations_.Add(*put, pointer.front());
  }
  for (const auto& [first, last] : plan.dropped) {
    for (const auto& [id, state] : files_.List(first, last)) {
      log_.Close(id);
      locations_.Drop({id.owner.first, id.owner.second, Lsn::Max()});
      plan.freed.push_back(id);
    }
  }
  return absl::OkStatus();
}

absl::Status ValueWriter::Append(ValueAppender& appender, const ValueOwner& owner, const Ops& ops,
                                 Plan& plan) {
  std::vector<std::string_view> values;
  values.reserve(ops.size());
  for (const StoreOp* op : ops) values.push_back(ValueOf(*op));
  const auto extents = appender.Append(owner, values, plan.indexed);
  if (IsPassing(extents.status())) return index_.directory().Named(extents.status());
  if (!extents.ok()) return index_.StopWrites(extents.status());
  for (size_t i = 0; i < ops.size(); ++i) plan.pointers[ops[i]] = {(*extents)[i]};
  return absl::OkStatus();
}

// RocksDB may still take the values, for example when descriptors have run out. If not, it refuses
// the write and finds out when the disk works again, so that the store has only one such state.
absl::Status ValueWriter::KeepInlineIfRefused(const absl::Status& appended) {
  const bool failed_before = appends_fail_.exchange(!appended.ok());
  if (!IsPassing(appended)) return appended;
  if (!failed_before) {
    files_.options().warn(absl::StrCat(
        "cannot append to a value file; storing large values in RocksDB: ", appended.message()));
  }
  return absl::OkStatus();
}

absl::Status ValueWriter::WriteIndex(Plan& plan, Durability durability) {
  for (const DropLog& drop : plan.dropped_log) locations_.Drop(drop);
  if (plan.pointers.empty()) return index_.Write(plan.batches, durability);
  for (const StoreBatch* batch : plan.batches) {
    for (const StoreOp& op : batch->ops) {
      const auto pointer = plan.pointers.find(&op);
      if (pointer == plan.pointers.end()) {
        plan.indexed.ops.push_back(op);
      } else {
        plan.indexed.ops.push_back(WithPointer(op, pointer->second));
      }
    }
  }
  plan.indexed.urgent = true;  // its values were admitted, and may have crossed the log reserve
  return index_.Write({&plan.indexed}, durability);
}

void ValueWriter::AwaitVersions() { const absl::MutexLock lock(&versions_mutex_); }

ValueFiles::States ValueWriter::BeginCleaning(const ValueOwner& owner) {
  const absl::MutexLock versions_lock(&versions_mutex_);
  const absl::MutexLock log_lock(&log_mutex_);
  return files_.BeginCleaning(owner);
}

bool ValueWriter::Seal(const ValueFileId& id, uint64_t bytes) {
  const absl::MutexLock versions_lock(&versions_mutex_);
  const absl::MutexLock log_lock(&log_mutex_);
  if (!files_.Seal(id, bytes)) return false;
  versions_.Close(id);
  log_.Close(id);
  return true;
}

absl::Status ValueWriter::Relocate(const StoreBatch& versions) {
  Plan plan = MakePlan({&versions});
  if (auto status = index_.Admit(plan.batches); !status.ok()) return status;
  const absl::MutexLock lock(&versions_mutex_);
  const auto owner = files_.cleaning();
  if (!owner) return CleaningConflict();
  const Ops& ops = plan.versions[*owner];
  INVARIANT(ops.size() == versions.ops.size());
  if (auto status = Append(versions_, *owner, ops, plan); !status.ok()) return status;
  return WriteIndex(plan, Durability::kOrdered);
}

absl::Status ValueWriter::Delete(const FileDeletion& deletion) {
  if (deletion.files.empty()) return absl::OkStatus();
  const absl::MutexLock lock(&versions_mutex_);
  if (!files_.cleaning()) return CleaningConflict();
  absl::Status status = index_.Write({&deletion.batch}, deletion.durability);
  if (status.ok()) files_.Retire(deletion.files);
  return status;
}

}  // namespace hexad::storage_node
