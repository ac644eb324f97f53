// A RocksDbSegmentStore with several tables below level 0, which RocksDB walks one by one: whatever
// table cannot be read, no read says OK and leaves something out.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/prng.h"
#include "storage-node/store/rocksdb_table_footer.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;

constexpr PgId kPg{1};
constexpr TimelineId kTimeline{1};
constexpr uint32_t kPages = 5;
constexpr uint64_t kBoxcars = 1000;
constexpr uint64_t kVersionsOfAPage = 60;
constexpr uint64_t kMetaEntries = 120;
constexpr size_t kValueBytes = 2000;

StoreOptions SmallTables() {
  StoreOptions options = SmallStore();
  options.table_bytes = 80 << 10;
  return options;
}

std::string Text(uint64_t seed) {
  Prng prng(seed);
  std::string text(kValueBytes, '\0');
  for (char& byte : text) byte = static_cast<char>('a' + prng.Below(26));
  return text;
}

class RocksDbTables : public testing::Test {
 protected:
  // The store of this directory holds: boxcars at 10, 20, ...; for each page an image at 1 and runs
  // after it; meta entries. The oldest tenth of the log was dropped.
  RocksDbTables() {
    Open();
    for (uint64_t i = 1; i <= kBoxcars; ++i) {
      Write({PutBoxcar{kPg, kTimeline, Lsn(i * 10), BytesRef::Own(Text(i))}});
    }
    for (uint32_t page = 0; page < kPages; ++page) {
      for (uint64_t lsn = 1; lsn <= kVersionsOfAPage; ++lsn) {
        const VersionKind kind = lsn == 1 ? VersionKind::kImage : VersionKind::kRun;
        Write({PutVersion{kPg, PageNo(page), kTimeline, Lsn(lsn), kind, Text(lsn)}});
      }
    }
    for (uint64_t i = 0; i < kMetaEntries; ++i) {
      Write({PutMeta{absl::StrCat("key", 1000 + i), Text(i)}});
    }
    INVARIANT(store_->Compact().ok());
    Write({DropLog{kPg, kTimeline, Lsn(kBoxcars)}});
    INVARIANT(store_->Flush().ok());
    store_.reset();
  }

  void Open() {
    auto opened = RocksDbSegmentStore::Open(directory_.path(), SmallTables());
    INVARIANT(opened.ok());
    store_ = *std::move(opened);
  }
  void Write(std::vector<StoreOp> ops) {
    const StoreBatch batch{std::move(ops)};
    INVARIANT(store_->Write({&batch}, Durability::kOrdered).ok());
  }

  // Each of these reads everything of its kind. OK: it was all there.
  absl::Status ScanLog() {
    uint64_t seen = 0;
    auto status = store_->ScanLog(kPg, kTimeline, Lsn::None(), [&](Lsn lsn, const BytesRef& bytes) {
      EXPECT_EQ(bytes.view(), Text(lsn.value() / 10)) << lsn;
      ++seen;
      return true;
    });
    boxcars_seen_ = seen;
    if (status.ok()) {
      EXPECT_EQ(seen, kBoxcars - kBoxcars / 10 + 1);
    }
    return status;
  }
  absl::Status ReadPages(std::span<const PageNo> pages,
                         const std::vector<LsnRange>& visible = {{kTimeline, Lsn::First(),
                                                                  Lsn::Max()}},
                         size_t seen = kVersionsOfAPage) {
    absl::Status worst;
    const auto read = store_->ReadVersions(kPg, pages, visible);
    for (const auto& versions : read) {
      if (versions.ok()) {
        EXPECT_EQ(versions->size(), seen);
      } else {
        worst = versions.status();
      }
    }
    return worst;
  }
  absl::Status FindFloors() {
    absl::Status worst;
    for (uint64_t i = kBoxcars / 10 + 1; i <= kBoxcars; i += 3) {
      const auto floor = store_->FloorBoxcar(kPg, kTimeline, Lsn(i * 10 + 5));
      if (floor.ok()) {
        EXPECT_EQ(*floor, Lsn(i * 10));
      } else {
        worst = floor.status();
      }
    }
    return worst;
  }
  absl::Status ScanMeta() {
    uint64_t seen = 0;
    auto status = store_->ScanMeta("key", [&](auto, auto) { ++seen; });
    if (status.ok()) {
      EXPECT_EQ(seen, kMetaEntries);
    }
    return status;
  }
  std::vector<absl::Status> ReadEverything() {
    std::vector<PageNo> pages;
    pages.reserve(kPages);
    for (uint32_t page = 0; page < kPages; ++page) pages.push_back(PageNo(page));
    std::vector<absl::Status> all = {ScanLog(), ReadPages(pages), FindFloors(), ScanMeta()};
    for (const PageNo& page : pages) all.push_back(ReadPages({&page, 1}));
    // Histories of many epochs: tables begin in them, and in the gaps between them.
    for (uint64_t step = 1; step <= 3; ++step) {
      std::vector<LsnRange> epochs;
      for (uint64_t lsn = kVersionsOfAPage; lsn > 0; lsn -= step)
        epochs.push_back({kTimeline, Lsn(lsn), Lsn(lsn)});
      all.push_back(ReadPages(pages, epochs, epochs.size()));
    }
    return all;
  }

  const std::string& path() const { return directory_.path(); }

  TemporaryDirectory directory_;  // outlives the store, which writes until it is closed
  std::unique_ptr<RocksDbSegmentStore> store_;
  uint64_t boxcars_seen_ = 0;
};

TEST_F(RocksDbTables, ABitFlippedInAnyBlockIsToldAndCostsLittle) {
  constexpr int64_t kStep = 30'001;  // one in each block of the log
  std::map<absl::StatusCode, int> told;
  const auto tables = FilesEnding(path(), ".sst");
  ASSERT_GT(tables.size(), 15u);
  for (const fs::path& table : tables) {
    const auto size = static_cast<int64_t>(fs::file_size(table));
    for (int64_t at = 20; at < size; at += kStep) {
      SCOPED_TRACE(absl::StrCat(table.filename().string(), " of ", size, " bytes at ", at));
      FlipBit(table, at);
      if (auto opened = RocksDbSegmentStore::Open(path(), SmallTables()); opened.ok()) {
        store_ = *std::move(opened);
        for (const absl::Status& status : ReadEverything()) {
          ++told[status.code()];
          EXPECT_TRUE(status.ok() || absl::IsDataLoss(status)) << status;
        }
        EXPECT_GE(boxcars_seen_, kBoxcars * 8 / 10) << "a table is a twentieth of the log";
        store_.reset();
      }
      FlipBit(table, at);
    }
  }
  EXPECT_GT(told[absl::StatusCode::kDataLoss], 50);
}

// RocksDB passes the damaged table in silence, and stands on the image, which a newer table has too.
TEST_F(RocksDbTables, ADamagedTableThatBeginsBetweenTwoEpochsIsTold) {
  const auto tables = FilesEnding(path(), ".sst");
  std::vector<PageNo> pages;
  Open();
  for (uint32_t page = 0; page < kPages; ++page) {
    pages.emplace_back(page);
    Write({PutVersion{kPg, PageNo(page), kTimeline, Lsn(1), VersionKind::kImage, Text(1)}});
  }
  ASSERT_TRUE(store_->Flush().ok());
  store_.reset();
  int told = 0;
  for (const fs::path& table : tables) {
    if (!fs::exists(table)) continue;  // the dropped log
    FlipBit(table, 100);
    // It refuses to open if its own entries are damaged.
    store_ = RocksDbSegmentStore::Open(path(), SmallTables()).value_or(nullptr);
    for (uint64_t gap = 2; store_ != nullptr && gap < kVersionsOfAPage; ++gap) {
      const std::vector<LsnRange> epochs = {{kTimeline, Lsn(gap + 1), Lsn::Max()},
                                            {kTimeline, Lsn(1), Lsn(gap - 1)}};
      told += absl::IsDataLoss(ReadPages(pages, epochs, kVersionsOfAPage - 1)) ? 1 : 0;
    }
    store_.reset();
    FlipBit(table, 100);
  }
  EXPECT_GT(told, 0);
}

// RocksDB 7.8 forgets an error when it seeks past a range deletion in an older table.
class BehindARangeDeletion : public RocksDbTables {
 protected:
  static constexpr TimelineId kOther{2};
  static constexpr PageNo kRepaired{110};
  static constexpr int64_t kFooterBytes = kTableFooterBytes;

  BehindARangeDeletion() {
    Open();
    for (const PageNo page : {PageNo(50), kRepaired}) {
      Write({PutVersion{kPg, page, kOther, Lsn(1), VersionKind::kImage, Text(0)}});
    }
    INVARIANT(store_->Compact().ok());
    Write({DropPage{kPg, kRepaired, kOther}});
    for (uint32_t page = 100; page < 132; ++page) {
      if (page > 100) pages_.emplace_back(page);
      Write({PutVersion{kPg, PageNo(page), kOther, Lsn(2), VersionKind::kImage, Text(page)}});
    }
    INVARIANT(store_->Flush().ok());
    store_.reset();
    newest_ = std::ranges::max(FilesEnding(path(), ".sst"));
  }

  // ReadPages also checks that each page that it gets is whole.
  absl::Status Read(std::span<const PageNo> pages) {
    return ReadPages(pages, {{kOther, Lsn::First(), Lsn::Max()}}, 1);
  }
  absl::Status Scan() {
    return store_->ScanKeys(kPg, kOther, [](auto, auto) { return true; });
  }

  std::vector<PageNo> pages_;
  fs::path newest_;
};

TEST_F(BehindARangeDeletion, ADamagedBlockIsTold) {
  int failed = 0;
  for (int64_t at = 7'000; at < 30'000; at += 4'000) {
    SCOPED_TRACE(at);
    FlipBit(newest_, at);
    Open();
    EXPECT_TRUE(absl::IsDataLoss(Read(pages_)));
    EXPECT_TRUE(absl::IsDataLoss(Scan()));
    failed += absl::IsDataLoss(Read({&kRepaired, 1})) ? 1 : 0;
    store_.reset();
    FlipBit(newest_, at);
  }
  EXPECT_GT(failed, 0);
}

TEST_F(BehindARangeDeletion, ATableThatIsCutWhileOpenIsTold) {
  Open();
  ASSERT_EQ(Read({&pages_.back(), 1}), absl::OkStatus());  // caches the index
  fs::resize_file(newest_, 10'000);
  EXPECT_TRUE(absl::IsDataLoss(Read(pages_)));
  EXPECT_TRUE(absl::IsDataLoss(Scan()));
}

// RocksDB opens 16 tables when it starts, here those of the log, and the others at their first read.
TEST_F(BehindARangeDeletion, ADamagedFooterOfATableThatIsNotYetOpenIsReported) {
  const PageNo page(100);  // no table below level 0 begins here, so WholeIterator probes none
  Open();
  for (uint64_t i = 1; i <= 2 * kBoxcars; ++i) {
    Write({PutBoxcar{kPg, kOther, Lsn(i), BytesRef::Own(Text(i))}});
  }
  Write({DropPage{kPg, page, kOther}});
  ASSERT_TRUE(store_->Flush().ok());
  const auto before = FilesEnding(path(), ".sst");
  Write({PutVersion{kPg, page, kOther, Lsn(3), VersionKind::kImage, "page"}});
  ASSERT_TRUE(store_->Flush().ok());
  store_.reset();
  fs::path table;  // a compaction of the log may have written larger ones
  for (const fs::path& file : FilesEnding(path(), ".sst")) {
    if (file > before.back() && fs::file_size(file) < kValueBytes) table = file;
  }
  int failed = 0;
  for (int64_t at = -kFooterBytes; at < 0; ++at) {
    SCOPED_TRACE(at);
    FlipBit(table, at);
    Open();
    int versions = 0;
    const absl::Status read =
        store_->ScanVersions({kPg, kOther, PageNo(99), Lsn::Max(), page},
                             [&](auto, const auto&) { return ++versions > 0; });
    EXPECT_TRUE(read.ok() ? versions == 1 : absl::IsDataLoss(read)) << read;
    EXPECT_EQ(Read({&page, 1}).code(), read.code());
    failed += read.ok() ? 0 : 1;
    store_.reset();
    FlipBit(table, at);
  }
  EXPECT_GE(failed, 13) << "the checksum type, the version and the magic number have 13 bytes";
}

// A scan uses no filter, so it shows whether the versions are intact.
TEST_F(BehindARangeDeletion, DamageAfterTheDataFailsNoIntactPageAndHidesNone) {
  int intact = 0;
  const auto end = static_cast<int64_t>(fs::file_size(newest_)) - kFooterBytes;
  for (int64_t at = 32 * static_cast<int64_t>(kValueBytes + 30); at < end; at += 41) {
    SCOPED_TRACE(at);
    FlipBit(newest_, at);
    store_ = RocksDbSegmentStore::Open(path(), SmallTables()).value_or(nullptr);
    if (store_ != nullptr) {
      const absl::Status read = Read({&kRepaired, 1});
      if (Scan().ok()) {
        EXPECT_EQ(read, absl::OkStatus());
        ++intact;
      }
    }
    store_.reset();
    FlipBit(newest_, at);
  }
  EXPECT_GT(intact, 0);
}

// Below level 0, a table's filter is not read until a lookup needs it.
TEST_F(RocksDbTables, ADamagedFilterFailsNoPage) {
  Open();
  const auto before = FilesEnding(path(), ".sst");
  constexpr TimelineId kOther{2};
  for (uint32_t page = 0; page < 1000; ++page) {
    Write({PutVersion{kPg, PageNo(page), kOther, Lsn(1), VersionKind::kImage, "page"}});
  }
  ASSERT_TRUE(store_->Compact().ok());
  store_.reset();
  int intact = 0;
  for (const fs::path& table : FilesEnding(path(), ".sst")) {
    const auto size = static_cast<int64_t>(fs::file_size(table));
    if (std::ranges::count(before, table) > 0) continue;
    for (const int64_t at : {size - 2'000, size - 2'500}) {
      if (at < 0) continue;
      FlipBit(table, at);
      store_ = RocksDbSegmentStore::Open(path(), SmallTables()).value_or(nullptr);
      if (store_ != nullptr &&
          store_->ScanKeys(kPg, kOther, [](auto, auto) { return true; }).ok()) {
        const PageNo page(900);
        EXPECT_EQ(ReadPages({&page, 1}, {{kOther, Lsn(1), Lsn(1)}}, 1), absl::OkStatus());
        ++intact;
      }
      store_.reset();
      FlipBit(table, at);
    }
  }
  EXPECT_GT(intact, 0);
}

// Neighbouring pages are read in one pass over the tables.
class NeighbouringPages : public RocksDbTables {
 protected:
  static constexpr uint32_t kFirst = 100;
  static constexpr uint32_t kCount = 400;
  static constexpr uint64_t kLastLsn = 12;

  // Pages with no, few and many versions, some of them deleted, in two levels and the memtable.
  NeighbouringPages() {
    Open();
    for (int layer = 0; layer < 4; ++layer) {
      for (int i = 0; i < 600; ++i) {
        const PageNo page(kFirst + static_cast<uint32_t>(prng_.Below(1 + prng_.Below(kCount))));
        const Lsn lsn(1 + prng_.Below(kLastLsn));
        const auto kind = prng_.Below(4) == 0 ? VersionKind::kImage : VersionKind::kRun;
        if (i % 100 == 99) {
          Write({DropPage{kPg, page, kTimeline, 3}});
        } else if (i % 5 == 4) {
          Write({DropVersion{kPg, page, kTimeline, lsn}});
        } else {
          Write({PutVersion{kPg, page, kTimeline, lsn, kind, Text(prng_.Next()).substr(0, 500)}});
        }
      }
      if (layer == 0) INVARIANT(store_->Compact().ok());
      if (layer < 3) INVARIANT(store_->Flush().ok());
    }
  }

  static std::string Describe(const SegmentStore::Versions& versions) {
    if (!versions.ok()) return absl::StatusCodeToString(versions.status().code());
    std::string text;
    for (const PageVersion& version : *versions) {
      absl::StrAppend(&text, version.lsn.value(), "=", std::string(version.bytes.view(), 0, 8),
                      " ");
    }
    return text;
  }

  // Returns how many pages were unreadable.
  int ExpectSameAsOneByOne() {
    int failed = 0;
    for (uint32_t next = kFirst; next < kFirst + kCount;) {
      std::vector<PageNo> pages;
      for (; pages.size() < 20; next += prng_.Below(4) == 0 ? 2 : 1) pages.emplace_back(next);
      std::vector<LsnRange> visible;
      for (uint64_t last = kLastLsn; last > 0 && (visible.empty() || prng_.Below(4) > 0);) {
        const uint64_t first = 1 + prng_.Below(last);
        visible.push_back({kTimeline, Lsn(first), Lsn(last)});
        last = prng_.Below(first);
      }
      const auto together = store_->ReadVersions(kPg, pages, visible);
      for (size_t i = 0; i < pages.size(); ++i) {
        const auto alone = store_->ReadVersions(kPg, pages[i], visible);
        if (!alone.ok()) ++failed;
        // The pass may succeed without a damaged block that the search of one page reads.
        if (alone.ok() || !together[i].ok()) {
          EXPECT_EQ(Describe(together[i]), Describe(alone)) << "page " << pages[i].value();
        }
        const auto [known, is_new] = intact_.try_emplace({pages[i], next}, Describe(together[i]));
        if (together[i].ok()) {
          EXPECT_EQ(Describe(together[i]), known->second) << "page " << pages[i].value();
        }
      }
    }
    return failed;
  }

  Prng prng_{7};
  std::map<std::pair<PageNo, uint32_t>, std::string> intact_;
};

TEST_F(NeighbouringPages, ReadTogetherAsOneByOne) {
  for (int round = 0; round < 20; ++round) {
    intact_.clear();
    EXPECT_EQ(ExpectSameAsOneByOne(), 0);
  }
}

TEST_F(NeighbouringPages, DamageFailsOnlyItsPagesAndChangesNone) {
  ASSERT_TRUE(store_->Flush().ok());
  prng_ = Prng(1);
  ASSERT_EQ(ExpectSameAsOneByOne(), 0);
  store_.reset();
  int failed = 0;
  for (const fs::path& table : FilesEnding(path(), ".sst")) {
    for (const int64_t at : {100, 30'000}) {
      if (!fs::exists(table) || static_cast<int64_t>(fs::file_size(table)) < 2 * at) continue;
      FlipBit(table, at);
      // It refuses to open if its own entries are damaged.
      store_ = RocksDbSegmentStore::Open(path(), SmallTables()).value_or(nullptr);
      prng_ = Prng(1);
      if (store_ != nullptr) failed += ExpectSameAsOneByOne();
      store_.reset();
      if (fs::exists(table)) FlipBit(table, at);
    }
  }
  EXPECT_GT(failed, 10);
}

TEST_F(RocksDbTables, WithoutDescriptorsNoReadSaysOkAndLeavesSomethingOut) {
  Open();
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  rlimit none = limit;
  none.rlim_cur = 3;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  const std::vector<absl::Status> without = ReadEverything();
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  int failed = 0;
  for (const absl::Status& status : without) {
    EXPECT_TRUE(status.ok() || absl::IsUnavailable(status)) << status;
    failed += status.ok() ? 0 : 1;
  }
  EXPECT_GT(failed, 0);
  for (const absl::Status& status : ReadEverything()) EXPECT_EQ(status, absl::OkStatus());
}

// A compaction that cannot read its input must not replace it by what it could read.
TEST_F(RocksDbTables, ACompactionWithADamagedInputKeepsTheInput) {
  for (const fs::path& table : FilesEnding(path(), ".sst")) {
    FlipBit(table, 100);
    Open();
    Write({PutBoxcar{kPg, kTimeline, Lsn(405), BytesRef::Own(Text(40))},
           PutBoxcar{kPg, kTimeline, Lsn(kBoxcars * 10 - 5), BytesRef::Own(Text(kBoxcars - 1))}});
    store_->Compact().IgnoreError();
    EXPECT_TRUE(fs::exists(table)) << table;
    store_.reset();
    FlipBit(table, 100);
    break;
  }
}

}  // namespace
}  // namespace hexad::storage_node
