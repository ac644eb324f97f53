// A volume with a cache file: hits, direct reads, runs, and their races with commits.
#include "tests/unit/compute/paged_volume_fixture.h"

namespace hexad::compute {
namespace {

// Pages 1 and 2 are only in the cache file, and full of 'f'.
class PagedVolumeWithFileTest : public PagedVolumeTest {
 protected:
  PagedVolumeWithFileTest() : PagedVolumeTest(4, CacheTuning{.batch_pages = 2}) {
    CacheReport report{CacheReport::Stored()};
    for (const PageNo page : {PageNo(1), PageNo(2)}) {
      Read(page, VolumePages::kNewest);
      Give('f', Lsn::None());
      volume_->pages().cache()->Uncache(page);
      report.batch->emplace_back(page, CacheSlot(uint64_t{16} * page.value(), 16));
    }
    stored_ = volume_->pages().file_index()->TakeBatch().value().entries;
    volume_->pages().file_index()->Update(report);
    reads_.clear();
  }

  void FileAnswers(const std::optional<CacheEntry>& entry) {
    Visit([&](PagedVolume::Effects& out) {
      volume_->FileAnswered({{file_reads_.at(0).id, entry}}, cluster_.now, out);
    });
  }
  void CommitNow(const Mtr& mtr) {
    Visit([&](PagedVolume::Effects& out) {
      const PagedVolume::Terms terms{CommitTime(++written_), std::nullopt};
      EXPECT_TRUE(volume_->TryCommit(mtr, terms, cluster_.now, out).value().ok());
    });
    RunFor(Duration::Millis(10));
  }

  std::optional<DirectRead> StartDirectRead(std::vector<PageTarget> targets,
                                            Lsn read_point = VolumePages::kNewest) {
    return volume_->pages().StartDirectRead({targets, buffer_, ReadPath::kDirect}, read_point);
  }
  // Answers the fetch of page 3 with an image of 'r'.
  void GiveRecord() {
    const std::string image(cluster_.named.page_size, 'r');
    quorum::RecordView record;
    record.lsn = Lsn(1);
    record.page = PageNo(3);
    record.kind = quorum::RecordKind::kPageImage;
    record.payload = image;
    std::string bytes;
    quorum::EncodeRecord(record, bytes);
    Answer(quorum::PageRead{record.lsn, Lsn(), BytesRef::Own(bytes), 0, quorum::PageForm::kRecord});
  }

  std::vector<CacheEntry> stored_;
  std::string buffer_ = std::string(size_t{2} * cluster_.named.page_size, '?');
};

// Every miss fetches the other pages of the volume, which has four. Page 0 is in memory.
class PagedVolumeWarmUpTest : public PagedVolumeTest {
 protected:
  PagedVolumeWarmUpTest()
      : PagedVolumeTest(
            64, CacheTuning{
                    .run_pages = 4, .warm_up_pages = 4, .warm_up_after = 0, .warm_up_rate = 0}) {}

  void MissPage2() {
    Read(PageNo(2), VolumePages::kNewest);
    ASSERT_EQ(asks_.size(), 3u);
    Give('m', Lsn(1));
  }
  void GiveTheRun() {
    while (!asks_.empty() && asks_.front().is_run) Give('r', Lsn(1));
  }
  // Leaves it in flight: the segments' acknowledgements wait for the next Visit.
  void Order(const Mtr& mtr) {
    VisitOnce([&](PagedVolume::Effects& out) {
      const PagedVolume::Terms terms{CommitTime(++written_), std::nullopt};
      EXPECT_TRUE(volume_->TryCommit(mtr, terms, cluster_.now, out).value().ok());
    });
  }
  void OrderClearOf1AndTruncateOf3() {
    Mtr clearing = MtrOf({});
    clearing.Clear(PageNo(1));
    Order(clearing);
    Mtr truncation = MtrOf({});
    truncation.Truncate(PageNo(3));
    Order(truncation);
  }
  std::optional<DirectRead> StartReadOf1And2(ReadPath path) {
    const std::vector<PageTarget> targets{{PageNo(1), 0}, {PageNo(2), buffer_.size() / 2}};
    return volume_->pages().StartDirectRead({targets, buffer_, path}, VolumePages::kNewest);
  }
  void AwaitPages1And2() {
    const DirectRead read = StartReadOf1And2(ReadPath::kDirectOrFetch).value();
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().Await(read, [this] { ++retries_; }, cluster_.now, out);
    });
  }
  bool IsCached(uint32_t page) { return volume_->pages().IsCached(PageNo(page)); }

  std::string buffer_ = std::string(size_t{2} * cluster_.named.page_size, '?');
  int retries_ = 0;
};

TEST_F(PagedVolumeTest, ReadsForAWriteAreNoScan) {
  for (const uint32_t page : {0, 1, 2})
    Read(PageNo(page), VolumePages::kNewest, VolumePages::Ahead::kNo);
  EXPECT_EQ(asks_.size(), 2u);
  for (const uint32_t page : {0, 1, 2}) Read(PageNo(page), VolumePages::kNewest);
  EXPECT_EQ(asks_.size(), 3u);
}

TEST_F(PagedVolumeWarmUpTest, DirectReadsShareARunAndLeaveMemoryAlone) {
  AwaitPages1And2();
  AwaitPages1And2();
  ASSERT_EQ(asks_.size(), 2u);
  Give('r', Lsn(1));
  EXPECT_EQ(retries_, 0);
  Give('r', Lsn(1));
  EXPECT_EQ(retries_, 2);
  const DirectRead read = StartReadOf1And2(ReadPath::kDirect).value();
  ASSERT_TRUE(read.ExpandPending(cluster_.named.page_size, buffer_));
  EXPECT_EQ(buffer_, std::string(buffer_.size(), 'r'));
  EXPECT_EQ(volume_->pages().cache()->pages(), 1u);
}

TEST_F(PagedVolumeWarmUpTest, ADirectReadFetchesThePagesAheadUnlessTheyAreTooMany) {
  const auto read_page_0 = [&](const std::vector<PageNo>& ahead) {
    const std::vector<PageTarget> targets{{PageNo(0), 0}};
    const DirectRequest request{targets, buffer_, ReadPath::kDirect, ahead};
    const DirectRead read = volume_->pages().StartDirectRead(request, VolumePages::kNewest).value();
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().DirectReadDone(read, Duration(), cluster_.now, out);
    });
  };
  read_page_0(std::vector(CacheTuning().queue_bytes / cluster_.named.page_size, PageNo(3)));
  EXPECT_TRUE(asks_.empty());
  read_page_0({PageNo(0), PageNo(3), PageNo(UINT32_MAX)});
  ASSERT_EQ(asks_.size(), 1U) << "one is cached, and one is beyond the volume";
  GiveTheRun();
  EXPECT_TRUE(IsCached(3));
}

TEST_F(PagedVolumeWarmUpTest, ADirectReadGivesUpOnALateRun) {
  AwaitPages1And2();
  RunFor(RunWaits::kTimeout);
  EXPECT_EQ(retries_, 1);
  EXPECT_FALSE(StartReadOf1And2(ReadPath::kDirect).has_value());
  AwaitPages1And2();
  EXPECT_EQ(retries_, 2) << "nobody joins a late run";
}

TEST_F(PagedVolumeWarmUpTest, CloseEndsTheWaitForARun) {
  AwaitPages1And2();
  Visit([&](PagedVolume::Effects& out) { volume_->Close(cluster_.now, out); });
  EXPECT_EQ(retries_, 1);
}

TEST_F(PagedVolumeWarmUpTest, ARunEntersTheFileAndNotMemory) {
  MissPage2();
  GiveTheRun();
  EXPECT_TRUE(IsCached(1) && IsCached(3));
  EXPECT_FALSE(volume_->pages().cache()->Contains(PageNo(1)));
  Read(PageNo(1), VolumePages::kNewest);
  EXPECT_EQ(reads_.at(1).value().page[0], 'r');
  EXPECT_TRUE(asks_.empty());
}

TEST_F(PagedVolumeWarmUpTest, APageOfTheWrongSizeOrAboveTheReadPointIsDropped) {
  MissPage2();
  Answer(quorum::PageRead{Lsn(1), Lsn(), BytesRef::Own("short"), 0});
  Give('r', volume_->core().vdl().Next());
  EXPECT_TRUE(asks_.empty()) << "a run is not retried";
  EXPECT_FALSE(IsCached(1) || IsCached(3));
}

TEST_F(PagedVolumeWarmUpTest, ARecordThatMakesNoPageIsReadAgain) {
  MissPage2();
  Answer(quorum::PageRead{Lsn(1), Lsn(), BytesRef::Own("torn"), 0, quorum::PageForm::kRecord});
  GiveTheRun();
  Read(PageNo(1), VolumePages::kNewest);
  Give('n', Lsn(1));
  EXPECT_EQ(reads_.at(1).value().page[0], 'n');
}

TEST_F(PagedVolumeWarmUpTest, ARunLosesThePagesThatChangeMeanwhile) {
  MissPage2();
  OrderClearOf1AndTruncateOf3();
  GiveTheRun();
  EXPECT_FALSE(IsCached(1));
  EXPECT_FALSE(IsCached(3));
}

TEST_F(PagedVolumeWarmUpTest, ARunLeavesOutPagesWhoseTruncateOrClearIsInFlight) {
  OrderClearOf1AndTruncateOf3();
  Read(PageNo(2), VolumePages::kNewest);
  EXPECT_EQ(asks_.size(), 1u);
}

TEST_F(PagedVolumeWarmUpTest, ANodeThatContradictsAnotherStopsNothing) {
  MissPage2();
  Read(PageNo(1), VolumePages::kNewest);
  GiveTheRun();
  Give('x', Lsn(1));
  volume_->pages().cache()->Uncache(PageNo(1));
  Read(PageNo(1), VolumePages::kNewest);
  EXPECT_EQ(reads_.at(2).value().page[0], 'x');
}

TEST_F(PagedVolumeWithFileTest, AHitAsksNoNode) {
  Read(PageNo(1), VolumePages::kNewest);
  FileAnswers(stored_[0]);
  EXPECT_EQ(reads_.at(0).value().page[0], 'f');
  EXPECT_TRUE(asks_.empty());
  const ReadStatistics counted = volume_->pages().read_statistics();
  EXPECT_EQ(counted.from_memory, 0u);
  EXPECT_EQ(counted.from_file.pages, 1u);
  EXPECT_EQ(counted.from_nodes.pages, 2u);
}

TEST_F(PagedVolumeWithFileTest, ADirectReadCopiesFromMemoryAndLocatesTheRest) {
  const size_t second = cluster_.named.page_size;
  const DirectRead read = StartDirectRead({{PageNo(2), 0}, {PageNo(0), second}}).value();
  EXPECT_EQ(buffer_.substr(second), volume_->pages().cache()->Peek(PageNo(0))->image);
  ASSERT_EQ(read.from_file.size(), 1u);
  EXPECT_EQ(read.from_file[0].slot.position(), 32u);
  Visit([&](PagedVolume::Effects& out) {
    volume_->pages().DirectReadDone(read, Duration::Micros(9), cluster_.now, out);
  });
  EXPECT_FALSE(volume_->pages().cache()->Contains(PageNo(2)));
  const ReadStatistics counted = volume_->pages().read_statistics();
  EXPECT_EQ(counted.from_memory, 1u);
  EXPECT_EQ(counted.from_file.pages, 1u);
  EXPECT_EQ(counted.from_file.micros, 9u);
}

// The kernel does not have the entries of pages 1 and 2.
class ColdCacheFileTest : public PagedVolumeWithFileTest {
 protected:
  void Await() {
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().Await(read_, [this] { ++retries_; }, cluster_.now, out);
    });
  }

  const DirectRead read_ = StartDirectRead({{PageNo(1)}, {PageNo(2)}}).value();
  int retries_ = 0;
};

TEST_F(ColdCacheFileTest, ADirectReadWaitsForOneLoad) {
  Await();
  ASSERT_EQ(file_reads_.size(), 1u);
  EXPECT_EQ(file_reads_[0].to_load.size(), 2u);
  EXPECT_EQ(retries_, 0);
  FileAnswers(std::nullopt);
  EXPECT_EQ(retries_, 1);
  EXPECT_TRUE(StartDirectRead({{PageNo(1)}, {PageNo(2)}}).has_value());
  EXPECT_EQ(volume_->pages().read_statistics().file_errors, 0u);
}

TEST_F(ColdCacheFileTest, NobodyWaitsLongForAHungLoad) {
  Await();
  RunFor(RunWaits::kTimeout);
  EXPECT_EQ(retries_, 1);
  RunFor(CacheReads::kTimeout);
  EXPECT_FALSE(StartDirectRead({{PageNo(1)}}).has_value()) << "the file is bypassed";
  Await();
  EXPECT_EQ(retries_, 2);
  ASSERT_EQ(file_reads_.size(), 1u);
  FileAnswers(std::nullopt);
  EXPECT_TRUE(StartDirectRead({{PageNo(1)}}).has_value());
}

TEST_F(ColdCacheFileTest, CloseEndsTheWait) {
  Await();
  Visit([&](PagedVolume::Effects& out) { volume_->Close(cluster_.now, out); });
  EXPECT_EQ(retries_, 1);
  Await();
  EXPECT_EQ(retries_, 2);
}

TEST_F(PagedVolumeWithFileTest, ADirectReadNeedsEveryPageAtItsReadPoint) {
  EXPECT_FALSE(StartDirectRead({{PageNo(1)}, {PageNo(3)}}).has_value());
  const Lsn before = volume_->core().vdl();
  EXPECT_TRUE(StartDirectRead({{PageNo(0)}}, before).has_value());
  ASSERT_TRUE(Commit({PageNo(0)}).ok());
  EXPECT_FALSE(StartDirectRead({{PageNo(0)}}, before).has_value());
  EXPECT_FALSE(StartDirectRead({{PageNo(0)}}, volume_->core().vdl().Next()).has_value());
}

TEST_F(PagedVolumeWithFileTest, AnEntryThatExpiresSoonIsNotReadDirectly) {
  volume_->pages().file_index()->Update({.refresh_below = 32});
  EXPECT_FALSE(StartDirectRead({{PageNo(1)}}).has_value());
  EXPECT_TRUE(StartDirectRead({{PageNo(2)}}).has_value());
}

TEST_F(PagedVolumeWithFileTest, AFetchedRecordEntersTheFileAsItCame) {
  Read(PageNo(3), VolumePages::kNewest);
  GiveRecord();
  const CacheEntry* queued = volume_->pages().file_index()->FindPending(PageNo(3));
  ASSERT_NE(queued, nullptr);
  EXPECT_EQ(queued->form, quorum::PageForm::kRecord);
}

TEST_F(PagedVolumeWithFileTest, AFetchedRecordThatRacesATruncateStaysOutOfTheFile) {
  Read(PageNo(3), VolumePages::kNewest);
  Mtr truncation = MtrOf({});
  truncation.Truncate(PageNo(3));
  CommitNow(truncation);
  GiveRecord();
  EXPECT_EQ(reads_.at(0).value().page[0], '\0');
  EXPECT_EQ(volume_->pages().file_index()->FindPending(PageNo(3)), nullptr);
}

TEST_F(PagedVolumeWithFileTest, ADamagedEntryIsReadFromTheNodes) {
  Read(PageNo(1), VolumePages::kNewest);
  FileAnswers(std::nullopt);
  Give('f', Lsn::None());
  EXPECT_EQ(reads_.at(0).value().page[0], 'f');
}

TEST_F(PagedVolumeWithFileTest, ACommitBypassesAHungDiskUntilItResponds) {
  EXPECT_FALSE(Commit({PageNo(1)}).ok());
  RunFor(CacheReads::kTimeout);
  Give('f', Lsn::None());
  EXPECT_TRUE(commit_.ok());
  EXPECT_FALSE(volume_->pages().IsCached(PageNo(2)));
  EXPECT_EQ(volume_->pages().read_statistics().file->problem, "its disk does not respond");
  FileAnswers(stored_[0]);
  EXPECT_TRUE(volume_->pages().IsCached(PageNo(2)));
  Read(PageNo(1), VolumePages::kNewest);
  EXPECT_EQ(reads_.at(0).value().page_lsn, *commit_) << "the late answer is older";
}

TEST_F(PagedVolumeWithFileTest, AReadThatRacesATruncateSeesIt) {
  Read(PageNo(1), VolumePages::kNewest);
  Mtr truncation = MtrOf({});
  truncation.Truncate(PageNo(1));
  CommitNow(truncation);
  FileAnswers(stored_[0]);
  EXPECT_EQ(reads_.at(0).value().page[0], '\0');
  EXPECT_FALSE(volume_->pages().IsCached(PageNo(2)));
}

TEST_F(PagedVolumeWithFileTest, AReadThatRacesAWriteSeesIt) {
  Read(PageNo(1), VolumePages::kNewest);
  Mtr rewrite = MtrOf({});
  rewrite.Clear(PageNo(1));
  ASSERT_TRUE(rewrite.Write(PageNo(1), 0, "new").ok());
  CommitNow(rewrite);
  volume_->pages().cache()->Uncache(PageNo(1));
  FileAnswers(stored_[0]);
  Read(PageNo(1), VolumePages::kNewest);
  EXPECT_EQ(reads_.at(1).value().page.substr(0, 3), "new");
}

}  // namespace
}  // namespace hexad::compute
