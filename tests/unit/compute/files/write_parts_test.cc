// A file whose pages the mount has to fetch first: write() calls that arrive in parts, and reads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <map>
#include <optional>
#include <string>

#include "files/mount/write_order.h"
#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Requests of write() calls, as fuse_bytes.cc makes them.
class WritePartsTest : public MountedFilesTest {
 protected:
  struct Piece {
    WritePart part;
    Answer<Done> operator()(MountState& state) const {
      return state.files.Write(part.file, part.offset, std::string(part.size, 'p'), kNow);
    }
  };

  WritePartsTest() {
    EXPECT_EQ(Make("a"), 0);
    EXPECT_EQ(Write("a", std::string(40'000, 'o')), 0);
    Sync(0);
    answers_.clear();
    MountOptions options;
    options.clock = [this] { return now_; };
    options.write_calls = [this](pid_t thread) { return CallsOf(thread); };
    options.activity = [this](pid_t) { return activity_; };
    Mount(options);
    files_->Read([](MountState& state) { return state.files.Find(kRoot, "a"); },
                 [this](const Answer<Attributes>& found) { file_ = found.value.ino; });
  }

  std::optional<uint64_t> CallsOf(pid_t thread) const {
    return calls_.contains(thread) ? std::optional(calls_.at(thread)) : std::nullopt;
  }
  std::optional<int> Send(pid_t thread, uint64_t from, uint64_t to) {
    WritePart part{thread, file_, from, to - from};
    if (part.MayHaveRest()) part.calls = CallsOf(thread);
    return Do(Piece{part});
  }
  void Pass(Duration time) {
    now_ = now_ + time;
    files_->Tick(now_);
  }

  Instant now_ = Instant() + Duration::Seconds(1);
  std::map<pid_t, uint64_t> calls_;  // of the threads that the kernel tells of
  ThreadActivity activity_;
  Ino file_;
};

TEST_F(WritePartsTest, ASyncWaitsForWritesThatHaveBegunAndForNoOthers) {
  EXPECT_EQ(Send(1, 0, 5), 0);
  Sync(1);
  EXPECT_THAT(answers_, IsEmpty()) << "the rest of it may come";
  int others = 0;
  files_->Change(Piece{{2, file_, 4096, 7}}, [&others](const Answer<Done>&) { ++others; });
  EXPECT_EQ(others, 0) << "one after the other would keep whoever syncs waiting";
  EXPECT_EQ(Send(1, 5, 4096), 0) << "the rest";
  Pass(WriteParts::kSilence);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
  EXPECT_EQ(others, 1);

  // A thread that writes elsewhere has seen the end of its last write().
  EXPECT_EQ(Send(2, 8192, 8195), 0);
  Sync(2);
  EXPECT_EQ(answers_.size(), 1u);
  EXPECT_EQ(Send(2, 16384, 16387), 0);
  EXPECT_EQ(answers_.back(), Answered(2, 0));
}

TEST_F(WritePartsTest, OnlyAWriteOfWholePagesIsNoScan) {
  const uint64_t page = volume_->page_size();
  volume_->caches_all = true;
  EXPECT_EQ(Send(1, page, 2 * page), 0);
  EXPECT_EQ(volume_->read_to_replace, 1u);
  EXPECT_EQ(Send(1, 3 * page, 3 * page + 512), 0);
  EXPECT_EQ(volume_->read_to_replace, 1u) << "a circular log needs its next pages";
}

TEST_F(WritePartsTest, ARestMayBeCutAgain) {
  EXPECT_EQ(Send(1, 0, 100), 0);
  EXPECT_EQ(Send(1, 100, 4096), 0);
  Sync(1);
  EXPECT_EQ(Send(1, 4096, 8292), 0);
  EXPECT_EQ(Send(1, 8292, 12388), 0);
  EXPECT_THAT(answers_, IsEmpty());
  EXPECT_EQ(Send(1, 12388, 20480), 0);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, ARestThatWaitsForAPageKeepsTheWindow) {
  EXPECT_EQ(Send(1, 100, 4096), 0);
  Sync(1);
  volume_->reads_wait = true;
  EXPECT_EQ(Send(1, 4096, 30000), std::nullopt);
  Pass(Duration::Seconds(60));
  EXPECT_THAT(answers_, IsEmpty());
  volume_->Answer();
  Pass(WriteParts::kSilence);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, ARestDoesNotWaitForRoom) {
  MountOptions options;
  options.most_bytes = 1;
  options.clock = [this] { return now_; };
  Mount(options);
  EXPECT_EQ(Send(1, 100, 4096), 0);
  EXPECT_EQ(Send(2, 8192, 12288), std::nullopt);
  EXPECT_EQ(Send(1, 4096, 8192), 0);
}

TEST_F(WritePartsTest, TheCountOfCallsTellsWhenAWriteHasReturned) {
  calls_[1] = 7;
  EXPECT_EQ(Send(1, 0, 100), 0);
  Sync(1);
  Pass(Duration::Millis(500));
  EXPECT_THAT(answers_, IsEmpty()) << "the thread is slow, and still in its call";
  calls_[1] = 8;
  Pass(Duration::Millis(1));
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));

  EXPECT_EQ(Send(1, 100, 200), 0);
  Sync(2);
  calls_[1] = 9;
  EXPECT_EQ(Send(1, 200, 300), 0) << "another call, although it begins where the last one ended";
  EXPECT_EQ(answers_.back(), Answered(2, 0));
}

TEST_F(WritePartsTest, ASyncLeavesTheCountOfCallsToTheThreadThatTicks) {
  calls_[1] = 7;
  EXPECT_EQ(Send(1, 0, 100), 0);
  calls_[1] = 8;
  Sync(1);
  EXPECT_THAT(answers_, IsEmpty()) << "the count may wait for an exec(), and that for this thread";
  Pass(Duration());
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, AnEndlessAppenderWithoutACountLetsSyncsThrough) {
  EXPECT_EQ(Send(1, 0, 10), 0);
  Sync(1);
  for (uint64_t at = 10; at <= 100; at += 10) {
    now_ = now_ + Duration::Millis(10);
    EXPECT_EQ(Send(1, at, at + 10), 0);
  }
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, AtTheEndOnlyRestsAreTaken) {
  EXPECT_EQ(Send(1, 100, 4096), 0);
  files_->RefuseChanges();
  EXPECT_FALSE(files_->WritesAreWhole());
  EXPECT_EQ(Send(2, 8192, 12288), EIO);
  EXPECT_EQ(Make("b"), EIO);
  EXPECT_EQ(Send(1, 4096, 8192), 0);
  EXPECT_TRUE(files_->WritesAreWhole());
  Sync(1);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, ARequestOf256PagesMayHaveARest) {
  for (const auto kind : {WritePart::Kind::kBuffered, WritePart::Kind::kDirect}) {
    answers_.clear();
    const uint64_t start = kind == WritePart::Kind::kBuffered ? 512 : 0;
    const WritePart head{1, file_, start, kMaxRequestBytes - 512, std::nullopt, kind};
    EXPECT_TRUE(head.LikelyHasRest());
    EXPECT_EQ(Do(Piece{head}), 0);
    Sync(1);
    EXPECT_THAT(answers_, IsEmpty());
    EXPECT_EQ(Do(Piece{{1, file_, head.end(), 512, std::nullopt, kind}}), 0);
    EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
  }
}

TEST_F(WritePartsTest, CallersWithoutAThreadIdAreToldApartByFile) {
  EXPECT_EQ(Send(0, 100, 4096), 0);
  EXPECT_EQ(Do(Piece{{0, file_, 16384, 4096, std::nullopt, WritePart::Kind::kMapped}}), 0);
  files_->Heard(0);
  files_->Heard(CallerOf(0, kRoot));
  Sync(1);
  EXPECT_THAT(answers_, IsEmpty());
  files_->Heard(CallerOf(0, file_));
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, AnEndlessAppenderIsNotCutAtAPageBoundary) {
  EXPECT_EQ(Send(1, 8192, 16384), 0);  // a rest that had to fetch a page would restart the timeout
  EXPECT_EQ(Send(0, 0, 8000), 0);
  Sync(1);
  Pass(Duration::Millis(49));
  EXPECT_EQ(Send(0, 8000, 8192), 0);
  Pass(Duration::Millis(2));
  EXPECT_THAT(answers_, IsEmpty());
  EXPECT_EQ(Send(0, 8192, 16000), 0);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(WritePartsTest, AnUncountedCallEndsWhenItsThreadIsSeenElsewhere) {
  calls_[1] = 7;
  uint64_t at = 0;
  for (const auto& later : {ThreadActivity{true, 20}, ThreadActivity{false, 23}}) {
    answers_.clear();
    activity_ = {false, 20};
    at += 100;
    EXPECT_EQ(Send(1, at, at + 5), 0);
    Sync(1);
    Pass(Duration::Millis(10));
    EXPECT_THAT(answers_, IsEmpty());
    activity_ = later;
    Pass(Duration::Millis(1));
    EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
  }
}

TEST(WriteOrderTest, ADirectRestWaitsForItsFirstPart) {
  const WritePart head{
      1, Ino(2), 0, kMaxRequestBytes - 512, std::nullopt, WritePart::Kind::kDirect};
  const WritePart rest{1, Ino(2), head.end(), 512, std::nullopt, WritePart::Kind::kDirect};
  WriteOrder order;
  int resumed = 0;
  const auto defer = [&]() -> WriteOrder::Resume { return [&resumed] { ++resumed; }; };
  EXPECT_TRUE(order.Admit(head, defer));
  EXPECT_FALSE(order.Admit(rest, defer));
  EXPECT_EQ(resumed, 0);
  order.Answered(head);
  EXPECT_EQ(resumed, 1);
  EXPECT_TRUE(order.Admit(rest, defer));
}

using ColdFileTest = WritePartsTest;

TEST_F(ColdFileTest, PagesThatOnlyOneReadHasNeededAreDropped) {
  const size_t page = volume_->page_size();
  std::string bytes;
  const auto read = [&](size_t from, size_t size, FileSystem::Reading how) {
    files_->Read([&](MountState& state) { return state.files.Read(file_, from, size, how); },
                 [&](const Answer<std::string>& answer) { bytes = answer.value; });
  };
  EXPECT_EQ(Write("a", "new"), 0);
  Sync(1);
  read(page, page, FileSystem::Reading::kAndKeep);
  read(0, (4 * page) + 1, FileSystem::Reading::kOnce);
  EXPECT_EQ(bytes, "new" + std::string((4 * page) - 2, 'o'));
  EXPECT_EQ(volume_->uncached, 2U) << "not the changed one, the kept one, or the one read in part";
  EXPECT_EQ(Read("a").substr(0, bytes.size()), bytes);
}

TEST_F(ColdFileTest, AReadIsTriedAgainOnlyWhenItsOwnPageHasCome) {
  volume_->reads_wait = true;
  int attempts = 0;
  std::string read;
  for (uint64_t page = 0; page < 4; ++page) {
    files_->Read(
        [&, page](MountState& state) {
          ++attempts;
          return state.files.Read(file_, page * volume_->page_size(), 1);
        },
        [&](const Answer<std::string>& bytes) { read += bytes.value; });
  }
  volume_->Answer();
  EXPECT_EQ(read, "oooo");
  EXPECT_EQ(attempts, 8);
}

TEST_F(ColdFileTest, OnlyKilledThreadsAreInterrupted) {
  volume_->durable_at_once = false;
  EXPECT_EQ(Make("b"), 0);
  volume_->reads_wait = true;
  for (const pid_t thread : {1, 2}) {
    files_->Sync([this, thread](int error) { answers_.emplace_back(thread, error); }, thread);
  }
  files_->Change(
      Piece{{3, file_, 0, 5}},
      [this](const Answer<Done>& done) { answers_.emplace_back(3, done.error); }, 3);
  for (int i = 0; i < 2; ++i) files_->Interrupt([](pid_t thread) { return thread != 2; });
  volume_->reads_wait = false;
  volume_->Answer();
  volume_->MakeDurable();
  EXPECT_THAT(answers_, ElementsAre(Answered(3, EINTR), Answered(1, EINTR), Answered(2, 0)));
  EXPECT_EQ(Read("a").substr(0, 5), "ooooo");
}

TEST_F(ColdFileTest, AfterARemovalAChangeWaitsForSpaceOnce) {
  int outcome = ENOSPC;
  std::vector<int> told;
  const auto change = [&](MountState& state) {
    state.removals.Note(now_);
    return Answer<Done>{outcome};
  };
  const auto tell = [&](const Answer<Done>& done) { told.push_back(done.error); };
  files_->Change(change, tell);
  Pass(Duration::Millis(60));
  EXPECT_THAT(told, IsEmpty());
  Pass(Duration::Millis(60));
  files_->Change(change, tell);
  outcome = 0;  // the kernel has forgotten the file
  Pass(Duration::Millis(100));
  EXPECT_THAT(told, ElementsAre(ENOSPC, 0));
}

}  // namespace
}  // namespace hexad::compute::files
