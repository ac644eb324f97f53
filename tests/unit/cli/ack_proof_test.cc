// The real workload on an in-memory volume that loses commits, checked by the real proof.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bench/workload/ack_check.h"
#include "bench/workload/write_workload.h"
#include "quorum/base/prng.h"
#include "tests/unit/idle_volume.h"

namespace hexad::workload {
namespace {

class LossyVolume : public unit::IdleVolume {
 public:
  static constexpr uint32_t kPages = 32;
  // Assigning an earlier state loses a tail; its LSNs are then used again, as after a restore.
  struct State {
    std::map<PageNo, std::string> pages;
    uint64_t lsn = 0;
    uint64_t logged_mtrs = 0;  // the reference model: how many of the log's MTRs this state has
  };

  absl::StatusOr<Lsn> Commit(compute::Mtr mtr) override {
    for (const compute::Mtr::Change& change : mtr.changes()) {
      if (++state.lsn == dropped_lsn) continue;
      std::string& page = state.pages.try_emplace(change.page, page_size(), '\0').first->second;
      page.replace(change.offset, change.length, mtr.BytesOf(change));
    }
    return newest();
  }
  absl::StatusOr<Lsn> CommitAfter(Lsn after, compute::Mtr mtr) override {
    if (after != newest()) return compute::MakeUserError(compute::UserError::kRetry, "changed");
    return Commit(std::move(mtr));
  }
  void OnDurable(Lsn, DurableCallback done) override {
    done(absl::OkStatus());
    after_ack();
  }
  absl::StatusOr<compute::PageSnapshot> ReadNewest(PageNo page) override {
    if (page == unreadable) return absl::UnavailableError("no answer");
    const auto found = state.pages.find(page);
    return compute::PageSnapshot{
        found == state.pages.end() ? std::string(page_size(), '\0') : found->second, Lsn()};
  }
  Lsn newest() const override { return Lsn(state.lsn); }

  State state;
  uint64_t dropped_lsn = 0;
  PageNo unreadable{kPages};
  std::function<void()> after_ack = [] {};
};

class AckProofTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(log_); }

  // Page 0 holds the table, so 12 MTRs overwrite everything.
  WriteResult Write(uint64_t mtrs, const std::string& log, uint32_t records_per_mtr = 1) {
    return RunWriteWorkload(volume_, {.record_bytes = 1'000,
                                      .records_per_mtr = records_per_mtr,
                                      .pages = 4,
                                      .count = mtrs,
                                      .ack_log = log})
        .value();
  }
  AckVerdict Verify() {
    AckCheck check;
    EXPECT_EQ(check.LoadAckLog(log_), absl::OkStatus());
    for (uint32_t page = 0; page < LossyVolume::kPages; ++page) {
      check.Show(PageNo(page), volume_.ReadNewest(PageNo(page))->page);
    }
    return check.Finish();
  }

  const std::string log_ = testing::TempDir() + "ack_proof_" + std::to_string(getpid());
  LossyVolume volume_;
};

TEST_F(AckProofTest, MatchesTheModelAfterRandomRunsAndRestores) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Prng prng(seed);
    const auto pick = [&prng](uint32_t from, uint32_t to) {
      return from + static_cast<uint32_t>(prng.Below(to - from + 1));
    };
    std::ofstream(log_).close();
    volume_.state = {};
    std::vector<LossyVolume::State> copies(1);
    uint64_t acked = 0;
    for (int run = 0; run < 12; ++run) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", run " << run);
      const bool logged = pick(0, 2) > 0;
      volume_.after_ack = [&] {
        volume_.state.logged_mtrs += logged ? 1 : 0;
        acked += logged ? 1 : 0;
        if (pick(0, 15) == 0) copies.push_back(volume_.state);
      };
      const WriteOptions options{.record_bytes = pick(32, 32u << pick(0, 7)),
                                 .records_per_mtr = pick(1, 3),
                                 .pages = pick(3, 9),
                                 .count = pick(1, 80),
                                 .ack_log = logged ? log_ : ""};
      ASSERT_EQ(RunWriteWorkload(volume_, options).value().acked, options.count);
      if (pick(0, 3) == 0) volume_.state = copies[prng.Below(copies.size())];
      const AckVerdict verdict = Verify();
      ASSERT_EQ(verdict.present, volume_.state.logged_mtrs);
      ASSERT_EQ(verdict.missing, acked - verdict.present);
      ASSERT_EQ(verdict.partial_mtrs, 0u);
    }
  }
}

TEST_F(AckProofTest, AHoleIsFoundBeforeAndAfterItIsOverwritten) {
  volume_.dropped_lsn = 1 + 15;  // the table's commit comes first
  Write(20, log_);
  EXPECT_EQ(Verify().missing, 1u);
  EXPECT_EQ(Verify().present, 19u);
  Write(50, "");
  EXPECT_EQ(Verify().present, 14u);
  EXPECT_EQ(Verify().missing, 1u);
  EXPECT_EQ(Verify().unproven, 5u) << "the table keeps only a run's first hole";
}

TEST_F(AckProofTest, APageLostSeveralRunsLaterIsFound) {
  Write(12, log_);
  Write(1, "");
  volume_.state.pages.erase(PageNo(3));
  EXPECT_EQ(Verify().missing, 4u);
  Write(50, "");
  EXPECT_TRUE(Verify().lost_data());
}

TEST_F(AckProofTest, ATornLastMtrIsFoundAfterItIsOverwritten) {
  volume_.dropped_lsn = 1 + 5 * 3;
  Write(5, log_, 3);
  Write(50, "");
  EXPECT_EQ(Verify().partial_mtrs, 1u);
}

TEST_F(AckProofTest, AWriterThatReopensWithoutItsTailStops) {
  LossyVolume::State kept;
  int acks = 0;
  volume_.after_ack = [&] {
    if (++acks == 10) kept = volume_.state;
    if (acks == 15) volume_.state = kept;
  };
  EXPECT_FALSE(Write(100, log_).ended.ok());
  Write(100, log_);
  EXPECT_EQ(Verify().missing, 5u);
  EXPECT_EQ(Verify().present, 110u);
}

TEST_F(AckProofTest, ARunOverwritesNothingThatItCouldNotRead) {
  Write(12, log_);
  const Lsn before = volume_.newest();
  for (const uint32_t page : {0u, 3u}) {
    volume_.unreadable = PageNo(page);
    EXPECT_TRUE(absl::IsUnavailable(Write(12, "").ended));
    EXPECT_EQ(volume_.newest(), before);
  }
}

TEST_F(AckProofTest, ADamagedTableIsNeitherProofNorLoss) {
  Write(20, log_);
  volume_.state.pages[PageNo(0)][40] ^= 1;
  EXPECT_EQ(Verify().present, 20u) << "its last MTR is still there";
  Write(50, "");
  Write(30, log_);
  EXPECT_EQ(Verify().unproven, 20u);
  EXPECT_EQ(Verify().present, 30u);
}

TEST_F(AckProofTest, TheTableGrowsOverThePagesOfEarlierRuns) {
  for (int run = 0; run < 2'000; ++run) Write(3, log_);
  EXPECT_EQ(Verify().present, 6'000u);
  EXPECT_TRUE(Verify().ok());
}

TEST_F(AckProofTest, RunsWithoutALogCommitNothingExtra) {
  Write(10, "");
  Write(10, "");
  EXPECT_EQ(volume_.newest(), Lsn(20));
}

}  // namespace
}  // namespace hexad::workload
