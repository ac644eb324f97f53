// Value files: what is written where, cleaning, damage, and disks that fail at any step.
#include "storage-node/values/value_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "quorum/log/boxcar.h"
#include "rocksdb/perf_context.h"
#include "tests/contract/directory_watch.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

// Record n is an image of page n, at LSN n. A boxcar has 8 records, and fills one file.
class ValueStoreTest : public testing::Test {
 protected:
  static constexpr PgId kPg{7};
  static constexpr TimelineId kMain{1};
  static constexpr uint32_t kPerBoxcar = 8;
  static constexpr uint32_t kPages = 32;
  static constexpr size_t kRecordBytes = quorum::kRecordHeaderBytes + quorum::kMinPageSize;
  using Pages = std::vector<uint32_t>;

  void SetUp() override { Reset(); }
  void Reset() {
    store_.reset();
    faults_->Disarm();
    std::filesystem::remove_all(directory_.path());
    ASSERT_EQ(Reopen(), absl::OkStatus());
  }
  absl::Status Reopen() {
    store_.reset();
    StoreOptions options = SmallStore();
    options.file_system = faults_;
    options.direct_log = false;  // its thread would take turns of the faults
    auto opened = ValueStore::Open(directory_.path(), options, SmallValueFiles());
    if (!opened.ok()) return opened.status();
    store_ = *std::move(opened);
    return absl::OkStatus();
  }
  absl::Status Verify() {
    store_.reset();
    return VerifyStore(directory_.path(), IfWhole::kGiveBack).status();
  }

  static quorum::Boxcar MakeBoxcar(uint32_t first, uint32_t count) {
    quorum::BoxcarBuilder builder(kMain, kPg, EpochId{1, 1});
    for (uint32_t n = first; n < first + count; ++n) {
      const std::string page(quorum::kMinPageSize, static_cast<char>(n));
      quorum::RecordView record;
      record.lsn = Lsn(n);
      record.volume_prev = record.pg_prev = Lsn(n - 1);
      record.page = PageNo(n);
      record.epoch_number = 1;
      record.kind = quorum::RecordKind::kPageImage;
      record.payload = page;
      builder.Add(record);
    }
    return builder.Seal(Lsn::None(), Lsn::None());
  }
  static PutBoxcar Boxcar(uint32_t first) {
    return {kPg, kMain, Lsn(first), MakeBoxcar(first, kPerBoxcar).bytes};
  }
  static PutVersion Version(uint32_t n) {
    return {kPg,
            PageNo(n),
            kMain,
            Lsn(n),
            VersionKind::kRecordImage,
            std::string(MakeBoxcar(n, 1).records())};
  }

  absl::Status TryWrite(std::vector<StoreOp> ops) {
    const StoreBatch batch{std::move(ops)};
    return store_->Write({&batch}, Durability::kSynced);
  }
  void Write(std::vector<StoreOp> ops) { ASSERT_EQ(TryWrite(std::move(ops)), absl::OkStatus()); }
  void AppendLog() {
    for (uint32_t n = 1; n <= kPages; n += kPerBoxcar) Write({Boxcar(n)});
  }
  void Coalesce() {
    for (uint32_t n = 1; n <= kPages; ++n) Write({Version(n)});
  }
  // Leaves every fourth page.
  void MakeSparse() {
    AppendLog();
    Coalesce();
    Write({DropLog{kPg, kMain, Lsn::Max()}});
    for (uint32_t n = 1; n <= kPages; ++n) {
      if (n % 4 != 0) Write({DropVersion{kPg, PageNo(n), kMain, Lsn(n)}});
    }
  }
  void ScanForReclaim(TimelineId timeline = kMain) {
    const auto visit = [](PageNo, const VersionInfo&) { return true; };
    ASSERT_EQ(store_->ScanForReclaim(kPg, timeline, /*urgent=*/true, visit), absl::OkStatus());
  }
  absl::Status Reclaim() { return store_->Reclaim(kPg, kMain, /*urgent=*/true).status(); }

  SegmentStore::Versions Read(uint32_t n) {
    return store_->ReadVersions(kPg, PageNo(n), {{kMain, Lsn::First(), Lsn::Max()}});
  }
  // Of every `step`th page. The others must have the right bytes.
  Pages Unreadable(uint32_t step = 1) {
    Pages lost;
    for (uint32_t n = step; n <= kPages; n += step) {
      const auto read = Read(n);
      if (absl::IsDataLoss(read.status())) {
        lost.push_back(n);
        continue;
      }
      EXPECT_TRUE(read.ok() && read->size() == 1 &&
                  read->front().kind == VersionKind::kRecordImage &&
                  read->front().bytes.view() == Version(n).bytes)
          << "page " << n << ": " << read.status();
    }
    return lost;
  }
  Pages Reported() {
    Pages pages;
    for (const auto& damage : store_->FindDamage()) {
      for (const PageNo page : damage.pages) pages.push_back(page.value());
    }
    return pages;
  }
  // "+" for an intact boxcar, "-" for another.
  std::string Log() {
    std::string log;
    const auto visit = [&](Lsn, const BytesRef& bytes) {
      log += quorum::DecodeBoxcar(bytes).ok() ? '+' : '-';
      return true;
    };
    EXPECT_EQ(store_->ScanLog(kPg, kMain, Lsn::None(), visit), absl::OkStatus());
    return log;
  }
  // After MakeSparse and a failed fsync.
  void ExpectStoppedAndIntact() {
    faults_->Disarm();
    EXPECT_TRUE(absl::IsInternal(TryWrite({Boxcar(49)})));
    EXPECT_TRUE(absl::IsDataLoss(Reopen()));
    ASSERT_EQ(Verify(), absl::OkStatus());
    ASSERT_EQ(Reopen(), absl::OkStatus());
    EXPECT_EQ(Unreadable(4), Pages());
  }
  std::string Values() const { return directory_.path() + "/values"; }
  std::vector<std::filesystem::path> Files() const { return FilesEnding(Values(), ".val"); }
  uint64_t FileBytes() const { return DirectoryBytes(Values()); }

  TemporaryDirectory directory_;
  std::shared_ptr<FaultFileSystem> faults_ = std::make_shared<FaultFileSystem>();
  std::unique_ptr<ValueStore> store_;
};

TEST_F(ValueStoreTest, ASmallCommitFlushesOnceAndABulkCommitTwice) {
  Write({PutBoxcar{kPg, kMain, Lsn(1), MakeBoxcar(1, 1).bytes}});
  faults_->Arm(Fault::kSyncLies, "");  // counts
  Write({PutBoxcar{kPg, kMain, Lsn(2), BytesRef::Own("small")}});
  EXPECT_EQ(faults_->strikes(), 1);
  Write({Boxcar(3)});
  EXPECT_EQ(faults_->strikes(), 3);
}

TEST_F(ValueStoreTest, VersionsPointIntoTheLogAndOutliveIt) {
  AppendLog();
  const uint64_t logged = FileBytes();
  Coalesce();
  Write({DropLog{kPg, kMain, Lsn::Max()}});
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(FileBytes(), logged);
  ASSERT_EQ(Reopen(), absl::OkStatus());
  EXPECT_LT(store_->index().ApproximateBytes(kPg, kMain), logged / 10);
  EXPECT_EQ(Unreadable(), Pages());
}

TEST_F(ValueStoreTest, OtherBytesUnderTheSameLsnAreStoredThemselves) {
  AppendLog();
  PutVersion other = Version(3);
  other.bytes.back() = 'x';
  Write({other});
  EXPECT_EQ(Read(3)->front().bytes.view(), other.bytes);
}

TEST_F(ValueStoreTest, CleaningFreesDeadSpaceAndThenWritesNothing) {
  MakeSparse();
  const uint64_t before = FileBytes();
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_LT(FileBytes(), before / 2);
  for (int i = 0; i < 2; ++i)
    ASSERT_EQ(Reclaim(), absl::OkStatus());  // the padding of tiny appends
  const auto files = Files();
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(Files(), files);
  ASSERT_EQ(Reopen(), absl::OkStatus());
  EXPECT_EQ(Unreadable(4), Pages());
}

TEST_F(ValueStoreTest, CleaningAfterACompleteOrStoppedScanKeepsEveryVersion) {
  for (const bool continues : {true, false}) {
    Reset();
    MakeSparse();
    const uint64_t before = FileBytes();
    const auto visit = [&](PageNo, const VersionInfo&) { return continues; };
    ASSERT_EQ(store_->ScanForReclaim(kPg, kMain, /*urgent=*/true, visit), absl::OkStatus());
    ASSERT_EQ(Reclaim(), absl::OkStatus());
    EXPECT_LT(FileBytes(), before / 2);
    EXPECT_EQ(Unreadable(4), Pages());
  }
}

TEST_F(ValueStoreTest, CleaningSeesTheLogAsItIsAfterTheScan) {
  AppendLog();
  const auto first = Files().front();
  ScanForReclaim();
  Write({DropLog{kPg, kMain, Lsn(33)}, Boxcar(33)});
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_FALSE(std::filesystem::exists(first));
  EXPECT_EQ(Log(), "+");
}

TEST_F(ValueStoreTest, CleaningKeepsVersionsThatWereWrittenAfterTheScan) {
  AppendLog();
  ScanForReclaim();
  Coalesce();
  Write({DropLog{kPg, kMain, Lsn::Max()}});
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  ASSERT_EQ(Reopen(), absl::OkStatus());
  EXPECT_EQ(Unreadable(), Pages());
}

TEST_F(ValueStoreTest, CleaningReusesOnlyTheScanOfItsOwnTimeline) {
  AppendLog();
  Coalesce();
  const auto keys_read_after_scan_of = [&](TimelineId timeline) {
    ScanForReclaim(timeline);
    rocksdb::get_perf_context()->Reset();
    EXPECT_EQ(Reclaim(), absl::OkStatus());
    return rocksdb::get_perf_context()->next_on_memtable_count;
  };
  EXPECT_LT(keys_read_after_scan_of(kMain), kPages);
  EXPECT_GE(keys_read_after_scan_of(TimelineId(2)), kPages);
}

TEST_F(ValueStoreTest, CleaningCountsAgainIfTheScanDroppedVersions) {
  MakeSparse();
  const auto drop = [&](PageNo page, const VersionInfo& version) {
    return TryWrite({DropVersion{kPg, page, kMain, version.lsn}}).ok();
  };
  ASSERT_EQ(store_->ScanForReclaim(kPg, kMain, /*urgent=*/true, drop), absl::OkStatus());
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(FileBytes(), 0U);
}

TEST_F(ValueStoreTest, CleaningBeginsNoCopyThatDoesNotFit) {
  MakeSparse();
  const auto files = Files();
  faults_->SetFreeSpace(2 * kRecordBytes);
  EXPECT_TRUE(store_->Reclaim(kPg, kMain, /*urgent=*/false)->unfinished);
  EXPECT_EQ(Files(), files);
  faults_->SetFreeSpace(2 * kRecordBytes + kValueBlockBytes);  // one file at a time
  EXPECT_FALSE(store_->Reclaim(kPg, kMain, /*urgent=*/false)->unfinished);
  EXPECT_FALSE(std::filesystem::exists(files.front()));
  EXPECT_EQ(Unreadable(4), Pages());
}

TEST_F(ValueStoreTest, AFileStaysWhileItHoldsLog) {
  AppendLog();
  Write({DropLog{kPg, kMain, Lsn(17)}});
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(Files().size(), 2U);
  EXPECT_EQ(Log(), "++");
}

TEST_F(ValueStoreTest, CleaningMovesInlineVersionsOutAndShrinksTheIndex) {
  for (uint32_t n = 1; n <= 400; ++n) {
    const StoreBatch batch{{Version(n)}};
    ASSERT_EQ(store_->index().Write({&batch}, Durability::kOrdered), absl::OkStatus());
  }
  ASSERT_EQ(Reopen(), absl::OkStatus());
  faults_->SetFreeSpace(399 * kRecordBytes);
  ASSERT_EQ(store_->Reclaim(kPg, kMain, /*urgent=*/false).status(), absl::OkStatus());
  EXPECT_EQ(FileBytes(), 0U) << "they would not fit";
  faults_->SetFreeSpace(0);
  DirectoryWatch watch(directory_.path());
  ASSERT_EQ(store_->Reclaim(kPg, kMain, /*urgent=*/false).status(), absl::OkStatus());
  EXPECT_GE(FileBytes(), 400 * kRecordBytes);
  while (store_->index().ApproximateBytes(kPg, kMain) > FileBytes() / 10)
    ASSERT_TRUE(watch.AwaitChanges(1));
  EXPECT_EQ(Unreadable(), Pages());
}

TEST_F(ValueStoreTest, SmallTimelinesReturnTheSpaceOfTheirDroppedLog) {
  const std::vector<TimelineId> timelines = {TimelineId(1), TimelineId(2), TimelineId(3)};
  for (const TimelineId timeline : timelines) {
    const StoreBatch batch{
        {PutBoxcar{kPg, timeline, Lsn(1), BytesRef::Own(std::string(100'000, 'x'))}}};
    ASSERT_EQ(store_->index().Write({&batch}, Durability::kOrdered), absl::OkStatus());
  }
  ASSERT_EQ(Reopen(), absl::OkStatus());
  const uint64_t before = store_->ApproximateBytes();
  DirectoryWatch watch(directory_.path());
  for (const TimelineId timeline : timelines) {
    Write({DropLog{kPg, timeline, Lsn(2)}});
    ASSERT_EQ(store_->Reclaim(kPg, timeline, /*urgent=*/false).status(), absl::OkStatus());
  }
  while (store_->ApproximateBytes() > before - 250'000) ASSERT_TRUE(watch.AwaitChanges(1));
}

TEST_F(ValueStoreTest, ADropUnlinksFilesOnceTheirReadersAreDone) {
  AppendLog();
  DirectoryWatch watch(Values());
  const auto visit = [&](Lsn lsn, const BytesRef& bytes) {
    if (lsn == Lsn(1)) std::thread([&] { Write({DropSegment{kPg}, Boxcar(41)}); }).join();
    EXPECT_FALSE(bytes.empty());
    return true;
  };
  EXPECT_EQ(store_->ScanLog(kPg, kMain, Lsn::None(), visit), absl::OkStatus());
  while (!Files().empty()) ASSERT_TRUE(watch.AwaitChanges(1));
  EXPECT_EQ(Log(), "+");
}

TEST_F(ValueStoreTest, ADropLeavesTheUnlinkingToAnotherThread) {
  class NoUnlinkOnThisThread : public FaultFileSystem {
    rocksdb::IOStatus DeleteFile(const std::string& file, const rocksdb::IOOptions& options,
                                 rocksdb::IODebugContext* debug) override {
      EXPECT_FALSE(file.ends_with(".val") && std::this_thread::get_id() == thread_);
      return FaultFileSystem::DeleteFile(file, options, debug);
    }
    const std::thread::id thread_ = std::this_thread::get_id();
  };
  faults_ = std::make_shared<NoUnlinkOnThisThread>();
  Reset();
  AppendLog();
  DirectoryWatch watch(Values());
  Write({DropTimeline{kPg, kMain}});
  while (!Files().empty()) ASSERT_TRUE(watch.AwaitChanges(1));
}

TEST_F(ValueStoreTest, OpeningDeletesOnlyValueFilesThatTheIndexDoesNotKnow) {
  AppendLog();
  std::filesystem::copy(Files().front(), Values() + "/notes.val");
  const auto files = Files();
  std::filesystem::copy(files.front(), Values() + "/" + ValueFileName({{kPg, kMain}, 99}));
  ASSERT_EQ(Reopen(), absl::OkStatus());
  EXPECT_EQ(Files(), files);
}

TEST_F(ValueStoreTest, CleaningRacesWithReadsAppendsAndRewrites) {
  MakeSparse();
  std::atomic<bool> done{false};
  std::thread cleaner([&] {
    while (!done) {
      const absl::Status status = Reclaim();
      EXPECT_TRUE(status.ok() || absl::IsUnavailable(status)) << status;
    }
  });
  for (uint32_t n = 100; n < 300; ++n) {
    Write({PutBoxcar{kPg, kMain, Lsn(n), MakeBoxcar(n, 1).bytes}});
    EXPECT_EQ(Log(), "+");
    Write({Version(4 + n % 8 * 4), DropLog{kPg, kMain, Lsn(n + 1)}});
    EXPECT_EQ(Unreadable(4), Pages());
  }
  done = true;
  cleaner.join();
  EXPECT_EQ(Verify(), absl::OkStatus());
}

enum class FileDamage { kMissing, kNoInode, kShort, kFlippedBit };

class ValueDamageTest : public ValueStoreTest, public testing::WithParamInterface<FileDamage> {
 protected:
  // Damages the first file, and returns the pages that this takes.
  Pages Damage() {
    const std::filesystem::path file = Files().front();
    if (GetParam() == FileDamage::kMissing || GetParam() == FileDamage::kNoInode) {
      std::filesystem::remove(file);
      if (GetParam() == FileDamage::kNoInode) std::filesystem::create_symlink("gone", file);
      return {1, 2, 3, 4, 5, 6, 7, 8};
    }
    if (GetParam() == FileDamage::kShort) {
      std::filesystem::resize_file(file, 7 * kRecordBytes);
      return {7, 8};
    }
    FlipBit(file, 8 * kRecordBytes);
    return {8};
  }
};

TEST_P(ValueDamageTest, LosesOnlyWhatItHitAndIsRepairedByRewriting) {
  AppendLog();
  Coalesce();
  ASSERT_EQ(Verify(), absl::OkStatus());
  const Pages lost = Damage();
  EXPECT_TRUE(absl::IsDataLoss(Verify()));
  ASSERT_EQ(Reopen(), absl::OkStatus());
  EXPECT_EQ(Reported(), GetParam() == FileDamage::kFlippedBit ? Pages() : lost);
  EXPECT_EQ(Log(), "-+++");
  EXPECT_EQ(Unreadable(), lost);
  EXPECT_EQ(Reported(), GetParam() == FileDamage::kFlippedBit ? lost : Pages()) << "searched once";
  Write({Boxcar(1)});
  for (const uint32_t n : lost) Write({DropPage{kPg, PageNo(n), kMain}, Version(n)});
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(Unreadable(), Pages());
  EXPECT_EQ(Reported(), Pages());
  EXPECT_EQ(Verify(), absl::OkStatus());
}

TEST_P(ValueDamageTest, ABatchLosesOnlyWhatItHit) {
  AppendLog();
  Coalesce();
  ASSERT_EQ(Verify(), absl::OkStatus());
  const Pages lost = Damage();
  ASSERT_EQ(Reopen(), absl::OkStatus());
  std::vector<PageNo> pages;
  for (uint32_t n = 1; n <= kPages; ++n) {
    if (n != 12 && n != 13) pages.emplace_back(n);
  }
  const auto read = store_->ReadVersions(kPg, pages, {{kMain, Lsn::First(), Lsn::Max()}});
  Pages unreadable;
  for (size_t i = 0; i < pages.size(); ++i) {
    if (absl::IsDataLoss(read[i].status())) {
      unreadable.push_back(pages[i].value());
    } else {
      EXPECT_EQ(read[i].value().at(0).bytes.view(), Version(pages[i].value()).bytes);
    }
  }
  EXPECT_EQ(unreadable, lost);
}

TEST_P(ValueDamageTest, DoesNotAffectAReadThatLeavesOutImages) {
  AppendLog();
  Coalesce();
  ASSERT_EQ(Verify(), absl::OkStatus());
  const PageNo lost(Damage().front());
  ASSERT_EQ(Reopen(), absl::OkStatus());
  const auto read = store_->ReadRuns(kPg, {&lost, 1}, {{kMain, Lsn::First(), Lsn::Max()}}).front();
  ASSERT_EQ(read.status(), absl::OkStatus());
  ASSERT_EQ(read->size(), 1U);
  EXPECT_EQ(read->front().lsn, Lsn(lost.value()));
  EXPECT_EQ(read->front().kind, VersionKind::kRecordImage);
  EXPECT_TRUE(read->front().bytes.empty());
}

TEST_P(ValueDamageTest, ARepairDoesNotPointToDamageThatNobodyHasNoticed) {
  AppendLog();
  Coalesce();
  for (const uint32_t n : Damage()) Write({DropPage{kPg, PageNo(n), kMain}, Version(n)});
  EXPECT_EQ(Unreadable(), Pages());
}

TEST_P(ValueDamageTest, CleaningGivesDamagedBytesNoNewChecksum) {
  MakeSparse();
  Pages lost = Damage();
  std::erase_if(lost, [](uint32_t n) { return n % 4 != 0; });
  ASSERT_EQ(Reclaim(), absl::OkStatus());
  EXPECT_EQ(Reported(), lost);
  EXPECT_EQ(Unreadable(4), lost);
}

INSTANTIATE_TEST_SUITE_P(All, ValueDamageTest,
                         testing::Values(FileDamage::kMissing, FileDamage::kNoInode,
                                         FileDamage::kShort, FileDamage::kFlippedBit));

TEST_F(ValueStoreTest, AnOpenFileThatWasRemovedIsNoticedAndGetsNoMoreData) {
  Write({Version(1)});
  ASSERT_TRUE(Read(1).ok());
  std::filesystem::remove_all(Values());
  Write({Version(2)});
  EXPECT_EQ(Reported(), Pages{1});
  ASSERT_TRUE(Read(2).ok());
  std::filesystem::remove_all(Values());
  EXPECT_EQ(Reported(), Pages{2});
}

TEST_F(ValueStoreTest, WithoutDescriptorsValuesStayInline) {
  faults_->Arm(Fault::kNoDescriptors, ".val");
  AppendLog();
  EXPECT_EQ(Log(), "++++");
  EXPECT_EQ(FileBytes(), 0U);
}

TEST_F(ValueStoreTest, AFileSystemWithoutDirectWritesStillGetsValueFiles) {
  for (const Fault refusal : {Fault::kNoDirectOpen, Fault::kNoDirectWrite}) {
    Reset();
    faults_->Arm(refusal, ".val");
    AppendLog();
    EXPECT_GT(faults_->strikes(), 0);
    EXPECT_EQ(Log(), "++++");
    EXPECT_EQ(Files().size(), kPages / kPerBoxcar);
    EXPECT_EQ(Verify(), absl::OkStatus());
  }
}

TEST_F(ValueStoreTest, TheDiskMayFillAtEachStepOfAnAppendAndACleaning) {
  for (int steps = 0;; ++steps) {
    SCOPED_TRACE(steps);
    Reset();
    MakeSparse();
    faults_->SetPassing(steps);
    faults_->Arm(Fault::kNoSpaceSoon, "");
    const absl::Status appended = TryWrite({Boxcar(41)});
    const absl::Status status = appended.ok() ? Reclaim() : appended;
    ASSERT_TRUE(status.ok() ? steps > 10 : absl::IsResourceExhausted(status)) << status;
    if (status.ok()) break;
    EXPECT_EQ(Unreadable(4), Pages());
    faults_->Disarm();
    Write({Boxcar(49)});
    EXPECT_EQ(Reclaim(), absl::OkStatus());
    EXPECT_EQ(Log(), appended.ok() ? "++" : "+");
    EXPECT_EQ(Unreadable(4), Pages());
    EXPECT_EQ(Verify(), absl::OkStatus());
  }
}

TEST_F(ValueStoreTest, AFailedFsyncAtEachStepStopsTheStoreAndLosesNothing) {
  for (int steps = 0;; ++steps) {
    SCOPED_TRACE(steps);
    Reset();
    MakeSparse();
    faults_->SetPassing(steps);
    faults_->Arm(Fault::kSyncFailsSoon, "");
    absl::Status status = TryWrite({Boxcar(41)});
    if (status.ok()) status = Reclaim();
    ASSERT_TRUE(status.ok() ? steps >= 10 : absl::IsInternal(status)) << status;
    if (status.ok()) break;
    ExpectStoppedAndIntact();
  }
}

TEST_F(ValueStoreTest, AFailedDirectoryFsyncStopsTheStoreAndLosesNothing) {
  for (const char* directory : {"/values", "/values/.."}) {
    for (const bool cleans : {false, true}) {
      Reset();
      MakeSparse();
      faults_->Arm(Fault::kDirSyncFails, directory);
      const absl::Status status = cleans ? Reclaim() : TryWrite({Boxcar(41)});
      EXPECT_THAT(status.ToString(), testing::HasSubstr(directory + std::string(": Input/output")));
      ExpectStoppedAndIntact();
      EXPECT_EQ(Log(), "");
    }
  }
}

}  // namespace
}  // namespace hexad::storage_node
