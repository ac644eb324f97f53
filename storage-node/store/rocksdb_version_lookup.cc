#include "storage-node/store/rocksdb_version_lookup.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage-node/store/rocksdb_iterator.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

struct PagePlace {
  PgId pg;
  PageNo page;
};

// The keys of a page's versions in these positions of the log.
KeyRange KeysOf(const PagePlace& place, const LsnRange& range) {
  KeyRange keys{VersionKey(place.pg, place.page, range.timeline, range.last),
                VersionKey(place.pg, place.page, range.timeline, range.first)};
  keys.end.push_back('\0');  // the oldest version itself is in the range
  return keys;
}

// Ranges of keys that hold all of these, which are told newest first: one for each timeline.
void AddSpans(const PagePlace& place, std::span<const LsnRange> visible,
              std::vector<KeyRange>& spans) {
  for (auto newest = visible.begin(); newest != visible.end();) {
    const auto next = std::find_if(newest, visible.end(), [&](const LsnRange& range) {
      return range.timeline != newest->timeline;
    });
    spans.push_back(KeysOf(place, {newest->timeline, std::prev(next)->first, newest->last}));
    newest = next;
  }
}

SegmentStore::Versions VersionsOf(const PagePlace& place, std::span<const LsnRange> visible,
                                  WholeIterator& it) {
  std::vector<PageVersion> newest_first;
  const auto damaged = [&](TimelineId timeline, const char* why) {
    return absl::StrCat("page ", place.page.value(), " of PG ", place.pg.value(), ", timeline ",
                        timeline.value(), why);
  };
  bool at_image = false;
  for (auto range = visible.begin(); range != visible.end();) {
    const TimelineId timeline = range->timeline;
    it.Advance(KeysOf(place, *range));
    for (; it.Valid(); it.Next()) {
      const auto version = OpenVersion(it.key(), it.value());
      if (it.key().size() != kVersionKeyBytes || !version) {
        return absl::DataLossError(damaged(timeline, ": a version fails its checksum"));
      }
      newest_first.push_back(PageVersion{timeline, LsnOfVersionKey(it.key()), version->kind,
                                         BytesRef::Own(std::string(version->bytes))});
      at_image = IsImage(ValueKind(version->kind));
      if (at_image) break;  // before Next(), which would read one more block
    }
    if (!it.status().ok()) return it.Error(damaged(timeline, ""));
    ++range;
    if (at_image) break;
    // A history may have a thousand ranges, and a page that was written long ago lies in none of the
    // newer ones: those are passed without a look.
    const std::optional<Lsn> older = it.NextOlder();
    while (older.has_value() && range != visible.end() && range->timeline == timeline &&
           range->first > *older) {
      ++range;
    }
  }
  std::reverse(newest_first.begin(), newest_first.end());
  return newest_first;
}

// Many neighbouring pages of one timeline, as in a bulk load or a scan.
bool IsDense(std::span<const PageNo> pages, std::span<const LsnRange> visible) {
  constexpr size_t kMinPages = 16;
  return pages.size() >= kMinPages && std::ranges::is_sorted(pages) &&
         pages.back().value() - pages.front().value() < 2 * pages.size() && !visible.empty() &&
         std::ranges::count(visible, visible.front().timeline, &LsnRange::timeline) ==
             std::ssize(visible);
}

// One pass, instead of a search of every table's filter for each page. It also reads other pages'
// blocks, so it gives up after an error, and where RocksDB could hide one.
std::optional<std::vector<SegmentStore::Versions>> ReadInOnePass(
    const RocksDbDatabase& database, PgId pg, std::span<const PageNo> pages,
    std::span<const LsnRange> visible) {
  constexpr uint64_t kMaxDeletedKeys = 256;  // per step; more are an error
  const LsnRange all{visible.front().timeline, Lsn::None(), Lsn::Max()};
  const KeyRange keys{KeysOf({pg, pages.front()}, all).begin, KeysOf({pg, pages.back()}, all).end};
  Bounds bounds(keys);
  bounds.options().total_order_seek = true;
  bounds.options().fill_cache = false;
  bounds.options().max_skippable_internal_keys = kMaxDeletedKeys;
  WholeIterator it(database, kPagesFamily, bounds.options(), {keys});
  if (it.spans_tables()) return std::nullopt;
  std::vector<SegmentStore::Versions> read;
  read.reserve(pages.size());
  for (const PageNo page : pages) {
    read.push_back(VersionsOf({pg, page}, visible, it));
    if (!it.status().ok()) return std::nullopt;
  }
  return read;
}

// For a second attempt: a damaged filter must not fail an intact page.
SegmentStore::Versions ReadWithoutFilters(const RocksDbDatabase& database, const PagePlace& place,
                                          std::span<const LsnRange> visible) {
  rocksdb::ReadOptions options;
  options.total_order_seek = true;
  options.fill_cache = false;
  std::vector<KeyRange> keys;
  AddSpans(place, visible, keys);
  WholeIterator it(database, kPagesFamily, options, keys);
  return VersionsOf(place, visible, it);
}

// With one iterator, which costs more to make than to move; with another one after an error.
std::vector<SegmentStore::Versions> ReadPageByPage(const RocksDbDatabase& database, PgId pg,
                                                   std::span<const PageNo> pages,
                                                   std::span<const LsnRange> visible) {
  std::vector<SegmentStore::Versions> read;
  read.reserve(pages.size());
  rocksdb::ReadOptions options;
  options.prefix_same_as_start = true;
  options.fill_cache = pages.size() <= SegmentStore::kMaxCachedPages;
  std::unique_ptr<WholeIterator> it;
  for (size_t i = 0; i < pages.size(); ++i) {
    if (it == nullptr) {
      std::vector<KeyRange> keys;
      for (const PageNo page : pages.subspan(i)) AddSpans({pg, page}, visible, keys);
      it = std::make_unique<WholeIterator>(database, kPagesFamily, options, keys);
    }
    read.push_back(VersionsOf({pg, pages[i]}, visible, *it));
    if (it->status().ok()) continue;
    it.reset();
    if (absl::IsDataLoss(read.back().status())) {
      read.back() = ReadWithoutFilters(database, {pg, pages[i]}, visible);
    }
  }
  return read;
}

}  // namespace

std::vector<SegmentStore::Versions> LookUpVersions(const RocksDbDatabase& database, PgId pg,
                                                   std::span<const PageNo> pages,
                                                   std::span<const LsnRange> visible) {
  if (IsDense(pages, visible)) {
    if (auto read = ReadInOnePass(database, pg, pages, visible)) return *std::move(read);
  }
  return ReadPageByPage(database, pg, pages, visible);
}

}  // namespace hexad::storage_node
