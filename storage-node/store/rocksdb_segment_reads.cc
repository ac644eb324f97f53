// The reads of RocksDbSegmentStore. They do not wait for writes: an iterator sees one moment of the
// database.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/store/rocksdb_iterator.h"
#include "storage-node/store/rocksdb_segment_store.h"
#include "storage-node/store/rocksdb_version_lookup.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

std::string LogName(PgId pg, TimelineId timeline) {
  return absl::StrCat("hot log of PG ", pg.value(), ", timeline ", timeline.value());
}

absl::Status ForeignKey(const std::string& where, std::string_view key) {
  return absl::DataLossError(absl::StrCat(where, ": a key of ", key.size(), " bytes"));
}

// All keys that start with `prefix`.
KeyRange WithPrefix(std::string_view prefix) { return {std::string(prefix), PrefixEnd(prefix)}; }

// Seeks with an iterator of its own.
using SeekTo = std::function<std::unique_ptr<WholeIterator>(Lsn)>;

// No seek to `lsn` succeeds, a damaged block lies there. Finds the next position behind the damage:
// doubling steps until a seek succeeds, then halving. LSNs are sparse and blocks hold many, so the
// damage is crossed in some hundred seeks wherever it ends. The iterator is !Valid() if the log
// ends within the damage.
std::unique_ptr<WholeIterator> SeekBehindDamage(const SeekTo& seek, Lsn lsn) {
  Lsn damaged = lsn;
  Lsn whole = lsn;
  for (uint64_t step = 1; whole != Lsn::Max(); step *= 2) {
    damaged = whole;
    whole = whole.Plus(step);
    if (seek(whole)->status().ok()) break;
  }
  while (whole.value() - damaged.value() > 1) {
    const Lsn middle = damaged.Plus((whole.value() - damaged.value()) / 2);
    (seek(middle)->status().ok() ? whole : damaged) = middle;
  }
  return seek(whole);
}

// Where an iterator over the log met damage, if `seen` is the first LSN that it did not hand out.
Lsn DamagedFrom(const WholeIterator& it, Lsn seen) {
  return it.damaged_at().size() == kLogKeyBytes ? std::max(seen, LsnOfLogKey(it.damaged_at()))
                                                : seen;
}

// Reads a timeline's versions in chunks, so that no lock or iterator is held while they are visited.
class EntryScan {
 public:
  EntryScan(PgId pg, TimelineId timeline)
      : pg_(pg),
        timeline_(timeline),
        rest_{VersionKey(pg, PageNo(0), timeline, Lsn::Max()),
              VersionKey(pg, PageNo(UINT32_MAX), timeline, Lsn::None()) + '\0'} {}

  bool done() const { return rest_.begin >= rest_.end; }
  const absl::Status& damage() const { return damage_; }

  // Damage is skipped, and is no error here.
  absl::Status ReadChunk(const RocksDbDatabase& database) {
    entries_.clear();
    values_.clear();
    const KeyRange keys = rest_;
    Bounds bounds(keys);
    bounds.options().total_order_seek = true;
    bounds.options().fill_cache = false;
    WholeIterator it(database, kPagesFamily, bounds.options(), {keys});
    for (it.Seek(keys); it.Valid() && !IsFull(); it.Next()) Add(it.key(), it.value());
    if (it.status().ok()) {
      rest_.begin = it.Valid() ? std::string(it.key()) : rest_.end;
      return absl::OkStatus();
    }
    absl::Status error = it.Error(Name());
    if (!absl::IsDataLoss(error)) return error;
    damage_ = std::move(error);
    page_ += std::exchange(skip_, 2 * skip_);  // where a corrupt block ends is unknown
    rest_.begin = page_ > UINT32_MAX ? rest_.end
                                     : VersionKey(pg_, PageNo(static_cast<uint32_t>(page_)),
                                                  timeline_, Lsn::Max());
    return absl::OkStatus();
  }

  bool VisitChunk(const RocksDbSegmentStore::EntryVisitor& visit) const {
    std::string_view rest = values_;
    for (const Entry& entry : entries_) {
      if (!visit(entry.page, entry.lsn, {entry.kind, rest.substr(0, entry.size)})) return false;
      rest.remove_prefix(entry.size);
    }
    return true;
  }

 private:
  static constexpr size_t kChunkBytes = 1 << 20;
  struct Entry {
    PageNo page;
    Lsn lsn;
    VersionKind kind;
    size_t size;
  };

  bool IsFull() const { return values_.size() + entries_.size() * sizeof(Entry) >= kChunkBytes; }
  std::string Name() const {
    return absl::StrCat("pages of PG ", pg_.value(), ", timeline ", timeline_.value());
  }
  void Add(std::string_view key, std::string_view value) {
    const auto version = OpenVersion(key, value);
    if (key.size() != kVersionKeyBytes || !version) {
      damage_ = absl::DataLossError(Name() + ": a version fails its checksum");
      return;
    }
    entries_.push_back(
        {PageOfVersionKey(key), LsnOfVersionKey(key), version->kind, version->bytes.size()});
    values_.append(version->bytes);
    page_ = entries_.back().page.value();
    skip_ = 1;
  }

  const PgId pg_;
  const TimelineId timeline_;
  KeyRange rest_;
  uint64_t page_ = 0;  // the last one reached
  uint64_t skip_ = 1;
  std::vector<Entry> entries_;
  std::string values_;
  absl::Status damage_;
};

}  // namespace

absl::Status RocksDbSegmentStore::ScanLog(PgId pg, TimelineId timeline, Lsn from,
                                          const BoxcarVisitor& visit) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  const KeyRange log = WithPrefix(TimelinePrefix(pg, timeline));
  Bounds bounds(log);
  bounds.options().fill_cache = false;  // a scan must not push out the pages
  const RocksDbDatabase& database = *database_;
  const SeekTo seek = [&](Lsn lsn) {
    auto it = std::make_unique<WholeIterator>(database, kLogFamily, bounds.options(),
                                              std::vector<KeyRange>{log});
    it->Seek({LogKey(pg, timeline, lsn), log.end});
    return it;
  };
  absl::Status damage;
  Lsn damaged_from;
  Lsn next = from;
  for (auto it = seek(from);; it = SeekBehindDamage(seek, next)) {
    for (; it->Valid(); it->Next()) {
      if (it->key().size() != kLogKeyBytes) return ForeignKey(LogName(pg, timeline), it->key());
      const Lsn lsn = LsnOfLogKey(it->key());
      if (!visit(lsn, BytesRef::Own(std::string(it->value())))) return damage;
      next = lsn.Next();
    }
    if (it->status().ok()) return damage;
    absl::Status error = it->Error(LogName(pg, timeline));
    if (!absl::IsDataLoss(error)) return error;
    next = DamagedFrom(*it, next);
    // Twice at the same place: nothing behind it can be read either.
    if (!damage.ok() && next == damaged_from) return damage;
    damaged_from = next;
    damage = std::move(error);
  }
}

absl::StatusOr<Lsn> RocksDbSegmentStore::FloorBoxcar(PgId pg, TimelineId timeline, Lsn lsn) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  const KeyRange log = WithPrefix(TimelinePrefix(pg, timeline));
  Bounds bounds(log);
  WholeIterator it(*database_, kLogFamily, bounds.options(), {log});
  it.SeekBack(log, LogKey(pg, timeline, lsn));
  if (!it.status().ok()) return it.Error(LogName(pg, timeline));
  if (!it.Valid()) return Lsn::None();
  if (it.key().size() != kLogKeyBytes) return ForeignKey(LogName(pg, timeline), it.key());
  return LsnOfLogKey(it.key());
}

std::vector<SegmentStore::Versions> RocksDbSegmentStore::ReadVersions(
    PgId pg, std::span<const PageNo> pages, const std::vector<LsnRange>& visible) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return std::vector<Versions>(pages.size(), Closed());
  return LookUpVersions(*database_, pg, pages, visible);
}

absl::Status RocksDbSegmentStore::ScanVersions(const PageSpan& span,
                                               const VersionVisitor& visit) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  const KeyRange keys{VersionKey(span.pg, span.first, span.timeline, span.up_to),
                      VersionKey(span.pg, span.last, span.timeline, Lsn::None()) + '\0'};
  Bounds bounds(keys);
  bounds.options().total_order_seek = true;  // across pages, each of which is a prefix
  bounds.options().fill_cache = false;
  const auto what = [&] {
    return absl::StrCat("pages ", span.first.value(), " to ", span.last.value(), " of PG ",
                        span.pg.value(), ", timeline ", span.timeline.value());
  };
  WholeIterator it(*database_, kPagesFamily, bounds.options(), {keys});
  for (it.Seek(keys); it.Valid(); it.Next()) {
    const auto version = OpenVersion(it.key(), it.value());
    if (it.key().size() != kVersionKeyBytes || !version) {
      return absl::DataLossError(absl::StrCat(what(), ": a version fails its checksum"));
    }
    PageVersion found{span.timeline, LsnOfVersionKey(it.key()), version->kind,
                      BytesRef::Own(std::string(version->bytes))};
    if (!visit(PageOfVersionKey(it.key()), std::move(found))) return absl::OkStatus();
  }
  return it.status().ok() ? absl::OkStatus() : it.Error(what());
}

absl::Status RocksDbSegmentStore::ScanEntries(PgId pg, TimelineId timeline,
                                              const EntryVisitor& visit) const {
  EntryScan scan(pg, timeline);
  do {
    absl::ReaderMutexLock use(&database_mutex_);
    if (database_ == nullptr) return Closed();
    if (auto status = scan.ReadChunk(*database_); !status.ok()) return status;
  } while (scan.VisitChunk(visit) && !scan.done());
  return scan.damage();
}

absl::Status RocksDbSegmentStore::ScanKeys(PgId pg, TimelineId timeline,
                                           const KeyVisitor& visit) const {
  return ScanEntries(pg, timeline, [&](PageNo page, Lsn lsn, const OpenedVersion& stored) {
    return visit(page, {lsn, stored.kind, stored.bytes.size()});
  });
}

absl::Status RocksDbSegmentStore::ScanMeta(std::string_view prefix,
                                           const MetaVisitor& visit) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  const KeyRange entries = WithPrefix(prefix);
  Bounds bounds(entries);
  WholeIterator it(*database_, kMetaFamily, bounds.options(), {entries});
  for (it.Seek(entries); it.Valid(); it.Next()) {
    const auto value = OpenMeta(it.key(), it.value());
    if (!value) {
      return absl::DataLossError(
          absl::StrCat("meta entry ", std::string(it.key()), " fails its checksum"));
    }
    visit(it.key(), *value);
  }
  if (it.status().ok()) return absl::OkStatus();
  return it.Error(absl::StrCat("meta entries ", std::string(prefix), "*"));
}

}  // namespace hexad::storage_node
