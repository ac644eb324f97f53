// Writes that a sync of the log leaves behind, and what a crash finds at each commit.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "files/mount/postgres_files.h"
#include "quorum/base/bytes.h"
#include "quorum/base/prng.h"
#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

class DeferredWritesTest : public MountedFilesTest {
 protected:
  DeferredWritesTest() {
    options_.clock = [this] { return now_; };
    options_.flush_bytes = 12 * slot_bytes_;
    options_.cache_bytes = 8 * slot_bytes_;
    Mount(options_);
    EXPECT_EQ(Make("log"), 0);
    EXPECT_EQ(Make("table"), 0);
  }

  // A slot has two pages of the volume, so that it can tear. Version 0 is zeros.
  std::string Slot(uint32_t version) const {
    std::string bytes;
    while (bytes.size() < slot_bytes_) AppendLe(bytes, version);
    return bytes;
  }
  void WriteSlot(size_t slot, uint32_t version, Writing how = Writing::kDeferrable) {
    const auto write = [=, this](MountState& state) -> Answer<Done> {
      const auto file = state.files.Find(kRoot, "table");
      if (!file.ok()) return {file.error};
      return state.files.Write(file.value.ino, slot * slot_bytes_, Slot(version), kNow, how);
    };
    EXPECT_EQ(Do(write), 0);
  }
  void Resize(size_t size) {
    const auto resize = [size](MountState& state) -> Answer<Attributes> {
      const auto file = state.files.Find(kRoot, "table");
      Alteration change;
      change.size = size;
      return file.ok() ? state.files.Alter(file.value.ino, change, kNow) : file;
    };
    EXPECT_EQ(Do(resize), 0);
  }
  void Commit(Scope scope) {
    int answer = -1;
    files_->Sync([&answer](int error) { answer = error; }, 0, scope);
    files_->Tick(now_);
    volume_->MakeDurable();
    EXPECT_EQ(answer, 0);
  }
  // As a new mount finds it.
  std::string Stored(const std::string& name) {
    MountOptions options;
    options.read_point = volume_->vdl();
    auto writer = std::exchange(
        files_, std::make_unique<MountedFiles>(volume_, options, [](const absl::Status&) {}));
    EXPECT_EQ(Do([](MountState& state) { return state.files.Open(kNow); }), 0);
    std::string bytes = Read(name);
    files_ = std::move(writer);
    return bytes;
  }

  const size_t slot_bytes_ = size_t{2} * volume_->page_size();
  MountOptions options_;
  Instant now_ = Instant() + Duration::Seconds(1);
};

TEST_F(DeferredWritesTest, ASyncOfTheLogCarriesNoOverwrittenPage) {
  WriteSlot(0, 1);
  Commit(Scope::kOrdered);
  EXPECT_EQ(Stored("table"), Slot(1)) << "a new page is not deferred";
  WriteSlot(0, 2);
  EXPECT_EQ(Write("log", "commit"), 0);
  Commit(Scope::kOrdered);
  EXPECT_LT(volume_->mtr_bytes().back(), 1000U);
  EXPECT_EQ(Stored("log"), "commit");
  EXPECT_EQ(Stored("table"), Slot(1));
  EXPECT_EQ(Read("table"), Slot(2));
  Commit(Scope::kAll);
  EXPECT_EQ(Stored("table"), Slot(2));
  EXPECT_EQ(files_->waiting_bytes(), 0U);
}

TEST_F(DeferredWritesTest, ASyncOfARelationWaitsForNothingButPrecedesTheNextCommit) {
  const auto start_sync = [this](const char* name) {
    std::optional<Scope> scope;
    Do([&](MountState& state) {
      scope = StartPostgresSync(state.files, name);
      return Answer<Done>{};
    });
    return scope;
  };
  WriteSlot(0, 1);
  Commit(Scope::kAll);
  WriteSlot(0, 2);
  EXPECT_EQ(start_sync("000000010000000000000001"), Scope::kOrdered);
  EXPECT_EQ(start_sync("pg_control"), Scope::kAll);
  EXPECT_EQ(start_sync("16384.1"), std::nullopt);
  EXPECT_EQ(Write("log", "commit"), 0);
  Commit(Scope::kOrdered);
  EXPECT_EQ(Stored("table"), Slot(2));
}

TEST_F(DeferredWritesTest, SyncsOfTheLogDoNotKeepAPageBackForEver) {
  WriteSlot(0, 1);
  Commit(Scope::kAll);
  WriteSlot(0, 2);
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(Stored("table"), Slot(1));
    now_ = now_ + Duration::Millis(250);
    EXPECT_EQ(Write("log", absl::StrCat(i)), 0);
    Commit(Scope::kOrdered);
  }
  EXPECT_EQ(Stored("table"), Slot(2));
}

TEST_F(DeferredWritesTest, ASyncOfEverythingKeepsItsScopeWhenItSharesACommit) {
  WriteSlot(0, 1);
  volume_->refuses = MakeUserError(UserError::kRetry, "no quorum");
  Sync(1);
  WriteSlot(0, 2);
  Sync(2);
  files_->Sync([](int /*error*/) {}, 0, Scope::kOrdered);
  volume_->refuses = absl::OkStatus();
  files_->Tick(now_ = now_ + options_.retry_after);
  volume_->MakeDurable();
  EXPECT_EQ(answers_, (std::vector<Answered>{{1, 0}, {2, 0}}));
  EXPECT_EQ(Stored("table"), Slot(2));
}

TEST_F(DeferredWritesTest, ATruncateInsideADeferredPageOfZerosErasesTheStoredBytes) {
  WriteSlot(0, 1);
  Commit(Scope::kAll);
  WriteSlot(0, 0);
  Resize(slot_bytes_ - 100);
  Resize(slot_bytes_);
  Commit(Scope::kOrdered);
  EXPECT_EQ(Stored("table").substr(slot_bytes_ - 100), std::string(100, '\0'));
}

// The versions that a slot may have after a crash: the last that had to be stored, and all later ones.
using Allowed = std::vector<std::vector<uint32_t>>;

TEST_F(DeferredWritesTest, ACrashFindsEachSlotIntactAndNoOlderThanPromised) {
  Prng prng(94);
  Allowed allowed;
  size_t left_behind = 0;
  for (uint32_t step = 1; step <= 3000; ++step) {
    SCOPED_TRACE(step);
    ASSERT_EQ(Write("log", Slot(step).substr(0, 4)), 0);
    const size_t slot = prng.Below(std::min<size_t>(allowed.size() + 1, 20));
    if (prng.OneIn(40)) {
      Resize(slot * slot_bytes_);
      allowed.resize(slot);
    } else if (slot == allowed.size() || prng.OneIn(20)) {
      const uint32_t version = prng.OneIn(2) ? 0 : step;
      WriteSlot(slot, version, slot == allowed.size() ? Writing::kDeferrable : Writing::kInOrder);
      allowed.resize(std::max(allowed.size(), slot + 1));
      allowed[slot] = {version};
    } else if (prng.OneIn(20)) {
      ASSERT_EQ(Write("table", Slot(allowed[slot].back()).substr(0, 4), slot * slot_bytes_), 0);
    } else {
      WriteSlot(slot, step);
      allowed[slot].push_back(step);
    }
    if (!prng.OneIn(3)) continue;
    const Scope scope = prng.OneIn(10) ? Scope::kAll : Scope::kOrdered;
    Commit(scope);
    ASSERT_EQ(Stored("log"), Slot(step).substr(0, 4));
    const std::string table = Stored("table");
    ASSERT_EQ(table.size(), allowed.size() * slot_bytes_);
    for (size_t i = 0; i < allowed.size(); ++i) {
      const auto found = std::ranges::find_if(allowed[i], [&](uint32_t version) {
        return table.compare(i * slot_bytes_, slot_bytes_, Slot(version)) == 0;
      });
      ASSERT_NE(found, allowed[i].end()) << "slot " << i << " is torn, or too old";
      allowed[i].erase(allowed[i].begin(), found);
      ASSERT_TRUE(scope == Scope::kOrdered || allowed[i].size() == 1) << "slot " << i;
      left_behind += allowed[i].size() - 1;
    }
  }
  EXPECT_GT(left_behind, 1000U);
}

TEST(PostgresFiles, OnlyWholePagesOfRelationsAreDeferred) {
  const WritePart page{.file = kRoot, .offset = kPostgresPage, .size = kPostgresPage};
  for (const char* name : {"16384", "16384.12", "1259_fsm", "4294967295_vm.1"}) {
    EXPECT_EQ(PostgresWriting(name, page), Writing::kDeferrable) << name;
  }
  for (const char* name :
       {"", "pg_control", "xlogtemp.77", "20270108.dump", "1.", "000000010000000000000001"}) {
    EXPECT_EQ(PostgresWriting(name, page), Writing::kInOrder) << name;
  }
  EXPECT_EQ(PostgresWriting("16384", {.file = kRoot, .size = 5000}), Writing::kInOrder);
}

}  // namespace
}  // namespace hexad::compute::files
