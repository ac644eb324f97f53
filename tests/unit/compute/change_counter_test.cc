// A volume stores no count of commits, and SQLite still knows when its pages are old.
#include <gmock/gmock.h>

#include <array>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "quorum/base/prng.h"
#include "tests/unit/compute/vfs_connection.h"
#include "tests/unit/memory_volume.h"

namespace hexad::compute {
namespace {

using ::testing::ElementsAre;
using unit::vfs::Connection;

class ChangeCounterTest : public testing::Test {
 protected:
  ChangeCounterTest() {
    unit::vfs::Registered().by_name["counted"] = std::make_shared<Database>(volume_);
  }

  static void MakeTable() {
    Connection("counted").Ask("create table t(n integer); insert into t values(0)");
  }
  Lsn FirstPageChangedAt() const { return volume_->ReadPage(PageNo(0), volume_->vdl())->page_lsn; }
  // Since this was asked last.
  static int PagesRead(const Connection& connection) {
    int pages = 0;
    int most = 0;
    EXPECT_EQ(sqlite3_db_status(connection.raw(), SQLITE_DBSTATUS_CACHE_MISS, &pages, &most, 1),
              SQLITE_OK);
    return pages;
  }

  const std::shared_ptr<unit::MemoryVolume> volume_ = std::make_shared<unit::MemoryVolume>();
};

TEST_F(ChangeCounterTest, TheFirstPageIsWrittenOnlyForMoreThanTheCount) {
  MakeTable();
  Connection writer("counted");
  const Lsn made = FirstPageChangedAt();
  writer.Ask("update t set n = 2");
  EXPECT_EQ(FirstPageChangedAt(), made);
  writer.Ask("pragma user_version = 7");
  EXPECT_GT(FirstPageChangedAt(), made);
  writer.Ask("update t set n = 3; insert into t values(zeroblob(20000))");
  EXPECT_THAT(Connection("counted").Ask("pragma user_version; pragma integrity_check"),
              ElementsAre("7", "ok"));
}

TEST_F(ChangeCounterTest, AWriteThatChangesNothingIsACommitAndMayBeRefused) {
  Connection writer("counted");
  writer.Ask("create table u(a integer primary key); insert into u values(1)");
  for (int round = 0; round < 2; ++round) {
    const Lsn before = volume_->newest();
    writer.Ask("insert or replace into u values(1)");
    EXPECT_GT(volume_->newest(), before);
  }
  volume_->RefuseNext(MakeUserError(UserError::kReadOnly, "no write quorum"));
  EXPECT_NE(writer.Run("insert or replace into u values(1)"), SQLITE_OK);
}

TEST_F(ChangeCounterTest, PagesAreKeptUntilSomebodyElseCommits) {
  MakeTable();
  Connection one("counted");
  one.Ask("select n from t");
  PagesRead(one);
  one.Ask("select n from t; update t set n = 2; update t set n = 3; select n from t");
  EXPECT_EQ(PagesRead(one), 0);
  const auto version = one.Ask("pragma data_version");
  Connection("counted").Ask("update t set n = 4");
  EXPECT_THAT(one.Ask("select n from t"), ElementsAre("4"));
  EXPECT_GT(PagesRead(one), 0);
  EXPECT_NE(one.Ask("pragma data_version"), version);
}

TEST_F(ChangeCounterTest, ALookAtTheEmptyDatabaseInBetweenLeavesNoPage) {
  volume_->durable_at_once = false;
  Connection one("counted");
  one.Ask("pragma user_version = 7");
  one.file().set_snapshot_kind(SnapshotAt::kDurable);
  EXPECT_THAT(one.Ask("pragma user_version"), ElementsAre("0"));
  one.file().set_snapshot_kind(SnapshotAt::kNewest);
  EXPECT_THAT(one.Ask("pragma user_version"), ElementsAre("7"));
}

TEST_F(ChangeCounterTest, EveryTransactionSeesItsSnapshot) {
  MakeTable();
  volume_->durable_at_once = false;
  std::array connections{Connection("counted"), Connection("counted"), Connection("counted")};
  connections[1].Ask("pragma journal_mode = memory");
  Prng prng(1);
  std::string newest = "0";
  std::string durable = "0";
  for (int step = 2; step < 3000 && !HasFailure(); ++step) {
    Connection& connection = connections.at(prng.Below(connections.size()));
    const std::string update = absl::StrCat("update t set n = ", step);
    const bool reads_durable = prng.OneIn(2);
    switch (prng.Below(8)) {
      case 0:
        volume_->MakeDurable();
        durable = newest;
        break;
      case 1:
        if (newest != durable) volume_->GoBackTo(volume_->vdl());
        newest = durable;
        break;
      case 2:
        connection.Ask("begin; " + update + "; rollback");
        break;
      case 3:
        volume_->RefuseNext(MakeUserError(UserError::kReadOnly, "no write quorum"));
        EXPECT_NE(connection.Run(update), SQLITE_OK);
        break;
      case 4:
      case 5:
        connection.Ask(update);
        newest = std::to_string(step);
        break;
      default:
        if (reads_durable) connection.file().set_snapshot_kind(SnapshotAt::kDurable);
        EXPECT_THAT(connection.Ask("select n from t"),
                    ElementsAre(reads_durable ? durable : newest))
            << "step " << step;
        connection.file().set_snapshot_kind(SnapshotAt::kNewest);
    }
  }
}

}  // namespace
}  // namespace hexad::compute
