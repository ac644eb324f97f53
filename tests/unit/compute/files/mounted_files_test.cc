// The mount's logic without the kernel, over volumes that are slow, refuse, or are taken away.
#include "compute/files/mount/mounted_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compute/core/gapless.h"
#include "tests/unit/memory_volume.h"

namespace hexad::compute::files {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr FileTime kNow(1'000);

// Orders when it is told to, and reads when it is told to.
class FussyVolume : public unit::MemoryVolume, public Gapless {
 public:
  absl::Status refuses;        // each MTR, while it is not OK
  int offered = 0;             // MTRs, each time they were
  bool reads_wait = false;     // until Answer()
  bool reads_durable = false;  // only, as between two epochs
  bool fences_at_a_gap = false;
  size_t uncached = 0;  // pages

  void Uncache(const std::vector<PageNo>& pages) override { uncached += pages.size(); }
  void FenceAtAGap() override { fences_at_a_gap = true; }
  void CommitAsync(Mtr mtr, OrderedCallback ordered) override {
    ++offered;
    if (!refuses.ok()) return ordered(refuses);
    MemoryVolume::CommitAsync(std::move(mtr), std::move(ordered));
  }
  void ReadPages(const std::vector<PageNo>& pages, Lsn at, PagesCallback done) override {
    if (reads_durable) at = vdl();
    if (!reads_wait) return MemoryVolume::ReadPages(pages, at, std::move(done));
    waiting_.push_back(
        [this, pages, at, done = std::move(done)] { MemoryVolume::ReadPages(pages, at, done); });
  }
  void Answer() {
    while (!waiting_.empty()) {
      const auto read = std::move(waiting_.front());
      waiting_.pop_front();
      read();
    }
  }

 private:
  std::deque<std::function<void()>> waiting_;
};

class MountedFilesTest : public testing::Test {
 protected:
  MountedFilesTest() { Mount(); }

  void Mount(const MountOptions& options = {}) {
    files_ = std::make_unique<MountedFiles>(
        volume_, options, [this](const absl::Status& why) { ended_.push_back(why); });
    EXPECT_EQ(Do([](MountState& state) { return state.files.Open(kNow); }), 0);
  }
  template <class Attempt>
  std::optional<int> Do(Attempt attempt) {
    const auto error = std::make_shared<std::optional<int>>();
    files_->Change(std::move(attempt), [error](const auto& answer) { *error = answer.error; });
    return *error;
  }
  std::optional<int> Make(const std::string& name) {
    return Do([name](MountState& state) {
      return state.files.Make(kRoot, name, {.mode = S_IFREG | 0644, .target = {}}, kNow);
    });
  }
  std::optional<int> Write(const std::string& name, const std::string& bytes, uint64_t at = 0) {
    return Do([=](MountState& state) -> Answer<Done> {
      const auto file = state.files.Find(kRoot, name);
      if (!file.ok()) return {file.error};
      return state.files.Write(file.value.ino, at, bytes, kNow);
    });
  }
  std::string Read(const std::string& name) {
    std::string read = "(nothing)";
    files_->Read(
        [&](MountState& state) -> Answer<std::string> {
          const auto file = state.files.Find(kRoot, name);
          if (!file.ok()) return {file.error, {}};
          return state.files.Read(file.value.ino, 0, 1 << 20);
        },
        [&](const Answer<std::string>& answer) { read = answer.value; });
    return read;
  }
  // What it will be answered with: pushed to answers_, with its number.
  void Sync(int number) {
    files_->Sync([this, number](int error) { answers_.emplace_back(number, error); });
  }

  const std::shared_ptr<FussyVolume> volume_ = std::make_shared<FussyVolume>();
  std::unique_ptr<MountedFiles> files_;
  std::vector<absl::Status> ended_;
  std::vector<std::pair<int, int>> answers_;
};

using Answered = std::pair<int, int>;

TEST_F(MountedFilesTest, ASyncTakesAllThatAnybodyWrote) {
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Make("b"), 0);
  EXPECT_EQ(Write("a", "one"), 0);
  EXPECT_EQ(Write("b", "two"), 0);
  Sync(1);
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
  EXPECT_EQ(Write("a", "ten"), 0);  // nobody syncs this
  Mount();
  EXPECT_EQ(Read("a"), "one");
  EXPECT_EQ(Read("b"), "two");
}

TEST_F(MountedFilesTest, AFileShowsNothingOfTheOneThatHadItsPages) {
  const std::string old(size_t{3} * volume_->page_size(), 'o');
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", old), 0);
  Sync(1);
  EXPECT_EQ(Do([](MountState& state) { return state.files.Remove(kRoot, "a", false, kNow); }), 0);
  Sync(2);
  Mount();
  while (Do([](MountState& state) { return state.files.Tidy(); }), files_->waiting_bytes() > 0) {
    Sync(3);
  }
  EXPECT_EQ(Make("b"), 0);
  EXPECT_EQ(Write("b", "new"), 0);
  EXPECT_EQ(Write("b", "end", old.size()), 0);
  Sync(4);
  Mount();
  std::string want(old.size() + 3, '\0');
  want.replace(0, 3, "new").replace(old.size(), 3, "end");
  EXPECT_EQ(Read("b"), want);
}

TEST_F(MountedFilesTest, ASyncDoesNotWaitForTheOneBeforeIt) {
  Sync(0);
  EXPECT_EQ(Make("a"), 0);
  volume_->durable_at_once = false;
  const size_t before = volume_->mtr_bytes().size();
  EXPECT_EQ(Write("a", "one"), 0);
  Sync(1);
  EXPECT_EQ(Write("a", "two"), 0);
  Sync(2);
  Sync(3);  // nothing new: waits for the newest
  EXPECT_EQ(volume_->mtr_bytes().size(), before + 2);
  EXPECT_THAT(answers_, ElementsAre(Answered(0, 0)));
  volume_->MakeDurable();
  EXPECT_THAT(answers_,
              ElementsAre(Answered(0, 0), Answered(1, 0), Answered(2, 0), Answered(3, 0)));
  Sync(4);  // all is durable
  EXPECT_EQ(answers_.back(), Answered(4, 0));
}

TEST_F(MountedFilesTest, WhatIsHeldBackIsOfferedAgainAndOthersStandBehindIt) {
  Sync(0);
  for (const UserError error : {UserError::kReadOnly, UserError::kRetry}) {
    answers_.clear();
    volume_->refuses = MakeUserError(error, "no write quorum");
    EXPECT_EQ(Make(std::string(NameOf(error))), 0);
    Sync(1);
    EXPECT_EQ(Make(std::string(NameOf(error)) + "2"), 0);
    Sync(2);
    const int offered = volume_->offered;
    const Instant later = SteadyNow() + Duration::Seconds(5);
    files_->Tick(later);
    EXPECT_EQ(volume_->offered, offered + 1);
    EXPECT_THAT(answers_, IsEmpty());
    volume_->refuses = absl::OkStatus();
    files_->Tick(later + Duration::Seconds(5));
    EXPECT_THAT(answers_, ElementsAre(Answered(1, 0), Answered(2, 0)));
  }
  Mount();
  EXPECT_EQ(Write("RETRY2", "is there"), 0);
  EXPECT_THAT(ended_, IsEmpty());
}

TEST_F(MountedFilesTest, WritersWaitAtTheBoundAndGetNoError) {
  MountOptions options;
  options.flush_bytes = 64 << 10;
  options.most_bytes = 256 << 10;
  Mount(options);
  EXPECT_EQ(Make("a"), 0);
  volume_->refuses = MakeUserError(UserError::kReadOnly, "no write quorum");
  const std::string page(4096, 'x');
  uint64_t written = 0;
  while (Write("a", page, written * page.size()) == 0) ASSERT_LT(++written, 1000u);
  EXPECT_GT(written, 32u);
  EXPECT_LT(files_->waiting_bytes(), options.most_bytes + size_t{64} * 1024);
  EXPECT_NE(Read("a"), "(nothing)") << "who reads does not wait";
  volume_->refuses = absl::OkStatus();
  files_->Tick(SteadyNow() + Duration::Seconds(5));
  EXPECT_EQ(Read("a").size(), (written + 1) * page.size()) << "the one that waited was done";
}

TEST_F(MountedFilesTest, WindowsLeaveByThemselves) {
  Sync(0);
  EXPECT_EQ(Make("a"), 0);
  const size_t before = volume_->mtr_bytes().size();
  files_->Tick(SteadyNow());
  EXPECT_EQ(volume_->mtr_bytes().size(), before);
  files_->Tick(SteadyNow() + Duration::Seconds(2));
  EXPECT_EQ(volume_->mtr_bytes().size(), before + 1) << "after a second";
  const std::string much(5 << 20, 'x');
  EXPECT_EQ(Write("a", much), 0);
  EXPECT_EQ(volume_->mtr_bytes().size(), before + 2) << "beyond 4 MiB";
}

TEST_F(MountedFilesTest, AFullWindowIsLeftToTheThreadThatTicks) {
  EXPECT_EQ(Make("a"), 0);
  Sync(1);
  const size_t before = volume_->mtr_bytes().size();
  bool woken = false;
  files_->set_wake([&woken] { woken = true; });
  EXPECT_EQ(Write("a", std::string(5 << 20, 'x')), 0);
  Sync(2);
  EXPECT_TRUE(woken);
  EXPECT_EQ(volume_->mtr_bytes().size(), before);
  EXPECT_EQ(answers_.size(), 1U);
  files_->Tick(SteadyNow());
  EXPECT_EQ(answers_.back(), Answered(2, 0));
}

TEST_F(MountedFilesTest, ALaterChangeComesWithTheNextTickOrTheEnd) {
  std::vector<int> errors;
  const auto change = [&] {
    files_->ChangeLater([](MountState&) { return Answer<Done>(); },
                        [&](const Answer<Done>& done) { errors.push_back(done.error); });
  };
  change();
  EXPECT_THAT(errors, IsEmpty());
  files_->Tick(SteadyNow());
  change();
  files_->Close();
  change();
  EXPECT_THAT(errors, ElementsAre(0, EIO, EIO));
}

TEST_F(MountedFilesTest, AsksToBeFencedIfACommitIsCutOff) { EXPECT_TRUE(volume_->fences_at_a_gap); }

TEST_F(MountedFilesTest, ReadsNoPageBackBeforeItIsDurable) {
  MountOptions options;
  options.cache_bytes = 0;
  Mount(options);
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", std::string(9'000, 'o')), 0);
  Sync(1);
  volume_->durable_at_once = false;
  EXPECT_EQ(Write("a", "new"), 0);
  Sync(2);
  volume_->reads_durable = true;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Read("a").substr(0, 4), "newo");
}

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

TEST_F(MountedFilesTest, ACommitThatIsUnknownIsAskedForAgain) {
  volume_->durable_at_once = false;
  EXPECT_EQ(Make("a"), 0);
  Sync(1);
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kCommitUnknown, "no quorum in time"));
  EXPECT_THAT(answers_, IsEmpty());
  volume_->MakeDurable();
  files_->Tick(SteadyNow() + Duration::Seconds(1));
  EXPECT_THAT(answers_, ElementsAre(Answered(1, 0)));
}

TEST_F(MountedFilesTest, NothingIsAnsweredWellOnceAnotherWriterHasTheVolume) {
  volume_->durable_at_once = false;
  EXPECT_EQ(Make("a"), 0);
  Sync(1);
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kFenced, "epoch 7"));
  EXPECT_THAT(answers_, ElementsAre(Answered(1, EIO)));
  EXPECT_EQ(Write("a", "lost"), EIO);
  Sync(2);
  EXPECT_EQ(answers_.back(), Answered(2, EIO));
  ASSERT_EQ(ended_.size(), 1u);
  EXPECT_EQ(UserErrorOf(ended_[0]), UserError::kFenced);
}

TEST_F(MountedFilesTest, AnOperationWaitsForPagesAndNobodyElseDoes) {
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", std::string(20'000, 'x')), 0);
  Sync(1);
  Mount();
  volume_->reads_wait = true;
  struct Attempt {
    std::string_view bytes;
    std::string kept = {};
    bool is_kept = false;
    void Keep() {
      if (!std::exchange(is_kept, true)) kept = std::string(bytes);
    }
    Answer<Done> operator()(MountState& state) const {
      const auto file = state.files.Find(kRoot, "a");
      if (!file.ok()) return {file.error};
      return state.files.Write(file.value.ino, 5'000, is_kept ? kept : bytes, kNow);
    }
  };
  std::string buffer = "yes";
  std::optional<int> answered;
  files_->Change(Attempt{buffer}, [&](const Answer<Done>& done) { answered = done.error; });
  buffer = "no ";  // the kernel's next request
  EXPECT_EQ(answered, std::nullopt);
  volume_->Answer();
  volume_->reads_wait = false;
  volume_->Answer();
  EXPECT_EQ(answered, 0);
  EXPECT_EQ(Read("a").substr(4'999, 5), "xyesx");
}

TEST_F(MountedFilesTest, ARequestOfSeveralOperationsNeedsNoCache) {
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", "text"), 0);
  Sync(1);
  MountOptions options;
  options.cache_bytes = 0;
  Mount(options);
  EXPECT_EQ(Read("a"), "text");
}

TEST_F(MountedFilesTest, PagesThatCannotBeReadAreAskedForAgain) {
  const std::string text(20'000, 'x');
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", text), 0);
  Sync(1);
  Mount();
  volume_->RefuseReads(absl::UnavailableError("no segment answers"));
  std::string read;
  files_->Read(
      [](MountState& state) -> Answer<std::string> {
        const auto file = state.files.Find(kRoot, "a");
        if (!file.ok()) return {file.error, {}};
        return state.files.Read(file.value.ino, 0, 1 << 20);
      },
      [&](const Answer<std::string>& answer) { read = answer.value; });
  EXPECT_EQ(read, "");
  EXPECT_THAT(ended_, IsEmpty());
  volume_->RefuseReads(absl::OkStatus());
  files_->Tick(SteadyNow() + Duration::Seconds(1));
  EXPECT_EQ(read, text);
}

}  // namespace
}  // namespace hexad::compute::files
