// The writer's place, as clients of the SQL endpoint wait for it and leave it.
#include <gmock/gmock.h>

#include <array>
#include <chrono>
#include <future>

#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using unit::PqAnswer;
using unit::PqClient;

class SqlPlaceTest : public unit::SqlEndpointTest {
 protected:
  static void SetUpTestSuite() {
    ServerOptions options = unit::SqlEndpoint::Defaults();
    options.runners = 1;  // requests are handled in order of arrival
    options.place_timeout = Duration::Seconds(30);
    unit::SqlEndpoint::The(options);
  }
  SqlPlaceTest() { Client()->Ask("create table t(id integer primary key)"); }

  // Its wait, behind another client that writes, is cancelled.
  static PqAnswer CancelledInsert(PqClient& client) {
    auto answer =
        std::async(std::launch::async, [&] { return client.Ask("insert into t values (2)"); });
    EXPECT_EQ(answer.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
    return unit::Cancelled(client, answer);
  }
};

// Its transaction may go on, from the savepoint; nobody waits for it meanwhile.
TEST_F(SqlPlaceTest, ACancelledWaitWithASavepointLeavesTheQueue) {
  const auto writer = Client();
  const auto waiter = Client();
  writer->Ask("begin; insert into t values (1)");
  waiter->Ask("begin");
  waiter->Ask("savepoint s");
  EXPECT_EQ(CancelledInsert(*waiter).sqlstate, "57014");
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(Client()->Ask("insert into t values (3)").tag, "INSERT 0 1");
  EXPECT_EQ(waiter->Ask("rollback to savepoint s").tag, "ROLLBACK");
  EXPECT_EQ(waiter->Ask("insert into t values (2)").tag, "INSERT 0 1");
  EXPECT_EQ(waiter->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(waiter->Ask("select id from t order by id").Text(), "1;2;3");
}

TEST_F(SqlPlaceTest, ACancelledWaitThatHasReadLeavesTheQueue) {
  const auto writer = Client();
  const auto waiter = Client();
  waiter->Ask("begin");
  waiter->Ask("savepoint s");
  waiter->Ask("select count(*) from t");
  writer->Ask("begin; insert into t values (1)");
  EXPECT_EQ(CancelledInsert(*waiter).sqlstate, "57014");
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(Client()->Ask("insert into t values (3)").tag, "INSERT 0 1");
  EXPECT_EQ(waiter->Ask("rollback").tag, "ROLLBACK");
}

// What it has written is still its transaction's, and the place is too.
TEST_F(SqlPlaceTest, AFailureAfterAWriteKeepsThePlace) {
  const auto writer = Client();
  writer->Ask("begin; insert into t values (1)");
  writer->Ask("savepoint s");
  EXPECT_EQ(writer->Ask("insert into t values (1)").sqlstate, "23505");
  EXPECT_EQ(Client()->Ask("set lock_timeout = 50; insert into t values (3)").sqlstate, "55P03");
  EXPECT_EQ(writer->Ask("rollback to savepoint s").tag, "ROLLBACK");
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(writer->Ask("select id from t").Text(), "1");
}

TEST_F(SqlPlaceTest, RowsAreLockedUntilTheirTransactionEnds) {
  const auto first = Client();
  const auto second = Client();
  second->Ask("set lock_timeout = 50");
  first->Ask("insert into t values (1), (2)");
  EXPECT_EQ(first->Ask("begin; select id from t where id = 1 for update").Text(), "1");
  EXPECT_EQ(second->Ask("select id from t for update nowait").sqlstate, "55P03");
  EXPECT_EQ(second->Ask("select id from t where id = 1 for share").sqlstate, "55P03");
  EXPECT_EQ(second->Ask("delete from t").sqlstate, "55P03");
  EXPECT_EQ(second->Ask("begin; lock table t in exclusive mode nowait").sqlstate, "55P03");
  EXPECT_EQ(second->Ask("rollback; select count(*) from t").Text(), "2")
      << "who reads does not wait";
  EXPECT_EQ(first->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(second->Ask("begin; lock t; select id from t for no key update nowait").Text(), "1;2");
  EXPECT_EQ(first->Ask("select id from t for update nowait").sqlstate, "55P03");
  EXPECT_EQ(second->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(first->Ask("select id from t for update nowait").Text(), "1;2");
}

// Each waits for the one before it, and gets what that has left.
TEST_F(SqlPlaceTest, TwoWorkersOfAQueueGetTwoJobs) {
  const std::string take =
      "begin; select min(id) from t; rollback; begin;"
      " select id from t order by id limit 1 for update skip locked";
  const auto first = Client();
  const auto second = Client();
  first->Ask("insert into t values (1), (2)");
  EXPECT_EQ(first->Ask(take).Text(), "1");
  auto waits = std::async(std::launch::async, [&] { return second->Ask(take).Text(); });
  EXPECT_EQ(waits.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  EXPECT_EQ(first->Ask("delete from t where id = 1; commit").tag, "COMMIT");
  EXPECT_EQ(waits.get(), "2");
}

TEST_F(SqlPlaceTest, RowsThatWereReadBeforeAnothersCommitAreNotLocked) {
  const auto late = Client();
  EXPECT_EQ(late->Ask("begin; select count(*) from t").Text(), "0");
  Client()->Ask("insert into t values (1)");
  EXPECT_EQ(late->Ask("select id from t for update").sqlstate, "40001");
  EXPECT_EQ(late->Ask("rollback; begin read only; select id from t for update").sqlstate, "25006");
}

// SQLite finds the new schema when it has locked, and begins anew: in between, the place stays its.
TEST_F(SqlPlaceTest, AWriterWhoseSchemaHasChangedKeepsItsPlaceInTheQueue) {
  const auto writer = Client();
  std::vector<std::unique_ptr<PqClient>> others;
  for (int i = 0; i < 4; ++i) {
    others.push_back(Client());
    others.back()->Ask("insert into t values (" + std::to_string(i) + ")");
  }
  writer->Ask("begin; create index i on t(id)");
  std::vector<std::future<PqAnswer>> waiting;
  for (int i = 0; i < 4; ++i) {
    waiting.push_back(
        std::async(std::launch::async, [&client = *others[static_cast<size_t>(i)], i] {
          return client.Ask("insert into t values (" + std::to_string(10 + i) + ")");
        }));
    EXPECT_EQ(waiting.back().wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  }
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  for (auto& insert : waiting) EXPECT_EQ(insert.get().message, "");
}

// The log sends commits together that come one behind the other: it must know of the line.
TEST_F(SqlPlaceTest, ACommitSaysHowManyStandInLineBehindIt) {
  const auto writer = Client();
  writer->Ask("begin; insert into t values (1)");
  const std::array waiting = {Client(), Client()};
  for (const auto& client : waiting) {
    ASSERT_TRUE(client->Ask("select * from t").ok());  // loads the schema
    ASSERT_EQ(PQsendQuery(client->raw(), "insert into t select max(id) + 1 from t"), 1);
  }
  ASSERT_TRUE(Client()->Ask("select 1").ok());  // so the runner has queued both inserts
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  for (const auto& client : waiting) {
    EXPECT_EQ(client->Taken(PQgetResult(client->raw())).tag, "INSERT 0 1");
  }
  EXPECT_THAT(volume_->behind(), testing::ElementsAre(0, 2, 1, 0));
}

}  // namespace
}  // namespace hexad::compute::sql
