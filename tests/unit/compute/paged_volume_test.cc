// A volume and its pages over six real node cores; the test answers the page reads.
#include "compute/core/paged_volume.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "compute/core/user_error.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::compute {
namespace {

using backtrack::OpeningCluster;

class PagedVolumeTest : public ::testing::Test {
 protected:
  explicit PagedVolumeTest(size_t cached_pages = 64, std::optional<CacheTuning> file = {}) {
    VolumeCoreOptions options;
    options.named = cluster_.named;
    options.lal = options.writer.lal = backtrack::kLal;
    volume_ = std::make_unique<PagedVolume>(options, cached_pages * options.named.page_size);
    if (file.has_value()) volume_->pages().UseCacheFile(*file);
    Step(OpenVolume{});
    for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
    EXPECT_EQ(volume_->core().phase(), VolumeCore::Phase::kWriting);
    EXPECT_TRUE(Commit({PageNo(0)}).ok()) << "so that the PG has log, and must be asked";
  }

  void Step(const VolumeInput& in) {
    Visit([&](PagedVolume::Effects& out) { volume_->Step(in, cluster_.now, out); });
  }
  // With everything that the segments answer to it.
  template <class Visitor>
  void Visit(Visitor visitor) {
    VisitOnce(visitor);
    while (!answers_.empty()) {
      const VolumeInput next = std::move(answers_.front());
      answers_.pop_front();
      VisitOnce([&](PagedVolume::Effects& out) { volume_->Step(next, cluster_.now, out); });
    }
  }
  template <class Visitor>
  void VisitOnce(Visitor visitor) {
    PagedVolume::Effects out;
    visitor(out);
    volume_->CheckInvariants();
    for (auto& effect : out.volume) {
      if (std::holds_alternative<quorum::NodesWanted>(effect))
        answers_.emplace_back(cluster_.Listed());
      const quorum::Send* send = std::get_if<quorum::Send>(&effect);
      if (auto* opening = std::get_if<OpeningSend>(&effect)) send = &opening->send;
      if (send == nullptr) continue;
      for (auto& answer : cluster_.Ask(send->node, send->request)) {
        if (auto* ack = std::get_if<quorum::Ack>(&answer)) ack->space = space_;
        answers_.emplace_back(quorum::NodeAnswered{send->node, std::move(answer)});
      }
    }
    for (auto& ask : out.asks) asks_.push_back(std::move(ask));
    for (const CacheRead& read : out.file_reads) file_reads_.push_back(read);
    for (const auto& tell : out.told) tell();
  }
  void RunFor(Duration time) {
    const Instant end = cluster_.now + time;
    while (volume_->NextDeadline(cluster_.now) <= end) {
      cluster_.now = std::max(cluster_.now, volume_->NextDeadline(cluster_.now));
      Step(VolumeTick{});
    }
    cluster_.now = end;
  }

  Mtr MtrOf(const std::vector<PageNo>& pages) {
    Mtr mtr(cluster_.named.page_size);
    for (const PageNo page : pages)
      EXPECT_TRUE(mtr.Write(page, 7, std::to_string(++written_)).ok());
    return mtr;
  }
  // Its outcome, if it is known already; otherwise later, in commit_.
  absl::StatusOr<Lsn> Commit(const std::vector<PageNo>& pages) {
    commit_ = absl::UnknownError("held back");
    Visit([&](PagedVolume::Effects& out) {
      volume_->Commit(
          MtrOf(pages), {CommitTime(++written_), std::nullopt}, cluster_.now,
          [this](const auto& lsn) { commit_ = lsn; }, out);
    });
    RunFor(Duration::Millis(1));
    return commit_;
  }
  void Read(PageNo page, Lsn read_point) {
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().Read(
          page, read_point, cluster_.now, [this](const auto& r) { reads_.push_back(r); }, out);
    });
  }
  // The next question, answered with a page that was changed last at `lsn`.
  void Give(char byte, Lsn lsn) {
    ASSERT_FALSE(asks_.empty());
    quorum::PageRead read{lsn, volume_->core().vdl(),
                          BytesRef::Own(std::string(cluster_.named.page_size, byte)), 0};
    Answer(std::move(read));
  }
  void Answer(absl::StatusOr<std::variant<quorum::PageRead, quorum::Refused>> answer) {
    const PageReads::Ask ask = asks_.front();
    asks_.pop_front();
    Visit([&](PagedVolume::Effects& out) {
      volume_->Answered(ask.read, {ask.member, std::move(answer)}, cluster_.now, out);
    });
    Step(VolumeTick{});
  }

  OpeningCluster cluster_;
  std::unique_ptr<PagedVolume> volume_;
  std::deque<VolumeInput> answers_;
  std::deque<PageReads::Ask> asks_;
  std::vector<CacheRead> file_reads_;
  quorum::DiskSpace space_;
  int written_ = 0;
  absl::StatusOr<Lsn> commit_;
  std::vector<absl::StatusOr<PageSnapshot>> reads_;
};

TEST_F(PagedVolumeTest, FullDisksAcceptOnlyMtrsThatFreeSpace) {
  space_ = {.free_bytes = 500, .reserve_bytes = 1000};
  RunFor(Duration::Seconds(2));
  const absl::Status refused = Commit({PageNo(0)}).status();
  EXPECT_EQ(UserErrorOf(refused), UserError::kReadOnly);
  EXPECT_TRUE(refused.GetPayload(kDiskSpacePayload).has_value());

  Mtr deletion = MtrOf({PageNo(0)});
  deletion.UseReserve();
  Mtr truncation = MtrOf({});
  truncation.Truncate(PageNo(1));
  for (const Mtr* mtr : {&deletion, &truncation}) {
    Visit([&](PagedVolume::Effects& out) {
      EXPECT_TRUE(
          volume_->TryCommit(*mtr, {CommitTime(++written_), std::nullopt}, cluster_.now, out)
              .value()
              .ok());
    });
  }
  space_.free_bytes = 900;
  RunFor(Duration::Seconds(2));
  EXPECT_TRUE(Commit({PageNo(0)}).ok());
}

TEST_F(PagedVolumeTest, ACommitWaitsIfOnlyTheLogInFlightMayFillTheDisks) {
  space_ = {.free_bytes = 510 + 2 * quorum::kRecordHeaderBytes, .reserve_bytes = 1000};
  RunFor(Duration::Seconds(2));
  const PagedVolume::Terms terms{CommitTime(++written_), std::nullopt};
  VisitOnce([&](PagedVolume::Effects& out) {
    EXPECT_TRUE(volume_->TryCommit(MtrOf({PageNo(0)}), terms, cluster_.now, out).value().ok());
    EXPECT_FALSE(volume_->TryCommit(MtrOf({PageNo(0)}), terms, cluster_.now, out).has_value());
  });
  EXPECT_TRUE(Commit({PageNo(0)}).ok());
}

TEST_F(PagedVolumeTest, APageIsReadOnceForEverybodyWhoWaits) {
  const Lsn vdl = volume_->core().vdl();
  Read(PageNo(1), vdl);
  Read(PageNo(1), vdl);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_TRUE(reads_.empty());
  Give('x', vdl);
  ASSERT_EQ(reads_.size(), 2u);
  for (const auto& read : reads_) EXPECT_EQ(read.value().page[0], 'x');
  Read(PageNo(1), vdl);
  EXPECT_EQ(reads_.size(), 3u) << "it is cached now";
  EXPECT_TRUE(asks_.empty());
}

TEST_F(PagedVolumeTest, AnOlderVersionIsReadForOneReaderAndNotKept) {
  const Lsn before = volume_->core().vdl();
  ASSERT_TRUE(Commit({PageNo(0)}).ok());
  Read(PageNo(0), before);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_EQ(asks_.front().question.read_point, before);
  Give('o', before);
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_EQ(reads_[0].value().page[0], 'o');
  Read(PageNo(0), volume_->core().vdl());
  ASSERT_EQ(reads_.size(), 2u);
  EXPECT_GT(reads_[1].value().page_lsn, before);
}

TEST_F(PagedVolumeTest, WhoReadsInOrderFindsTheNextPageAskedFor) {
  const Lsn vdl = volume_->core().vdl();
  Read(PageNo(0), vdl);
  Read(PageNo(1), vdl);
  Give('1', vdl);
  Read(PageNo(2), vdl);
  ASSERT_EQ(asks_.size(), 2u);
  EXPECT_EQ(asks_.back().question.page, PageNo(3));
  Give('2', vdl);
  Give('3', vdl);
  Read(PageNo(3), vdl);
  EXPECT_EQ(reads_.size(), 4u);
  EXPECT_TRUE(asks_.empty());
}

TEST_F(PagedVolumeTest, AnMtrIsHeldBackUntilItsPagesAreThere) {
  const Lsn vdl = volume_->core().vdl();
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(0), PageNo(1), PageNo(2)}).status()));
  ASSERT_EQ(asks_.size(), 2u);
  Give('a', vdl);
  EXPECT_TRUE(absl::IsUnknown(commit_.status()));
  Give('b', vdl);
  ASSERT_TRUE(commit_.ok()) << commit_.status();
  EXPECT_GT(*commit_, vdl);
  EXPECT_TRUE(volume_->idle());
}

TEST_F(PagedVolumeTest, ALostPageEndsTheCommitThatNeedsIt) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  quorum::Refused damaged;
  damaged.reason = quorum::RefusalReason::kDamaged;
  while (!asks_.empty()) Answer(damaged);
  EXPECT_TRUE(absl::IsDataLoss(commit_.status())) << commit_.status();
  EXPECT_TRUE(volume_->idle());
}

TEST_F(PagedVolumeTest, WhatWaitsTooLongIsToldSo) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  Read(PageNo(1), volume_->core().vdl());
  for (int i = 0; i < 1000 && !volume_->idle(); ++i) {
    asks_.clear();  // lost
    RunFor(Duration::Millis(20));
  }
  EXPECT_EQ(UserErrorOf(commit_.status()), UserError::kRetry) << commit_.status();
}

TEST_F(PagedVolumeTest, WhatWasReadBeforeABacktrackIsAskedForAgain) {
  const Lsn first = volume_->core().vdl();
  ASSERT_TRUE(Commit({PageNo(0)}).ok());
  Read(PageNo(1), first);
  const PageReads::Ask old = asks_.front();
  asks_.clear();
  Step(Backtrack{first});
  RunFor(Duration::Seconds(1));
  ASSERT_EQ(volume_->core().vdl(), first);
  ASSERT_FALSE(asks_.empty());
  EXPECT_GT(asks_.front().question.to.epoch, old.question.to.epoch);
  asks_.push_front(old);
  Give('o', first);
  EXPECT_TRUE(reads_.empty()) << "the answer is of an earlier epoch";
  Give('n', first);
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_EQ(reads_[0].value().page[0], 'n');
}

TEST_F(PagedVolumeTest, WhoWaitsIsToldWhenItIsClosed) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  Read(PageNo(2), volume_->core().vdl());
  Visit([&](PagedVolume::Effects& out) { volume_->Close(cluster_.now, out); });
  EXPECT_EQ(UserErrorOf(commit_.status()), UserError::kReadOnly) << commit_.status();
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_TRUE(absl::IsFailedPrecondition(reads_[0].status())) << reads_[0].status();
}

class SmallCacheTest : public PagedVolumeTest {
 protected:
  SmallCacheTest() : PagedVolumeTest(/*cached_pages=*/1) {}
};

// Each page puts the others out, unless they are held.
TEST_F(SmallCacheTest, AnMtrOfMorePagesThanTheCacheHoldsGetsThrough) {
  const Lsn vdl = volume_->core().vdl();
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1), PageNo(2), PageNo(3)}).status()));
  int questions = 0;
  for (; !asks_.empty() && questions < 10; ++questions) Give('x', vdl);
  EXPECT_TRUE(commit_.ok()) << commit_.status() << " after " << questions << " questions";
}

TEST_F(PagedVolumeTest, AHandleForOneLsnCachesThatVersionAndServesNoOther) {
  const Lsn at = Commit({PageNo(0)}).value();
  const Lsn later = Commit({PageNo(0)}).value();
  RunFor(Duration::Seconds(1));
  VolumeCoreOptions options;
  options.named = cluster_.named;
  options.only_at = at;
  auto other = std::exchange(volume_, std::make_unique<PagedVolume>(options, 1 << 20));
  Step(OpenVolume{backtrack::OpenMode::kSnapshot});
  for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
  RunFor(Duration::Seconds(1));
  Read(PageNo(0), at);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_EQ(asks_.front().question.read_point, at);
  Give('o', at);

  volume_.swap(other);
  const Lsn newest = Commit({PageNo(0)}).value();
  RunFor(Duration::Seconds(1));
  volume_.swap(other);
  Step(AskAgain{});
  RunFor(Duration::Seconds(1));
  ASSERT_EQ(volume_->core().vdl(), newest);
  Read(PageNo(0), at);
  Read(PageNo(0), later);
  EXPECT_TRUE(asks_.empty());
  ASSERT_EQ(reads_.size(), 3u);
  EXPECT_EQ(reads_[1].value().page[0], 'o');
  EXPECT_TRUE(absl::IsInvalidArgument(reads_[2].status()));
}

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
      volume_->pages().AwaitMissing(read, [this] { ++retries_; }, cluster_.now, out);
    });
  }
  bool IsCached(uint32_t page) { return volume_->pages().IsCached(PageNo(page)); }

  std::string buffer_ = std::string(size_t{2} * cluster_.named.page_size, '?');
  int retries_ = 0;
};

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
