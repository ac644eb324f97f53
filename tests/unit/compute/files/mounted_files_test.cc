// The mount's logic without the kernel, over volumes that are slow, refuse, or are taken away.
#include "files/mount/mounted_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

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

TEST_F(MountedFilesTest, ExtendingAFileWithZerosLogsNoBlankPages) {
  constexpr uint64_t kFirstFilePage = 33;
  const std::string zeros(size_t{8} * volume_->page_size(), '\0');
  volume_->end = kFirstFilePage;
  Mount();
  volume_->end = kFirstFilePage + 6;
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", std::string(zeros.size() / 2, 'o')), 0);
  Sync(1);
  const auto shrink = [](MountState& state) {
    Alteration alteration;
    alteration.size = 3;
    return state.files.Alter(state.files.Find(kRoot, "a").value.ino, alteration, kNow);
  };
  EXPECT_EQ(Do(shrink), 0);
  Sync(2);
  volume_->cleared = 0;
  EXPECT_EQ(Write("a", zeros), 0);
  Sync(3);
  EXPECT_EQ(volume_->cleared, 2U) << "those that make the volume grow";
  Mount();
  EXPECT_TRUE(Read("a") == zeros);
}

TEST_F(MountedFilesTest, AWriteLooksForCachedPagesUnlessItReplacesTheZerosAtTheEnd) {
  const std::string zeros(size_t{2} * volume_->page_size(), '\0');
  const std::string data(zeros.size(), 'o');
  volume_->end = 0;
  Mount();
  volume_->end = 1000;
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", zeros), 0);
  EXPECT_EQ(Write("a", data), 0);
  EXPECT_EQ(volume_->looked_up, 0U);
  Sync(1);
  Mount();
  EXPECT_EQ(Write("a", zeros, data.size()), 0);
  EXPECT_EQ(Write("a", data), 0);
  EXPECT_GE(volume_->looked_up, 2U);
}

TEST_F(MountedFilesTest, ZerosReplaceWhatAnotherWriterLeftInFreePages) {
  Sync(1);
  Mtr junk(volume_->page_size());
  ASSERT_TRUE(junk.Write(PageNo(100), 0, "junk").ok());
  ASSERT_TRUE(volume_->Commit(std::move(junk)).ok());
  Mount();
  const std::string zeros(size_t{120} * volume_->page_size(), '\0');
  EXPECT_EQ(Make("a"), 0);
  EXPECT_EQ(Write("a", zeros), 0);
  Sync(2);
  Mount();
  EXPECT_TRUE(Read("a") == zeros);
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
