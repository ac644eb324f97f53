// SQLite, as Debian ships it, on a volume: what a transaction sees, who may write, what a commit
// is.
#include "compute/sqlite/sqlite_vfs.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <functional>

#include "tests/unit/compute/vfs_connection.h"
#include "tests/unit/memory_volume.h"

namespace hexad::compute {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using unit::MemoryVolume;
using unit::vfs::Connection;
using unit::vfs::Registered;

class SqliteVfs : public ::testing::Test {
 protected:
  SqliteVfs() {
    Registered().by_name["main"] = std::make_shared<Database>(volume);
    one = std::make_unique<Connection>("main");
    two = std::make_unique<Connection>("main");
    one->Ask("create table t(a integer primary key, b text)");
  }
  const std::shared_ptr<MemoryVolume> volume = std::make_shared<MemoryVolume>();
  std::unique_ptr<Connection> one;
  std::unique_ptr<Connection> two;
};

TEST_F(SqliteVfs, WhatOneCommitsTheOtherSees) {
  one->Ask("insert into t values(1, 'x'), (2, 'y')");
  EXPECT_THAT(two->Ask("select * from t"), ElementsAre("1|x", "2|y"));
  two->Ask("update t set b = 'z' where a = 2");
  EXPECT_THAT(one->Ask("select b from t where a = 2"), ElementsAre("z"));
  EXPECT_THAT(one->Ask("pragma integrity_check"), ElementsAre("ok"));
}

TEST_F(SqliteVfs, ASnapshotStaysWhileOthersWrite) {
  two->Ask("begin");
  EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("0"));
  one->Ask("insert into t values(1, 'x')");
  EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("0"));
  EXPECT_EQ(two->Run("insert into t values(2, 'y')"), SQLITE_BUSY_SNAPSHOT)
      << "what it has read is not the newest any more";
  two->Ask("rollback");
  EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("1"));
}

TEST_F(SqliteVfs, ThereIsOneWriterAndReadersDoNotMind) {
  one->Ask("begin immediate; insert into t values(1, 'x')");
  EXPECT_EQ(two->Run("begin immediate"), SQLITE_BUSY);
  EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("0"));
  one->Ask("rollback");
  EXPECT_THAT(two->Ask("begin immediate; select count(*) from t; commit"), ElementsAre("0"));
  EXPECT_EQ(volume->mtr_bytes().size(), 1u) << "only the table's creation";
}

TEST_F(SqliteVfs, AnExtensionThatIsNotThereIsAnError) {
  ASSERT_EQ(sqlite3_enable_load_extension(one->raw(), 1), SQLITE_OK);
  char* message = nullptr;
  EXPECT_EQ(sqlite3_load_extension(one->raw(), "/nowhere/at_all", nullptr, &message), SQLITE_ERROR);
  EXPECT_THAT(std::string(message), ::testing::HasSubstr("/nowhere/at_all"));
  sqlite3_free(message);
}

TEST_F(SqliteVfs, WhoWritesWithoutALockIsRefused) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(one->raw(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  EXPECT_EQ(file->pMethods->xWrite(file, "x", 1, 0), SQLITE_IOERR_WRITE);
  EXPECT_EQ(file->pMethods->xTruncate(file, 0), SQLITE_IOERR_TRUNCATE);
  EXPECT_THAT(two->Ask("pragma integrity_check"), ElementsAre("ok"));
}

// A bench's volume, or one whose pages were written by hand.
TEST_F(SqliteVfs, AVolumeThatHoldsSomethingElseIsNotTakenForAnEmptyDatabase) {
  const auto other = std::make_shared<MemoryVolume>();
  Mtr mtr = other->BeginMtr();
  ASSERT_TRUE(mtr.Write(PageNo(0), 200, "no header of SQLite's").ok());
  ASSERT_TRUE(other->Commit(std::move(mtr)).ok());
  Registered().by_name["other"] = std::make_shared<Database>(other);
  Connection stranger("other");
  EXPECT_EQ(stranger.Run("create table t(a)"), SQLITE_NOTADB);
  EXPECT_EQ(stranger.Run("select * from sqlite_schema"), SQLITE_NOTADB);
  EXPECT_EQ(other->mtr_bytes().size(), 1u) << "it is as it was";
}

// SQLite names them beside the database, in the folder that the process happens to run in.
TEST_F(SqliteVfs, ATransactionOverTwoDatabasesLeavesNoFile) {
  Registered().by_name["other"] = std::make_shared<Database>(std::make_shared<MemoryVolume>());
  one->Ask("attach 'other' as other");
  one->Ask("begin; create table other.u(a); insert into t values (1, 'x'); commit");
  EXPECT_THAT(Connection("other").Ask("select name from sqlite_schema"), ElementsAre("u"));
  for (const auto& entry : std::filesystem::directory_iterator(".")) {
    EXPECT_THAT(entry.path().string(), Not(HasSubstr("main-mj")));
  }
}

TEST_F(SqliteVfs, AFolderForTemporaryFilesIsTheSystems) {
  one->Ask("pragma temp_store_directory = '/tmp'");
  EXPECT_THAT(one->Ask("pragma temp_store_directory"), ElementsAre("/tmp"));
  one->Ask("pragma temp_store_directory = ''");
  EXPECT_NE(one->Run("pragma temp_store_directory = '/no/such/folder'"), SQLITE_OK);
}

// What PRAGMA lock_status shows, in a library that has it.
TEST_F(SqliteVfs, TheLockThatIsHeldCanBeAsked) {
  const auto lock = [this] {
    int state = -1;
    EXPECT_EQ(sqlite3_file_control(one->raw(), "main", SQLITE_FCNTL_LOCKSTATE, &state), SQLITE_OK);
    return state;
  };
  EXPECT_EQ(lock(), SQLITE_LOCK_NONE);
  one->Ask("begin; select * from t");
  EXPECT_EQ(lock(), SQLITE_LOCK_SHARED);
  one->Ask("insert into t values(1, 'x')");
  EXPECT_EQ(lock(), SQLITE_LOCK_RESERVED);
  one->Ask("commit");
  EXPECT_EQ(lock(), SQLITE_LOCK_NONE);
}

TEST_F(SqliteVfs, ACommitIsOneMtrOfByteRanges) {
  one->Ask("insert into t values(1, 'a row of some forty bytes, more or less')");
  ASSERT_EQ(volume->mtr_bytes().size(), 2u);
  EXPECT_LT(volume->mtr_bytes()[1], 200u);
}

TEST_F(SqliteVfs, TheNextTransactionStandsOnWhatIsNotDurableYet) {
  volume->durable_at_once = false;
  const Lsn durable = volume->vdl();
  one->Ask("insert into t values(1, 'x')");
  two->Ask("insert into t values(2, 'y')");
  EXPECT_THAT(one->Ask("select a from t"), ElementsAre("1", "2"));
  EXPECT_EQ(one->file().TakeSeen(), volume->newest()) << "who tells a client of it waits for this";
  EXPECT_EQ(volume->vdl(), durable);

  one->file().set_snapshot_kind(SnapshotAt::kDurable);
  EXPECT_THAT(one->Ask("select a from t"), IsEmpty());
  EXPECT_EQ(one->file().TakeSeen(), Lsn::None()) << "it is durable";
  volume->MakeDurable();
  EXPECT_THAT(one->Ask("select a from t"), ElementsAre("1", "2"));
}

TEST_F(SqliteVfs, ASnapshotBetweenTwoCommitsThatAreNotDurableKeepsItsPages) {
  volume->durable_at_once = false;
  one->Ask("insert into t values(1, 'x')");
  two->Ask("begin");
  EXPECT_THAT(two->Ask("select b from t"), ElementsAre("x"));
  one->Ask("update t set b = 'y'");
  Connection three("main");
  EXPECT_THAT(three.Ask("select b from t"), ElementsAre("y"));
  EXPECT_THAT(two->Ask("pragma cache_size = 0; select b from t"), ElementsAre("x"));
  volume->MakeDurable();
  three.Ask("select b from t");
  EXPECT_THAT(two->Ask("select b from t"), ElementsAre("x"));
}

struct VolumeThatIsWatched : MemoryVolume {
  std::function<void()> after_commit = [] {};
  absl::StatusOr<Lsn> CommitAfter(Lsn newest, Mtr mtr) override {
    auto lsn = MemoryVolume::CommitAfter(newest, std::move(mtr));
    after_commit();
    return lsn;
  }
};

// What holds garbage collection back must hold it at what is read, or below.
TEST_F(SqliteVfs, ASnapshotDuringACommitPinsWhatItReads) {
  const auto volume = std::make_shared<VolumeThatIsWatched>();
  const auto database = std::make_shared<Database>(volume);
  Registered().by_name["watched"] = database;
  int looks = 0;
  volume->after_commit = [&] {
    const auto snapshot = database->Begin(SnapshotAt::kDurable);
    ASSERT_TRUE(snapshot.ok()) << snapshot.status();
    EXPECT_LT(snapshot->read_point, volume->vdl());
    EXPECT_LE(snapshot->view->read_point(), snapshot->read_point);
    ++looks;
  };
  Connection("watched").Ask("create table t (a)");
  EXPECT_EQ(looks, 1);
}

TEST_F(SqliteVfs, AfterABacktrackNobodyReadsPagesOfBefore) {
  one->Ask("insert into t values(1, 'x')");
  const Lsn kept = volume->newest();
  one->Ask("insert into t values(2, 'gone')");
  EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("2"));
  volume->GoBackTo(kept);
  // The same change counter as before, and other pages.
  one->Ask("insert into t values(3, 'new')");
  EXPECT_THAT(two->Ask("select b from t"), ElementsAre("x", "new"));
  EXPECT_THAT(two->Ask("pragma integrity_check"), ElementsAre("ok"));
}

// SQLite compares versions from its second lock on.
TEST_F(SqliteVfs, AfterABacktrackPagesOfTheFirstLockAreForgottenAsWell) {
  const Lsn kept = volume->newest();
  one->Ask("create table gone(a)");
  Connection idle("main");
  EXPECT_THAT(idle.Ask("select name from sqlite_schema"), ElementsAre("t", "gone"));
  volume->GoBackTo(kept);
  one->Ask("create table good(a)");  // as many commits as before: the versions are equal
  EXPECT_THAT(idle.Ask("select name from sqlite_schema"), ElementsAre("t", "good"));
  idle.Ask("insert into t values(1, 'x')");
  EXPECT_THAT(Connection("main").Ask("select name from sqlite_schema"), ElementsAre("t", "good"));
}

TEST_F(SqliteVfs, ATransactionThatSpansABacktrackFails) {
  one->Ask("insert into t values(1, 'x')");
  const Lsn kept = volume->newest();
  one->Ask("insert into t values(2, 'gone')");
  two->Ask("begin immediate; insert into t values(3, 'on sand')");
  volume->GoBackTo(kept);
  EXPECT_EQ(two->Run("commit") & 0xff, SQLITE_IOERR);
  EXPECT_EQ(UserErrorOf(two->file().trouble()), UserError::kRetry);
  two->Run("rollback");
  EXPECT_THAT(two->Ask("select b from t"), ElementsAre("x"));
}

// Nobody else has begun or committed anything since, so nobody has told this database.
TEST_F(SqliteVfs, AReadThatSpansABacktrackFails) {
  one->Ask("insert into t values(1, hex(zeroblob(20000)))");
  const Lsn kept = volume->newest();
  one->Ask("update t set b = hex(randomblob(20000))");
  for (const int commits_since : {0, 5}) {
    Registered().by_name["reading"] = std::make_shared<Database>(volume);
    Connection reader("reading");
    reader.Ask("pragma cache_size = 0");
    reader.Ask("begin");
    reader.Ask("select a from t");
    volume->GoBackTo(kept);
    for (int i = 0; i < commits_since; ++i) {  // the LSN that it reads at is passed again
      Mtr mtr = volume->BeginMtr();
      ASSERT_TRUE(mtr.Write(PageNo(90), 0, "x").ok());
      ASSERT_TRUE(volume->Commit(std::move(mtr)).ok());
    }
    EXPECT_EQ(reader.Run("select length(b), b from t") & 0xff, SQLITE_IOERR);
    EXPECT_EQ(UserErrorOf(reader.file().trouble()), UserError::kRetry);
    reader.Run("rollback");
    EXPECT_THAT(reader.Ask("select b = hex(zeroblob(20000)) from t"), ElementsAre("1"));
    one->Ask("update t set b = hex(randomblob(20000))");
  }
}

TEST_F(SqliteVfs, ACommitThatTheVolumeRefusesLeavesNothing) {
  volume->RefuseNext(MakeUserError(UserError::kReadOnly, "no write quorum"));
  EXPECT_EQ(one->Run("insert into t values(1, 'x')") & 0xff, SQLITE_IOERR);
  EXPECT_EQ(UserErrorOf(one->file().trouble()), UserError::kReadOnly);
  EXPECT_THAT(one->Ask("select count(*) from t"), ElementsAre("0"));
  one->Ask("insert into t values(2, 'y')");
  EXPECT_THAT(two->Ask("select a from t"), ElementsAre("2"));
}

// SQLite writes pages before it commits once its cache is full: there it shows.
TEST_F(SqliteVfs, ATransactionOfTooMuchLogIsStoppedBeforeItCommits) {
  const size_t before = volume->mtr_bytes().size();
  EXPECT_EQ(one->Run("insert into t select value, randomblob(100000) from (with recursive n(value) "
                     "as (select 1 union all select value + 1 from n) select value from n)") &
                0xff,
            SQLITE_IOERR)
      << "it would go on for ever";
  EXPECT_TRUE(absl::IsResourceExhausted(one->file().trouble())) << one->file().trouble();
  EXPECT_EQ(volume->mtr_bytes().size(), before);
  EXPECT_THAT(one->Ask("select count(*) from t"), ElementsAre("0"));
  one->Ask("insert into t values(1, 'x')");
  EXPECT_THAT(two->Ask("select a from t"), ElementsAre("1"));
}

TEST_F(SqliteVfs, VacuumGivesPagesBack) {
  one->Ask(
      "insert into t select value, hex(randomblob(500)) from "
      "(with recursive n(value) as (select 1 union all select value + 1 from n where value < "
      "200) select value from n)");
  const auto before = one->Ask("pragma page_count");
  one->Ask("delete from t where a > 3");
  one->Ask("vacuum");
  EXPECT_LT(std::stoi(one->Ask("pragma page_count").front()), std::stoi(before.front()) / 4);
  EXPECT_THAT(two->Ask("select a from t"), ElementsAre("1", "2", "3"));
  EXPECT_THAT(two->Ask("pragma integrity_check"), ElementsAre("ok"));
}

TEST_F(SqliteVfs, EveryJournalModeRollsBackAndWalIsNotThere) {
  for (const std::string mode : {"delete", "truncate", "persist", "memory", "off"}) {
    one->Ask("pragma journal_mode = " + mode);
    if (mode != "off") {
      one->Ask(
          "begin; insert into t values(1, 'x'); savepoint s; insert into t values(2, 'y'); "
          "rollback to s; insert into t values(3, 'z'); rollback");
    }
    EXPECT_THAT(two->Ask("select count(*) from t"), ElementsAre("0")) << mode;
  }
  EXPECT_THAT(two->Ask("pragma journal_mode = wal"), testing::Not(ElementsAre("wal")));
}

TEST_F(SqliteVfs, SqlitesPagesNeedNotBeTheVolumes) {
  for (const std::string bytes : {"512", "1024", "16384", "65536"}) {
    auto other = std::make_shared<MemoryVolume>();
    Registered().by_name["other"] = std::make_shared<Database>(other);
    Connection writer("other");
    writer.Ask("pragma page_size = " + bytes +
               "; create table u(a, b); "
               "insert into u values(1, hex(randomblob(3000)))");
    Connection reader("other");
    EXPECT_THAT(reader.Ask("pragma page_size"), ElementsAre(bytes));
    EXPECT_THAT(reader.Ask("select a, length(b) from u"), ElementsAre("1|6000"));
    EXPECT_THAT(reader.Ask("pragma integrity_check"), ElementsAre("ok"));
  }
}

// As a real one: it reaches as far as its PGs do, and commits make it grow.
class GrowingVolume : public MemoryVolume {
 public:
  uint64_t pages_with_pg() const override { return pages_; }
  absl::StatusOr<Lsn> CommitAfter(Lsn newest, Mtr mtr) override {
    for (const Mtr::Change& change : mtr.changes()) {
      pages_ =
          std::max<uint64_t>(pages_, change.page.value() / kPagesPerPg * kPagesPerPg + kPagesPerPg);
    }
    return MemoryVolume::CommitAfter(newest, std::move(mtr));
  }
  absl::StatusOr<PageSnapshot> ReadPage(PageNo page, Lsn read_point) override {
    if (page.value() >= pages_) return absl::OutOfRangeError("beyond the end");
    return MemoryVolume::ReadPage(page, read_point);
  }

 private:
  static constexpr uint64_t kPagesPerPg = 4;
  uint64_t pages_ = kPagesPerPg;
};

TEST_F(SqliteVfs, ADatabaseMakesItsVolumeGrow) {
  Registered().by_name["growing"] = std::make_shared<Database>(std::make_shared<GrowingVolume>());
  Connection writer("growing");
  writer.Ask("create table t(a)");
  writer.Ask("insert into t values (zeroblob(100000))");
  Connection reader("growing");
  EXPECT_THAT(reader.Ask("select length(a) from t"), ElementsAre("100000"));
  EXPECT_THAT(reader.Ask("pragma integrity_check"), ElementsAre("ok"));
}

TEST_F(SqliteVfs, ThePastCanBeReadAndNotWritten) {
  one->Ask("insert into t values(1, 'x')");
  const Lsn then = volume->newest();
  one->Ask("delete from t");
  auto past = Database::AsOf(volume, then);
  ASSERT_TRUE(past.ok());
  Registered().by_name["past"] = *past;
  Connection reader("past");
  EXPECT_THAT(reader.Ask("select * from t"), ElementsAre("1|x"));
  EXPECT_EQ(reader.Run("insert into t values(2, 'y')") & 0xff, SQLITE_READONLY);
}

}  // namespace
}  // namespace hexad::compute
