// The volume through SQL: what it tells of itself, where it goes, and what became of a commit.
#include <gmock/gmock.h>

#include <future>

#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using ::testing::HasSubstr;
using unit::PqAnswer;

class SqlVolumeTest : public unit::SqlEndpointTest {
 protected:
  SqlVolumeTest() : client_(Client()) { client_->Ask("create table t (a integer primary key)"); }

  std::string Ask(const std::string& sql) {
    const PqAnswer answer = client_->Ask(sql);
    return answer.sqlstate.empty() ? answer.Text() : answer.sqlstate;
  }
  std::string Vdl() { return Ask("select vdl from hexad_status"); }

  const std::unique_ptr<unit::PqClient> client_;
};

TEST_F(SqlVolumeTest, ItsStateIsTables) {
  EXPECT_EQ(Ask("select volume, mode, epoch, page_size from hexad_status"),
            name_ + "|read-write|0|4096");
  EXPECT_EQ(Vdl(), std::to_string(volume_->vdl().value()));
  EXPECT_EQ(Ask("select first_lsn, last_lsn, visible, left_by from hexad_history"),
            "1|" + Vdl() + "|t|(null)");
  EXPECT_EQ(Ask("select count(*) from hexad_segments"), "0") << "there are none in memory";
  EXPECT_EQ(client_->Ask("delete from hexad_status").sqlstate.substr(0, 2), "42");
}

TEST_F(SqlVolumeTest, ACommitHasAReceipt) {
  EXPECT_EQ(Ask("insert into t values (1)"), "");
  EXPECT_EQ(Ask("select lsn, event, node, after_us from hexad_last_commit"),
            Vdl() + "|ack|n1|5;" + Vdl() + "|durable|(null)|7");
  EXPECT_EQ(Client()->Ask("select * from hexad_last_commit").Text(), "")
      << "another connection's commit";
}

TEST_F(SqlVolumeTest, ItGoesBackAndForwardAgain) {
  Ask("insert into t values (1)");
  const std::string kept = Vdl();
  Ask("insert into t values (2)");
  const std::string newest = Vdl();
  const auto other = Client();
  other->Ask("begin");
  other->Ask("insert into t values (3)");
  const auto fresh = Client();  // its schema is read by the statement that goes back
  const std::string said = fresh->Ask("select hexad_backtrack('" + kept + "')").Text();
  EXPECT_THAT(said, HasSubstr("LSN " + kept));
  EXPECT_THAT(said, HasSubstr("hexad_backtrack('" + newest + "')"));
  EXPECT_EQ(Ask("select a from t"), "1");
  EXPECT_EQ(other->Ask("commit").sqlstate, "40001") << "what was going on ended with it";
  EXPECT_EQ(Ask("insert into t values (4)"), "") << "it is written to at once";
  EXPECT_EQ(Ask("select a from t order by a"), "1;4");
}

// A connection reads the schema when it is made, and may say nothing for long.
TEST_F(SqlVolumeTest, ConnectionsThatWereIdleSeeWhatABacktrackLeft) {
  const std::string kept = Vdl();
  Ask("create table bad (y int)");
  std::vector<std::unique_ptr<unit::PqClient>> idle;
  for (const std::string said :
       {"-- nothing", "discard all", "discard temp", "select * from bad"}) {
    idle.push_back(Client());
    EXPECT_TRUE(idle.back()->Ask(said).ok()) << said;
  }
  Ask("select hexad_backtrack('" + kept + "')");
  Ask("create table good as select 42 as z");
  for (const auto& client : idle) {
    EXPECT_EQ(client->Ask("select name from sqlite_schema order by 1").Text(), "good;t");
    EXPECT_EQ(client->Ask("select * from good").Text(), "42");
    EXPECT_EQ(client->Ask("select * from bad").sqlstate, "42P01");
    EXPECT_TRUE(client->Ask("insert into t select coalesce(max(a), 0) + 1 from t").ok());
  }
  EXPECT_EQ(Client()->Ask("select z, (select count(*) from t) from good").Text(), "42|4");
  EXPECT_EQ(Ask("pragma integrity_check"), "ok");
}

TEST_F(SqlVolumeTest, PlacesThatThereAreNotAreRefused) {
  EXPECT_EQ(client_->Ask("select hexad_backtrack('yesterday')").sqlstate, "22023");
  EXPECT_EQ(client_->Ask("select hexad_backtrack('999999')").sqlstate, "22023");
  const PqAnswer to_come = client_->Ask("select hexad_backtrack('2099-01-31 12:00')");
  EXPECT_EQ(to_come.sqlstate, "22023");
  EXPECT_THAT(to_come.message,
              HasSubstr("2099-01-31 12:00 is yet to come; it can go back to LSN "));
  client_->Ask("begin");
  const PqAnswer inside = client_->Ask("select hexad_backtrack('1')");
  EXPECT_EQ(inside.sqlstate, "25001");
  EXPECT_THAT(inside.message, HasSubstr("transaction block"));
  client_->Ask("rollback");
  const auto past = Client(name_ + "@" + Vdl());
  EXPECT_EQ(past->Ask("select hexad_backtrack('1')").sqlstate, "25001");
  EXPECT_EQ(client_->Ask("select hexad_clone('dev')").sqlstate, "58030") << "made by the process";
}

TEST_F(SqlVolumeTest, APlaceIsAnLsn) {
  EXPECT_EQ(Ask("select hexad_lsn_at('" + Vdl() + "')"), Vdl());
  EXPECT_EQ(Ask("select hexad_lsn_at('-1h')"), "(null)") << "nothing was committed by then";
}

TEST_F(SqlVolumeTest, ATokenTellsWhatBecameOfACommit) {
  volume_->durable_at_once = false;
  auto doubtful =
      std::async(std::launch::async, [this] { return client_->Ask("insert into t values (1)"); });
  ASSERT_TRUE(volume_->AwaitWaiting(1));
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kCommitUnknown, "no quorum answered"));
  const PqAnswer told = doubtful.get();
  EXPECT_EQ(told.sqlstate, "08007");
  const std::string ask = told.hint.substr(0, told.hint.find(')') + 1);
  ASSERT_THAT(ask, HasSubstr("select hexad_commit_status('"));
  const auto other = Client();
  EXPECT_EQ(other->Ask(ask).Text(), "unknown");
  volume_->MakeDurable();
  EXPECT_EQ(other->Ask(ask).Text(), "committed");
  volume_->durable_at_once = true;
  volume_->GoBackTo(Lsn(1));
  EXPECT_EQ(other->Ask(ask).Text(), "not committed");
  EXPECT_EQ(other->Ask("select hexad_commit_status('ffff-1')").sqlstate, "22023");
  EXPECT_EQ(other->Ask("select hexad_commit_status('7')").sqlstate, "22023");
}

// Its token would answer for the statement before it.
TEST_F(SqlVolumeTest, WhoCommittedNothingIsNotInDoubt) {
  volume_->durable_at_once = false;
  const auto ask = [this](const std::string& statement) {
    auto answer = std::async(std::launch::async, [&] { return client_->Ask(statement); });
    EXPECT_TRUE(volume_->AwaitWaiting(1));
    volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kCommitUnknown, "no quorum answered"));
    return answer.get();
  };
  EXPECT_EQ(ask("insert into t values (1)").sqlstate, "08007");
  ASSERT_TRUE(client_->Ask("begin").ok());
  const PqAnswer saw = ask("select * from t");
  EXPECT_EQ(saw.sqlstate, "25006") << saw.message;
  EXPECT_THAT(saw.message, HasSubstr("nothing of this transaction was stored"));
  EXPECT_THAT(saw.hint, testing::Not(HasSubstr("hexad_commit_status")));
  ASSERT_TRUE(client_->Ask("rollback").ok());
  EXPECT_EQ(ask("insert into t values (2)").sqlstate, "08007") << "a commit of its own again";
}

TEST_F(SqlVolumeTest, ACommitThatIsFencedOnItsWayIsInDoubt) {
  const auto reader = Client();
  volume_->durable_at_once = false;
  auto doubtful =
      std::async(std::launch::async, [this] { return client_->Ask("insert into t values (1)"); });
  ASSERT_TRUE(volume_->AwaitWaiting(1));
  auto reading = std::async(std::launch::async, [&] {
    reader->Ask("begin");
    PQsendQuery(reader->raw(), "select * from t");     // of what is not durable yet
    return reader->Taken(PQgetResult(reader->raw()));  // PQexec would tell of the end instead
  });
  ASSERT_TRUE(volume_->AwaitWaiting(2));
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kFenced, "by epoch 7"));
  const PqAnswer told = doubtful.get();
  EXPECT_EQ(told.sqlstate, "08007") << "it may be in the next writer's history";
  EXPECT_THAT(told.hint, HasSubstr("hexad_commit_status("));
  EXPECT_EQ(reading.get().sqlstate, "57P01") << "it has committed nothing";
  EXPECT_FALSE(reader->Ask("select 1").ok());
  EXPECT_FALSE(reader->connected()) << "what follows needs another endpoint";
}

// PQexec gives the last of the results, and a connection that ends is one.
TEST_F(SqlVolumeTest, WhoFindsTheWriterFencedIsToldSo) {
  client_->Ask("create table t(id integer primary key)");
  for (const bool extended : {false, true}) {
    const auto client = Client();
    volume_->RefuseNext(MakeUserError(UserError::kFenced, "by epoch 7"));
    const std::string insert = "insert into t values (1)";
    EXPECT_EQ((extended ? client->AskWith(insert, {}) : client->Ask(insert)).sqlstate, "57P01");
    EXPECT_EQ(client->Ask("select 1").sqlstate, "none") << "the connection has ended";
  }
}

using SqlSpaceTest = unit::SqlEndpointTest;

TEST_F(SqlSpaceTest, LowSpaceStopsGrowthAndFullDisksAcceptOnlyDeletions) {
  const auto client = Client();
  const std::string grow = "insert into big values (repeat('x', 200000))";
  ASSERT_TRUE(client->Ask("create table big(t text); create table small(n int); " + grow).ok());
  volume_->SetFreeSpace({{.until_low = 0}});
  EXPECT_EQ(client->Ask(grow).sqlstate, "53100");
  EXPECT_TRUE(client->Ask("insert into small values (1)").ok());
  volume_->SetFreeSpace({{.until_low = 0, .until_full = 0}});
  EXPECT_EQ(client->Ask("update small set n = 2").sqlstate, "53100");
  EXPECT_EQ(client->Ask("select count(*) from big").Text(), "1");
  EXPECT_TRUE(client->Ask("drop table big").ok());
  volume_->SetFreeSpace({});
  EXPECT_EQ(client->Ask("update small set n = n + 10 returning n").Text(), "11");
}

TEST_F(SqlSpaceTest, ATransactionThatShrinksTheDatabaseMustFitIntoTheReserve) {
  const auto client = Client();
  ASSERT_TRUE(
      client->Ask("create table big(t text); insert into big values (repeat('x', 3000000))").ok());
  const auto shrink = [&](uint64_t with_reserve, int bytes) {
    volume_->SetFreeSpace({{.until_low = 0, .until_full = 0, .with_reserve = with_reserve}});
    return client->Ask("update big set t = repeat('" + std::to_string(bytes % 7) + "', " +
                       std::to_string(bytes) + ")");
  };
  EXPECT_TRUE(shrink(4'000'000, 1'000'000).ok());
  EXPECT_EQ(shrink(100'000, 300'000).sqlstate, "53100");
  EXPECT_TRUE(client->Ask("drop table big").ok());
}

}  // namespace
}  // namespace hexad::compute::sql
