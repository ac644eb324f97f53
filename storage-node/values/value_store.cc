#include "storage-node/values/value_store.h"

#include <algorithm>
#include <utility>

namespace hexad::storage_node {
namespace {

// A malformed pointer is left to the read that follows.
std::vector<ValueReader::Range> RangesOf(PgId pg,
                                         const std::vector<SegmentStore::Versions>& chains) {
  std::vector<ValueReader::Range> ranges;
  for (const SegmentStore::Versions& chain : chains) {
    if (!chain.ok()) continue;
    for (const PageVersion& version : *chain) {
      if (!IsPointer(version.kind)) continue;
      for (const ValueExtent& extent :
           DecodePointer(version.bytes.view()).value_or(ValuePointer())) {
        const ValueFileId file{{pg, version.timeline}, extent.file};
        ranges.push_back({file, extent.offset, extent.offset + extent.length});
      }
    }
  }
  return ranges;
}

// Sets `damage` if it skips an entry.
RocksDbSegmentStore::EntryVisitor VisitAsKeys(const SegmentStore::KeyVisitor& visit,
                                              absl::Status& damage) {
  return [&](PageNo page, Lsn lsn, const OpenedVersion& stored) {
    if (!IsPointer(stored.kind)) return visit(page, {lsn, stored.kind, stored.bytes.size()});
    const auto pointer = DecodePointer(stored.bytes);
    if (!pointer) damage = absl::DataLossError("a pointer into a value file is malformed");
    return !pointer || visit(page, {lsn, ValueKind(stored.kind), ValueBytes(*pointer)});
  };
}

}  // namespace

ValueStore::ValueStore(std::unique_ptr<RocksDbSegmentStore> index, const StoreOptions& options,
                       const ValueOptions& values)
    : index_(std::move(index)),
      files_(MachineOf(options), index_->directory().path(), values),
      writer_(*index_, files_) {}

absl::StatusOr<std::unique_ptr<ValueStore>> ValueStore::Open(const std::string& directory,
                                                             const StoreOptions& options,
                                                             const ValueOptions& values) {
  auto index = RocksDbSegmentStore::Open(directory, options);
  if (!index.ok()) return index.status();
  std::unique_ptr<ValueStore> store(new ValueStore(*std::move(index), options, values));
  const absl::Status loaded = store->files_.Load(*store->index_);
  if (!loaded.ok()) return store->index_->directory().Named(loaded);
  return store;
}

absl::StatusOr<BytesRef> ValueStore::Read(const ValueOwner& owner, std::string_view pointer) const {
  auto value = files_.reader().Read(owner, pointer,
                                    [this](const ValueFileId& id) { files_.MarkDamaged(id); });
  if (!value.ok()) return index_->directory().Named(value.status());
  return value;
}

absl::Status ValueStore::Resolve(PgId pg, PageVersion& version,
                                 const ValueReader::Preloaded& loaded) const {
  if (!IsPointer(version.kind)) return absl::OkStatus();
  const ValueOwner owner{pg, version.timeline};
  std::optional<BytesRef> found = loaded.Find(owner, version.bytes.view());
  auto value = found.has_value() ? *std::move(found) : Read(owner, version.bytes.view());
  if (!value.ok()) return value.status();
  version.kind = ValueKind(version.kind);
  version.bytes = *std::move(value);
  return absl::OkStatus();
}

absl::Status ValueStore::ScanLog(PgId pg, TimelineId timeline, Lsn from,
                                 const BoxcarVisitor& visit) const {
  const ValueFiles::Pin pin(files_);
  absl::Status status;
  const absl::Status scanned = index_->ScanLog(pg, timeline, from, [&](Lsn lsn, BytesRef stored) {
    const auto pointer = OpenLogPointer(LogKey(pg, timeline, lsn), stored.view());
    if (!pointer) return visit(lsn, std::move(stored));
    const auto boxcar = Read({pg, timeline}, *pointer);
    if (!absl::IsDataLoss(boxcar.status())) status = boxcar.status();
    return status.ok() && visit(lsn, boxcar.value_or(BytesRef()));
  });
  return status.ok() ? scanned : status;
}

std::vector<SegmentStore::Versions> ValueStore::ReadVersions(
    PgId pg, std::span<const PageNo> pages, const std::vector<LsnRange>& visible) const {
  const ValueFiles::Pin pin(files_);
  std::vector<Versions> chains = index_->ReadVersions(pg, pages, visible);
  ResolveAll(pg, chains);
  return chains;
}

std::vector<SegmentStore::Versions> ValueStore::ReadRuns(
    PgId pg, std::span<const PageNo> pages, const std::vector<LsnRange>& visible) const {
  const ValueFiles::Pin pin(files_);
  std::vector<Versions> chains = index_->ReadVersions(pg, pages, visible);
  for (Versions& chain : chains) {
    if (!chain.ok() || chain->empty()) continue;
    if (IsImage(ValueKind(chain->front().kind))) Hollow(chain->front());
  }
  ResolveAll(pg, chains);
  return chains;
}

void ValueStore::ResolveAll(PgId pg, std::vector<Versions>& chains) const {
  const ValueReader::Preloaded loaded = files_.reader().Preload(RangesOf(pg, chains));
  for (Versions& chain : chains) {
    for (size_t i = 0; chain.ok() && i < chain->size(); ++i) {
      if (auto status = Resolve(pg, (*chain)[i], loaded); !status.ok()) chain = std::move(status);
    }
  }
}

absl::Status ValueStore::ScanVersions(const PageSpan& span, const VersionVisitor& visit) const {
  const ValueFiles::Pin pin(files_);
  absl::Status status;
  const absl::Status scanned = index_->ScanVersions(span, [&](PageNo page, PageVersion version) {
    status = Resolve(span.pg, version);
    return status.ok() && visit(page, std::move(version));
  });
  return status.ok() ? scanned : status;
}

absl::Status ValueStore::ScanKeys(PgId pg, TimelineId timeline, const KeyVisitor& visit) const {
  absl::Status damage;
  const absl::Status scanned = index_->ScanEntries(pg, timeline, VisitAsKeys(visit, damage));
  return scanned.ok() ? damage : scanned;
}

absl::Status ValueStore::ScanForReclaim(PgId pg, TimelineId timeline, bool urgent,
                                        const KeyVisitor& visit) {
  const absl::MutexLock lock(&reclaim_mutex_);
  cleaner_ = std::make_unique<ValueCleaner>(writer_, ValueOwner{pg, timeline}, urgent);
  absl::Status damage;
  const absl::Status scanned = cleaner_->CountVersions(VisitAsKeys(visit, damage));
  return scanned.ok() ? damage : scanned;
}

absl::Status ValueStore::ScanMeta(std::string_view prefix, const MetaVisitor& visit) const {
  return index_->ScanMeta(prefix, [&](std::string_view key, std::string_view value) {
    if (!ParseValueFileKey(key)) visit(key, value);
  });
}

absl::StatusOr<StoreUsage> ValueStore::Reclaim(PgId pg, TimelineId timeline, bool urgent) {
  const absl::MutexLock lock(&reclaim_mutex_);
  const ValueOwner owner{pg, timeline};
  std::unique_ptr<ValueCleaner> cleaner = std::exchange(cleaner_, nullptr);
  if (cleaner == nullptr || !cleaner->HasCounted(owner, urgent)) {
    cleaner = std::make_unique<ValueCleaner>(writer_, owner, urgent);
    if (auto status = cleaner->CountVersions(); !status.ok()) return status;
  }
  return std::move(*cleaner).Run();
}

std::vector<SegmentStore::Damage> ValueStore::FindDamage() {
  const absl::MutexLock lock(&damage_mutex_);
  std::map<ValueOwner, std::set<uint64_t>> damaged;
  for (const ValueFileId& id : files_.TakeDamaged()) damaged[id.owner].insert(id.number);
  if (!damaged.empty()) writer_.AwaitVersions();  // later ones do not point into these files
  std::vector<Damage> found;
  for (const auto& [owner, numbers] : damaged) {
    found.push_back({owner.first, owner.second});
    // Damage of the index itself is left to the scrub. After other errors the next call tries again.
    if (IsPassing(AddDamagedPages(numbers, found.back())) ||
        IsPassing(AddDamagedLog(numbers, found.back()))) {
      for (const uint64_t number : numbers) files_.ReturnDamaged({owner, number});
    }
  }
  return found;
}

absl::Status ValueStore::AddDamagedLog(const std::set<uint64_t>& files, Damage& damage) const {
  const auto visit = [&](Lsn lsn, const BytesRef& stored) {
    const auto encoded = OpenLogPointer(LogKey(damage.pg, damage.timeline, lsn), stored.view());
    const auto pointer = DecodePointer(encoded.value_or(""));
    if (pointer && files.contains(pointer->front().file)) damage.last_boxcar = lsn;
    return true;
  };
  return index_->ScanLog(damage.pg, damage.timeline, Lsn::None(), visit);
}

absl::Status ValueStore::AddDamagedPages(const std::set<uint64_t>& files, Damage& damage) const {
  const ValueOwner owner{damage.pg, damage.timeline};
  const ValueFiles::Pin pin(files_);
  const auto is_suspect = [&](const ValueExtent& extent) { return files.contains(extent.file); };
  std::optional<PageNo> last;
  absl::Status status;
  const absl::Status scanned = index_->ScanEntries(
      owner.first, owner.second, [&](PageNo page, Lsn, const OpenedVersion& stored) {
        if (!IsPointer(stored.kind) || page == last) return true;
        const auto pointer = DecodePointer(stored.bytes);
        if (pointer && std::ranges::none_of(*pointer, is_suspect)) return true;
        status = files_.reader().Read(owner, stored.bytes).status();
        if (!absl::IsDataLoss(status)) return status.ok();
        damage.pages.push_back(page);
        last = page;
        return true;
      });
  return IsPassing(status) ? status : scanned;
}

absl::StatusOr<StoreContents> VerifyStore(const std::string& directory, IfWhole then) {
  StoreFiles files(rocksdb::FileSystem::Default());
  ValueReader reader(files, directory);
  return VerifyStore(directory, then, [&](std::string_view key, std::string_view pointer) {
    return reader.Read(TimelineOfKey(key), pointer);
  });
}

}  // namespace hexad::storage_node
