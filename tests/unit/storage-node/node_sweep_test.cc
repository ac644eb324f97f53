// The sweep at a whole node: old versions go once the GC floor has passed them, without further writes.
#include "quorum/base/prng.h"
#include "storage-node/log/garbage_forecast.h"
#include "storage-node/log/page_gc.h"
#include "tests/unit/clone_on_a_node.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

constexpr int kFilePages = 8;  // pages 1 to 8 hold a file

// A page that LZ4 does not shrink, without a zero byte.
std::string Incompressible(uint64_t seed) {
  Prng prng(seed);
  std::string page(kTestPageSize, '\0');
  for (char& byte : page) byte = static_cast<char>(1 + prng.Below(255));
  return page;
}

// A node with a file on it, coalesced, and then removed.
struct NodeWithFile : NodeUnderTest {
  Lsn last;

  NodeWithFile() {
    Open();
    for (int page = 1; page <= kFilePages; ++page) Write(page, Incompressible(1));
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
    Sweep();
  }
  void Overwrite(char letter) {
    for (int page = 1; page <= kFilePages; ++page) {
      Add(quorum::RecordKind::kPageImage, page, std::string(kTestPageSize, letter));
    }
  }
  // Until the node sees that nothing changes.
  void Rest(Lsn floor) {
    Coalesce(floor);
    Sweep();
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

const std::string kOld = Incompressible(1);  // NOLINT(cert-err58-cpp)

TEST(ClearedPages, GiveStorageBackOnceTheFloorHasPassedThem) {
  NodeWithFile node;
  const Lsn before = node.last;
  node.Remove();
  node.Coalesce(before);
  EXPECT_GE(node.Held(), kFilePages * kTestPageSize);
  EXPECT_EQ(node.At(3, before), kOld) << "the past can still be read";
  EXPECT_EQ(node.At(3, node.last), "");
  EXPECT_TRUE(node.coalesces.empty());

  node.Rest(node.last.Prev());
  EXPECT_EQ(node.At(kFilePages, node.last.Prev()), kOld);
  EXPECT_LT(node.Held(), 2 * kTestPageSize);
  node.Rest(node.last);
  EXPECT_EQ(node.Held(), 0u);
  for (int page = 1; page <= kFilePages; ++page) EXPECT_EQ(node.At(page, node.last), "");
  EXPECT_EQ(node.Sweep(), 0) << "an idle timeline is not scanned again";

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
  for (int writes = 0; writes <= kFilePages + 1; ++writes) {
    NodeWithFile node;
    const Lsn before = node.last;
    node.Remove();
    node.Coalesce(before);
    node.Restart();
    EXPECT_EQ(node.At(3, before), kOld);
    EXPECT_EQ(node.At(3, node.last), "");
    node.Raise(node.last);
    node.Tick(node.options.sweep_every);
    ASSERT_EQ(node.coalesces.size(), 1u);
    node.RunCoalesce(writes);  // and dies
    node.Restart();
    if (writes == 0) {
      EXPECT_EQ(node.At(1, before), kOld);
    } else {
      EXPECT_TRUE(node.At(1, before).starts_with("OUT_OF_RANGE")) << writes;
    }
    node.Coalesce(node.last);
    EXPECT_EQ(node.Held(), 0u) << writes;
    EXPECT_EQ(node.At(3, node.last), "");
  }
}

TEST(ClearedPages, KeepWhatWasWrittenAfterwards) {
  NodeWithFile node;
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
  NodeWithFile node;
  node.options.coalesce_at_bytes = 1 << 20;
  node.Restart();
  const Lsn before = node.last;
  node.Remove();
  node.Raise(before);
  EXPECT_TRUE(node.coalesces.empty()) << "they may as well wait there";
  EXPECT_EQ(node.At(3, before), kOld);
  node.Raise(node.last);
  EXPECT_EQ(node.Sweep(), 2) << "a coalescing and a sweep";
  EXPECT_EQ(node.Held(), 0u);
  EXPECT_EQ(node.At(3, node.last), "");
}

constexpr size_t kImageBytes = kFilePages * (kTestPageSize + quorum::kRecordHeaderBytes);

TEST(NodeSweep, LeavesOneCopyOfAFileThatWasWrittenFourTimes) {
  NodeWithFile node;
  for (const char letter : {'a', 'b', 'c'}) node.Overwrite(letter);
  const Lsn third = node.last;
  node.Overwrite('d');
  node.Rest(Lsn(1));
  EXPECT_GT(node.Held(), 4 * kImageBytes);
  node.Rest(third);
  EXPECT_EQ(node.Held(), 2 * kImageBytes);
  EXPECT_EQ(node.At(1, third), std::string(kTestPageSize, 'c'));
  const TimelineUsage usage = node.core->Describe(node.now).at(0).usage.value();
  EXPECT_NEAR(usage.live_bytes, kImageBytes, 200);  // and the chain index
  EXPECT_NEAR(usage.history_bytes, kImageBytes, 200);
  EXPECT_EQ(usage.held_bytes + usage.clone_bytes, 0U);
  node.Rest(node.last);
  EXPECT_EQ(node.Held(), kImageBytes);
  EXPECT_EQ(node.At(1, node.last), std::string(kTestPageSize, 'd'));
}

TEST(NodeSweep, DropsTruncatedPages) {
  NodeWithFile node;
  node.Add(quorum::RecordKind::kTruncate, 0, {});
  node.Coalesce(node.last);
  EXPECT_EQ(node.Held(), 0U);
  EXPECT_EQ(node.At(1, node.last), "");
}

TEST(NodeSweep, ReplacesLongChainsOnlyAtRest) {
  NodeWithFile node;
  for (int page = 1; page <= kFilePages; ++page) node.Write(page, Incompressible(2));
  node.Rest(Lsn(1));
  node.Coalesce(node.last);
  EXPECT_GE(node.Held(), 2 * kImageBytes);
  EXPECT_EQ(node.Sweep(), 1);
  EXPECT_EQ(node.Held(), kFilePages * kTestPageSize);
  EXPECT_EQ(node.At(1, node.last), Incompressible(2));
  EXPECT_EQ(node.Sweep(), 0);
}

TEST(NodeSweep, CompressesTheImagesThatItBuilds) {
  NodeWithFile node;
  const std::string text(kTestPageSize, 'y');
  for (int page = 1; page <= kFilePages; ++page) node.Write(page, text);
  node.Rest(Lsn(1));
  node.Rest(node.last);
  EXPECT_LT(node.Held(), kFilePages * kTestPageSize / 10);
  node.Write(1, "n");
  EXPECT_EQ(node.At(1, node.last), "n" + text.substr(1));
  EXPECT_EQ(node.At(2, node.last), text);
}

TEST(NodeSweep, StartsAtOnceOnAFullDiskAndDropsWithoutSpaceForImages) {
  NodeWithFile node;
  node.Write(1, kOld);
  for (int page = 2; page <= kFilePages; ++page) node.Add(quorum::RecordKind::kNewPage, page, {});
  node.Rest(Lsn(1));
  node.Raise(node.last);
  node.store.SetFull(true);
  node.Do(DiskSpaceChanged{true});
  node.Tick(Duration());
  node.RunCoalesce();
  EXPECT_LT(node.Held(), 3 * kTestPageSize);
  EXPECT_EQ(node.At(1, node.last), kOld);
  node.store.SetFull(false);
  node.Sweep();
  EXPECT_EQ(node.Held(), kTestPageSize);
}

TEST(NodeSweep, ContinuesPastADamagedVersion) {
  NodeWithFile node;
  node.Overwrite('a');
  node.Rest(Lsn(1));
  ASSERT_TRUE(node.store.CorruptVersion(node.pg, PageNo(1), node.timeline, Lsn(kFilePages + 1)));
  node.Rest(node.last);
  EXPECT_TRUE(node.At(1, node.last).starts_with("DATA_LOSS"));
  const LsnRange first_copy{node.timeline, Lsn(1), Lsn(kFilePages)};
  EXPECT_TRUE(node.store.ReadVersions(node.pg, PageNo(2), {first_copy}).value().empty());
  EXPECT_EQ(node.core->Describe(node.now).at(0).usage->history_bytes, 0U) << "it has finished";
  EXPECT_EQ(node.Sweep(), 0) << "and is not repeated";
}

TEST(NodeSweep, DropsTheClearedPageListsOfOlderReleases) {
  NodeWithFile node;
  const StoreBatch list{{PutVersion{node.pg, kObsoleteIndexPage, node.timeline, node.last,
                                    VersionKind::kImage, "list"}}};
  ASSERT_TRUE(node.store.Write({&list}, Durability::kSynced).ok());
  node.Restart();
  node.Sweep();
  const LsnRange all{node.timeline, Lsn::First(), Lsn::Max()};
  EXPECT_TRUE(node.store.ReadVersions(node.pg, kObsoleteIndexPage, {all}).value().empty());
}

using SweepBesideAClone = CloneOnANode;

TEST_F(SweepBesideAClone, RunsAgainWhenTheCloneIsDropped) {
  Open(Root(Lsn(3)));
  Tell(node.First(), Lsn(7), Lsn(7));
  for (int i = 0; i < 3; ++i) node.Sweep();
  ASSERT_EQ(FloorOf(node.timeline), Lsn(7));
  EXPECT_EQ(Read(kClone, Lsn(3)), "lsn 3");
  EXPECT_EQ(node.Sweep(), 0);
  ASSERT_TRUE(Drop(kClone).ok());
  EXPECT_EQ(node.Sweep(), 1);
}

TEST(RecordImage, IsCoalescedWithoutReadingOlderVersions) {
  NodeWithFile node;
  ASSERT_TRUE(node.store.CorruptVersion(node.pg, PageNo(1), node.timeline, Lsn(1)));
  node.Overwrite('a');
  node.Raise(Lsn(1));
  EXPECT_EQ(RunCoalesce(node.store, node.coalesces.at(0).plan).value().damaged_pages, 0);
  const LsnRange all{node.timeline, Lsn::First(), Lsn::Max()};
  EXPECT_EQ(node.store.ReadVersions(node.pg, PageNo(1), {all}).value().at(0).kind,
            VersionKind::kRecordImage);
}

TEST(PageGc, AnImageThatABacktrackUndidServesOnlyAForkThatSeesIt) {
  CoalescePlan plan;
  plan.sweep = SweepMode::kBusy;
  plan.floor = plan.up_to = plan.pgmrpl = Lsn(120);
  plan.head = {{plan.timeline, Lsn(100), Lsn(120)}, {plan.timeline, Lsn(1), Lsn(10)}};
  const PageGc::Versions versions = {{Lsn(110), VersionKind::kRun, 1},
                                     {Lsn(20), VersionKind::kImage, 2},
                                     {Lsn(5), VersionKind::kRecordImage, 4},
                                     {Lsn(2), VersionKind::kImage, 8}};
  const auto usage = [&] {
    const PageGc gc(plan);
    StoreBatch drops;
    SweepResult result;
    gc.Count(PageNo(1), gc.Keep(PageNo(1), versions, drops), result);
    EXPECT_EQ(drops.ops.size() + result.versions, versions.size());
    return result.usage;
  };
  EXPECT_EQ(usage(), (TimelineUsage{.live_bytes = 5}));
  plan.forks = {{Lsn(25), {{plan.timeline, Lsn(1), Lsn(25)}}}};
  EXPECT_EQ(usage(), (TimelineUsage{.live_bytes = 5, .clone_bytes = 2}));
  plan.head.clear();  // the parent was dropped
  EXPECT_EQ(usage(), (TimelineUsage{.clone_bytes = 2}));
}

TEST(PageGc, ForecastsTheFloorThatMakesVersionsObsolete) {
  CoalescePlan plan;
  plan.sweep = SweepMode::kBusy;
  plan.floor = Lsn(10);
  plan.up_to = Lsn(120);
  plan.head = {{plan.timeline, Lsn(100), Lsn(120)}, {plan.timeline, Lsn(1), Lsn(50)}};
  const auto floor_for = [&](const PageGc::Versions& versions, int other_pages) {
    GarbageForecast forecast(plan.floor, plan.up_to);
    PageGc(plan).Forecast(versions, forecast);
    for (int i = 0; i < other_pages; ++i) forecast.Add(100, Lsn::Max());
    return forecast.FloorWithGarbage();
  };
  const auto image = [](uint64_t lsn, size_t bytes = 100) {
    return VersionInfo{Lsn(lsn), VersionKind::kImage, bytes};
  };
  EXPECT_EQ(floor_for({{Lsn(110), VersionKind::kRun, 100}, image(5)}, 0), Lsn::Max());
  EXPECT_EQ(floor_for({image(110), image(40), image(5)}, 0), Lsn(40));
  EXPECT_EQ(floor_for({image(110), image(40), image(5)}, 10), Lsn(110));
  EXPECT_EQ(floor_for({image(110), image(40), image(5)}, 20), Lsn::Max()) << "too little";
  EXPECT_EQ(floor_for({image(40, 0), image(5, 1000)}, 20), Lsn(40)) << "a clear of many bytes";
  EXPECT_EQ(floor_for({image(70)}, 0), Lsn(70)) << "a backtrack undid it";
  EXPECT_EQ(floor_for({image(8), image(5)}, 0), Lsn::Max()) << "a clone keeps it";
}

TEST(NodeSweep, RunsUnderLoadWhenTheFloorReachesItsForecast) {
  NodeWithFile node;
  node.Overwrite('a');
  node.Rest(Lsn(1));
  node.Raise(node.last);
  EXPECT_EQ(node.Sweep(), 1) << "without waiting for a check that finds no change";
  EXPECT_EQ(node.Held(), kImageBytes);
}

TEST(PageGc, AForkKeepsATruncateThatALaterOneCovers) {
  std::vector<TruncateMark> marks = {{Lsn(2), PageNo(7)}, {Lsn(4), PageNo(5)}, {Lsn(8), PageNo(0)}};
  const auto up_to = [](uint64_t lsn) { return ReadView{{TimelineId(1), Lsn(1), Lsn(lsn)}}; };
  KeepTruncates(Lsn(9), ReadersAt(Lsn(9), up_to(9), {{Lsn(5), up_to(5)}}), marks);
  EXPECT_EQ(marks, (std::vector<TruncateMark>{{Lsn(4), PageNo(5)}, {Lsn(8), PageNo(0)}}));
}

}  // namespace
}  // namespace hexad::storage_node
