// What cleared pages held is given back: not before the GC floor has passed their clear, and then
// without anybody writing them again.
#include "storage-node/log/cleared_pages.h"

#include <rapidcheck.h>

#include <set>

#include "storage-node/log/timeline_log.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

constexpr int kFilePages = 8;  // pages 1 to 8 hold a file

// A node with a file on it, coalesced, and then removed.
struct Cleared : NodeUnderTest {
  Lsn last;

  Cleared() {
    Open();
    for (int page = 1; page <= kFilePages; ++page) Write(page, std::string(kTestPageSize, 'x'));
    Coalesce(Lsn(1));
  }

  void Add(quorum::RecordKind kind, int page, std::string_view payload) {
    const PageNo number(static_cast<uint32_t>(page));
    quorum::BoxcarBuilder builder(timeline, pg, Epoch(1));
    quorum::RecordView record;
    record.volume_prev = record.pg_prev = last;
    record.lsn = last = last.Next();
    record.page = number;
    if (kind != quorum::RecordKind::kNewPage) record.page_prev = page_tail[number];
    record.epoch_number = 1;
    record.kind = kind;
    record.flags = quorum::RecordFlags::kAll;
    record.commit_time = CommitTime(1);
    record.payload = payload;
    builder.Add(record);
    page_tail[number] = last;
    Ask(Append(builder.Seal(Lsn(), Lsn())));
  }
  void Write(int page, const std::string& bytes) {
    std::string delta;
    quorum::AppendDeltaRange(0, bytes, delta);
    Add(quorum::RecordKind::kDelta, page, delta);
  }
  void Remove() {
    for (int page = 1; page <= kFilePages; ++page) Add(quorum::RecordKind::kNewPage, page, {});
  }

  // Nobody reads below `floor` any more.
  void Raise(Lsn floor) {
    Ask(Tell(Epoch(1), last, floor));
    Tick();
  }
  void Coalesce(Lsn floor) {
    Raise(floor);
    while (!coalesces.empty()) RunCoalesce();
  }
  void Restart() {
    store.Sync();
    coalesces.clear();
    ASSERT_TRUE(Start().ok());
  }

  std::string At(int page, Lsn read_point) {
    const PageNo number(static_cast<uint32_t>(page));
    const auto read = Read(ReadOf(Epoch(1), number, read_point, Lsn()));
    if (!read.ok()) return read.status().ToString();
    const std::string_view bytes = read->page.view();
    return std::string(bytes.substr(0, bytes.find('\0')));
  }
  // How many bytes the page store has of the file's pages.
  size_t Held() const {
    size_t bytes = 0;
    for (uint32_t page = 1; page <= kFilePages; ++page) {
      for (Lsn last = Lsn::Max(); !last.IsNone();) {
        const auto part = store.ReadVersions(pg, PageNo(page), {{timeline, Lsn::First(), last}});
        EXPECT_TRUE(part.ok());
        for (const PageVersion& version : *part) bytes += version.bytes.size();
        last = part->empty() ? Lsn::None() : part->front().lsn.Prev();
      }
    }
    return bytes;
  }
};

const std::string kOld(kTestPageSize, 'x');  // NOLINT(cert-err58-cpp)

TEST(ClearedPages, GiveStorageBackOnceTheFloorHasPassedThem) {
  Cleared node;
  const Lsn before = node.last;
  node.Remove();
  node.Coalesce(before);
  EXPECT_GE(node.Held(), kFilePages * kTestPageSize);
  EXPECT_EQ(node.At(3, before), kOld) << "the past can still be read";
  EXPECT_EQ(node.At(3, node.last), "");
  EXPECT_TRUE(node.coalesces.empty());

  node.Raise(node.last.Prev());
  EXPECT_TRUE(node.coalesces.empty()) << "one of them can still be read";
  node.Raise(node.last);
  ASSERT_EQ(node.coalesces.size(), 1u) << "and nobody wrote anything";
  node.RunCoalesce();
  EXPECT_EQ(node.Held(), 0u);
  for (int page = 1; page <= kFilePages; ++page) EXPECT_EQ(node.At(page, node.last), "");
  node.Tick();
  EXPECT_TRUE(node.coalesces.empty()) << "that is all";
  node.store.Sync();
  for (const VersionPlace& place : node.store.VersionPlaces()) {
    EXPECT_NE(place.page, kClearedPages);
  }

  // What follows is written on zeros, whether it knows of the clear or not.
  node.Write(3, "new");
  node.Add(quorum::RecordKind::kNewPage, 4, {});
  node.Write(4, "newer");
  EXPECT_EQ(node.At(3, node.last), "new");
  EXPECT_EQ(node.At(4, node.last), "newer");
  node.Coalesce(node.last);
  EXPECT_EQ(node.At(3, node.last), "new");
  EXPECT_EQ(node.At(4, node.last), "newer");
}

TEST(ClearedPages, WaitForTheFloorOverARestart) {
  for (int writes = 0; writes <= 2; ++writes) {
    Cleared node;
    const Lsn before = node.last;
    node.Remove();
    node.Coalesce(before);
    node.Restart();
    EXPECT_EQ(node.At(3, before), kOld);
    EXPECT_EQ(node.At(3, node.last), "");
    node.Raise(node.last);
    ASSERT_EQ(node.coalesces.size(), 1u);
    node.RunCoalesce(writes);  // and dies
    node.Restart();
    node.Coalesce(node.last);
    EXPECT_EQ(node.Held(), 0u) << writes;
    EXPECT_EQ(node.At(3, node.last), "");
  }
}

TEST(ClearedPages, KeepWhatWasWrittenAfterwards) {
  Cleared node;
  const Lsn before = node.last;
  node.Remove();
  const Lsn removed = node.last;
  node.Write(2, "in the same coalescing");
  node.Coalesce(before);
  node.Write(3, "in a later one");
  node.Coalesce(before);
  node.Write(4, "in the hot log");
  const auto check = [&] {
    EXPECT_EQ(node.At(2, node.last), "in the same coalescing");
    EXPECT_EQ(node.At(3, node.last), "in a later one");
    EXPECT_EQ(node.At(4, node.last), "in the hot log");
    for (int page = 1; page <= kFilePages; ++page) EXPECT_EQ(node.At(page, removed), "");
  };
  check();
  EXPECT_GE(node.Held(), kFilePages * kTestPageSize);
  node.Coalesce(removed);
  EXPECT_LT(node.Held(), 500u);
  check();
}

// A PG that held nothing but this file gets no more log.
TEST(ClearedPages, AreNotLeftInALogThatNobodyWritesTo) {
  Cleared node;
  node.options.coalesce_at_bytes = 1 << 20;
  node.Restart();
  const Lsn before = node.last;
  node.Remove();
  node.Raise(before);
  EXPECT_TRUE(node.coalesces.empty()) << "they may as well wait there";
  EXPECT_EQ(node.At(3, before), kOld);
  node.Raise(node.last);
  ASSERT_EQ(node.coalesces.size(), 1u);
  node.RunCoalesce();
  EXPECT_EQ(node.Held(), 0u);
  EXPECT_EQ(node.At(3, node.last), "");
}

// --- in steps ------------------------------------------------------------------------------------

quorum::Boxcar BoxcarOf(uint64_t first, uint64_t last) {
  quorum::Boxcar boxcar;
  boxcar.header.first_lsn = Lsn(first);
  boxcar.header.last_lsn = Lsn(last);
  return boxcar;
}

TEST(ClearedPages, AreTakenInStepsOfSoMany) {
  HotClears hot;
  std::vector<quorum::Boxcar> boxcars;
  for (uint64_t first = 1; first <= 100'000; first += 1000) {
    boxcars.push_back(BoxcarOf(first, first + 999));
    hot.Add(boxcars.back().header, first == 1 ? 0 : 1000);
  }
  const auto stretches = hot.Above(Lsn(5500), boxcars);
  ASSERT_EQ(stretches.size(), 19u);  // of 95 boxcars
  EXPECT_EQ(stretches[0], (ClearedStretch{Lsn(10'000), 5000}));
  EXPECT_EQ(stretches.back(), (ClearedStretch{Lsn(100'000), 5000}));
  EXPECT_TRUE(PassedBy(Lsn(9999), stretches).empty());
  EXPECT_EQ(PassedBy(Lsn(14'999), stretches).size(), 1u);
  EXPECT_EQ(PassedBy(Lsn(100'000), stretches).size(), 4u) << "the rest is for the next step";

  EXPECT_TRUE(hot.HasMoreThan(3999, Lsn(5000)));
  EXPECT_FALSE(hot.HasMoreThan(4000, Lsn(5999)));
  EXPECT_EQ(hot.Of(Lsn(1)), 0u);
  EXPECT_EQ(hot.Of(Lsn(1001)), 1000u);
  for (const auto& boxcar : boxcars) hot.Forget(boxcar.header.first_lsn);
  EXPECT_FALSE(hot.HasMoreThan(0, Lsn::Max()));
}

// A large file is removed at once: other log is coalesced between the steps.
TEST(ClearedPages, LeaveTheHotLogInStepsToo) {
  constexpr uint64_t kBoxcars = 8;
  constexpr uint64_t kEach = kPagesOfStep / 4;
  const TimelineId timeline(1);
  TimelineLog log(timeline, quorum::PgPath::Root(timeline).Fork(Epoch(1), Lsn(), Lsn(1), Lsn()),
                  {});
  Lsn last;
  for (uint64_t i = 0; i < kBoxcars; ++i) {
    quorum::BoxcarBuilder builder(timeline, PgId(1), Epoch(1));
    for (uint64_t page = 0; page < kEach; ++page) {
      quorum::RecordView record;
      record.volume_prev = record.pg_prev = last;
      record.lsn = last = last.Next();
      record.page = PageNo(static_cast<uint32_t>(i * kEach + page));
      record.epoch_number = 1;
      record.kind = quorum::RecordKind::kNewPage;
      builder.Add(record);
    }
    ASSERT_EQ(log.Load(builder.Seal(Lsn(), Lsn())), TimelineLog::Fit::kNew);
  }
  log.HearVdl(Epoch(1), last);
  EXPECT_FALSE(log.HidesCleared(kTestPageSize)) << "the floor is below";
  log.HearPgmrpl(last);
  for (uint64_t step = 1; step <= 2; ++step) {
    EXPECT_TRUE(log.HidesCleared(kTestPageSize));
    const auto plan = log.PlanCoalesce();
    ASSERT_TRUE(plan.has_value());
    EXPECT_EQ(plan->up_to, Lsn(step * kPagesOfStep));
    EXPECT_TRUE(plan->cleared.empty()) << "nothing waits";
    log.CoalesceStarted(*plan);
    log.CoalesceDone(plan->up_to);
  }
  EXPECT_FALSE(log.HidesCleared(kTestPageSize));
  EXPECT_FALSE(log.PlanCoalesce().has_value());
}

TEST(ClearedPages, EntriesComeBackAsTheyWere) {
  EXPECT_TRUE(rc::check("any pages", [] {
    CoalescePlan plan;
    plan.cleared = {{Lsn(10), 1000}};
    ClearedEntries entries(plan);
    std::set<PageNo> pages;
    for (int i = *rc::gen::inRange(1, 50); i > 0; --i) {
      const auto first = *rc::gen::oneOf(rc::gen::inRange<uint32_t>(0, 40),
                                         rc::gen::inRange<uint32_t>(0, 0xfffffff0));
      for (uint32_t run = *rc::gen::inRange(1, 10); run > 0; --run) {
        pages.insert(PageNo(first + run));
      }
    }
    for (const PageNo page : pages) entries.Add(page, Lsn(5));
    StoreBatch batch;
    entries.Put(batch);
    RC_ASSERT(batch.ops.size() == 1U);
    const std::string bytes = std::get<PutVersion>(batch.ops[0]).bytes;
    const auto read = DecodeClearedPages(bytes, pages.size());
    RC_ASSERT(read.ok());
    RC_ASSERT(*read == std::vector<PageNo>(pages.begin(), pages.end()));
    RC_ASSERT(!DecodeClearedPages(bytes, pages.size() - 1).ok());
    RC_ASSERT(!DecodeClearedPages(bytes.substr(0, bytes.size() - 1), pages.size()).ok());
  }));
  EXPECT_FALSE(DecodeClearedPages("", 1).ok());
  std::string beyond("\1", 1);
  AppendVarint(beyond, 0xffffffff);
  AppendVarint(beyond, 2);
  EXPECT_FALSE(DecodeClearedPages(beyond, 10).ok());
}

}  // namespace
}  // namespace hexad::storage_node
