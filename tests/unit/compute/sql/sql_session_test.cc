// What one statement, transaction or client may leave behind for the next one of its connection, or
// for the others: nothing.
#include <gmock/gmock.h>
#include <sqlite3.h>

#include <array>
#include <atomic>
#include <future>
#include <thread>

#include "tests/unit/eventually.h"
#include "tests/unit/raw_frames.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using ::testing::HasSubstr;
using unit::PqAnswer;
using unit::PqClient;

class SqlSessionTest : public unit::SqlEndpointTest {
 protected:
  static void Cancel(const PqClient& client) {
    const std::unique_ptr<PGcancel, void (*)(PGcancel*)> cancel(PQgetCancel(client.raw()),
                                                                PQfreeCancel);
    char error[256];
    EXPECT_EQ(PQcancel(cancel.get(), error, sizeof error), 1) << error;
  }
  static std::string Rows(int count) {
    return absl::StrCat("with recursive n(i) as (select 1 union all select i + 1 from n where i < ",
                        count, ") select i, hex(zeroblob(50)) from n");
  }
};

// --- cancels -------------------------------------------------------------------------------------

// It has rows to give yet when its transaction is undone. What is answered afterwards was
// committed.
TEST_F(SqlSessionTest, ACancelWhileRowsAreSentLeavesNoTransactionOpen) {
  const auto client = Client();
  client->Ask("create table t(id serial primary key)");
  const std::string much = Rows(1'000'000);
  for (const std::string& sql : {much, much + "; select 1", "begin; " + much}) {
    ASSERT_EQ(PQsendQuery(client->raw(), sql.c_str()), 1);
    ASSERT_TRUE(
        unit::AnswersWithin(*client, 30'000));  // it waits for its client, who reads nothing
    Cancel(*client);
    std::string sqlstate;
    while (PGresult* const result = PQgetResult(client->raw())) {
      sqlstate = client->Taken(result).sqlstate;
    }
    EXPECT_EQ(sqlstate, "57014");
    client->Ask("rollback");
    EXPECT_EQ(client->Ask("insert into t default values").tag, "INSERT 0 1");
    EXPECT_TRUE(client->Ask("begin; select 1; commit").ok());
  }
  EXPECT_EQ(Client()->Ask("select count(*) from t").Text(), "3");
}

// The cancelled statement is not the only one that has rows to give yet.
TEST_F(SqlSessionTest, AfterACancelASavepointCanBeGoneBackTo) {
  const auto client = Client();
  client->Ask("begin");
  Send(*client, unit::PortalOf("values (1), (2)", "c") + unit::Execute(1, "c") + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "1s");
  client->Ask("savepoint s");
  ASSERT_EQ(PQsendQuery(client->raw(), Rows(1'000'000).c_str()), 1);
  ASSERT_TRUE(unit::AnswersWithin(*client, 30'000));
  Cancel(*client);
  while (PGresult* const result = PQgetResult(client->raw())) PQclear(result);
  EXPECT_EQ(client->transaction(), 'E');
  EXPECT_EQ(client->Ask("rollback to s").tag, "ROLLBACK");
  EXPECT_EQ(client->Ask("select 1").Text(), "1");
  EXPECT_EQ(client->Ask("commit").tag, "COMMIT");
}

TEST_F(SqlSessionTest, ACancelThatComesTooLateIsForgotten) {
  const auto client = Client();
  client->Ask("select 1");
  Cancel(*client);
  EXPECT_EQ(client->Ask("select 1").Text(), "1");
}

// What a driver's timeout sends when the rows that it waited for are there.
TEST_F(SqlSessionTest, ACancelThatComesTooLateLeavesACursorAlone) {
  const auto client = Client();
  client->Ask("begin");
  Send(*client, unit::PortalOf("values (1), (2), (3)", "c") + unit::Execute(1, "c") + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "1s");
  Cancel(*client);
  Send(*client, unit::Execute(0, "c") + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "2C");
}

// SQLite keeps a cancel for as long as a cursor is open.
TEST_F(SqlSessionTest, ACancelBetweenTwoFramesDoesNotHitTheCommit) {
  const auto client = Client();
  client->Ask("begin");
  Send(*client, unit::PortalOf("values (1), (2)", "c") + unit::Execute(1, "c") + unit::Flush());
  ASSERT_TRUE(unit::AnswersWithin(*client, 30'000));
  Cancel(*client);
  Send(*client, unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "1s");
  EXPECT_EQ(client->Ask("commit").tag, "COMMIT");
}

// --- portals -------------------------------------------------------------------------------------

TEST_F(SqlSessionTest, APortalGivesAsManyRowsAsAreAskedFor) {
  const auto client = Client();
  Send(*client, unit::PortalOf(Rows(25'000)) + unit::Execute(10'000) + unit::Execute(10'000) +
                    unit::Execute(10'000) + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "10000s 10000s 5000C");
}

TEST_F(SqlSessionTest, APortalEndsWithItsTransaction) {
  for (const std::string end : {"commit", "rollback"}) {
    const auto client = Client();
    client->Ask("begin");
    Send(*client,
         unit::PortalOf("values (1), (2), (3)", "c") + unit::Execute(1, "c") + unit::Sync());
    EXPECT_EQ(TakeAnswers(*client).Runs(), "1s");
    Send(*client, unit::Execute(1, "c") + unit::Sync());
    EXPECT_EQ(TakeAnswers(*client).Runs(), "1s") << "it lives as long as the transaction";
    EXPECT_TRUE(client->Ask(end).ok());
    Send(*client, unit::Execute(1, "c") + unit::Sync());
    EXPECT_THAT(TakeAnswers(*client).text, HasSubstr("34000")) << end;
  }
}

TEST_F(SqlSessionTest, ACursorOutlivesAFailureThatASavepointTakesBack) {
  const auto client = Client();
  client->Ask("begin");
  Send(*client, unit::PortalOf("values (1), (2), (3)", "c") + unit::Execute(1, "c") + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "1s");
  client->Ask("savepoint s");
  EXPECT_EQ(client->Ask("select * from missing").sqlstate, "42P01");
  EXPECT_TRUE(client->Ask("rollback to s").ok());
  Send(*client, unit::Execute(0, "c") + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "2C");
}

// Who asks for answers with Flush says Sync when it has seen the error: so asyncpg prepares.
TEST_F(SqlSessionTest, AnErrorIsToldToWhoFlushes) {
  const auto client = Client();
  Send(*client, unit::PortalOf("selec") + unit::Flush());
  EXPECT_TRUE(AnswersWithin(*client, 30'000));
  Send(*client, unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).types, "EZ");
}

// --- clients of one pool -------------------------------------------------------------------------

TEST_F(SqlSessionTest, DiscardAllLeavesNothingOfTheClientBefore) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  client->Ask("create temp table mine(x)");
  client->Ask("set application_name to 'before'");
  client->Ask("pragma recursive_triggers = on");
  client->Taken(PQprepare(client->raw(), "put", "insert into t values (1)", 0, nullptr));
  client->Ask("begin");
  EXPECT_EQ(client->Ask("discard all").sqlstate, "25001");
  client->Ask("rollback");
  EXPECT_EQ(client->Ask("discard all").tag, "DISCARD ALL");
  EXPECT_EQ(client->Ask("select * from mine").sqlstate, "42P01");
  EXPECT_EQ(client->Ask("show application_name").Text(), "");
  EXPECT_EQ(client->Ask("pragma recursive_triggers").Text(), "0");
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "put", 0, nullptr, nullptr, nullptr, 0)).sqlstate,
      "26000");
  EXPECT_EQ(client->Ask("insert into t values (1)").tag, "INSERT 0 1");
  Cancel(*client);
  EXPECT_EQ(client->Ask("select count(*) from t").Text(), "1");
}

TEST_F(SqlSessionTest, DiscardTempLeavesTheRest) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  client->Ask("create temp table mine(x)");
  client->Ask("set application_name to 'before'");
  client->Taken(PQprepare(client->raw(), "put", "insert into t values (1)", 0, nullptr));
  EXPECT_EQ(client->Ask("discard temp").tag, "DISCARD TEMP");
  EXPECT_EQ(client->Ask("select * from mine").sqlstate, "42P01");
  EXPECT_EQ(client->Ask("show application_name").Text(), "before");
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "put", 0, nullptr, nullptr, nullptr, 0)).tag,
      "INSERT 0 1");
}

// The portal has the statement while the connection goes that it was prepared for.
TEST_F(SqlSessionTest, DiscardTempEndsWhatAPortalHolds) {
  using namespace std::string_literals;
  const auto client = Client();
  client->Ask("create temp table mine(x)");
  client->Ask("insert into mine values (1)");
  const std::string bind_s = "\0s\0\0\0\0\0\0\0"s;
  Send(*client, unit::Frame('P', "s\0select x from mine\0\0\0"s) + unit::Frame('B', "c" + bind_s) +
                    unit::PortalOf("discard temp") + unit::Execute(0) + unit::Frame('B', bind_s) +
                    unit::Execute(0) + unit::Sync());
  EXPECT_EQ(TakeAnswers(*client).Runs(), "0C 0E");
}

// --- what one may take from the others -----------------------------------------------------------

// The SQL function wait_at_gate() keeps its thread, as a computation does: it passes no baton.
class SqlGateTest : public SqlSessionTest {
 protected:
  SqlGateTest() { sqlite3_auto_extension(reinterpret_cast<void (*)()>(AddGate)); }
  ~SqlGateTest() override { sqlite3_cancel_auto_extension(reinterpret_cast<void (*)()>(AddGate)); }

  // Of two other clients, one is served by the runner of `query`.
  void ExpectOthersAreAnsweredDuring(const std::string& query) {
    const std::array clients = {Client(), Client(), Client()};
    for (const auto& client : clients)
      ASSERT_TRUE(client->Ask("select 1").ok());  // connects SQLite
    auto answer = std::async(std::launch::async, [&] { return clients[0]->Ask(query); });
    EXPECT_TRUE(unit::Eventually([] { return is_at_gate_.load(); }));
    EXPECT_EQ(clients[1]->Ask("select 1").Text(), "1");
    EXPECT_EQ(clients[2]->Ask("select 1").Text(), "1");
    EXPECT_TRUE(is_at_gate_.exchange(false)) << "answered after its end";
    EXPECT_EQ(answer.get().message, "");
  }

 private:
  static int AddGate(sqlite3* db, char**, const sqlite3_api_routines*) {
    const auto wait = [](sqlite3_context*, int, sqlite3_value**) {
      is_at_gate_ = true;
      unit::Eventually([] { return !is_at_gate_; });
      is_at_gate_ = false;
    };
    return sqlite3_create_function(db, "wait_at_gate", 0, SQLITE_UTF8, nullptr, wait, nullptr,
                                   nullptr);
  }

  inline static std::atomic<bool> is_at_gate_ = false;
};

TEST_F(SqlGateTest, OthersAreAnsweredWhileAQueryOfManyStatementsRuns) {
  std::string many;
  for (int i = 0; i < 200; ++i) many += "select 1 where false;";
  ExpectOthersAreAnsweredDuring(many + "select wait_at_gate()");
}

// One instruction of SQLite's may take seconds.
TEST_F(SqlGateTest, OthersAreAnsweredWhileALargeValueIsMade) {
  ExpectOthersAreAnsweredDuring("select length(printf('%.*c', 2000000, 'x')), wait_at_gate()");
}

// Two clients whose driver says BEGIN and prepares: neither has read anything yet.
TEST_F(SqlSessionTest, WhoOnlyPreparesAnInsertHasNoSnapshotYet) {
  const auto one = Client();
  const auto other = Client();
  one->Ask("create table t(id integer primary key, n integer generated always as (id + 1), name)");
  const char* const insert = "insert into t values ($1::int, $2)";  // which SQLite learns first
  other->Ask("begin");
  EXPECT_TRUE(other->Taken(PQprepare(other->raw(), "put", insert, 0, nullptr)).ok());
  EXPECT_EQ(one->AskWith(insert, {"1", "x"}).tag, "INSERT 0 1");
  const char* values[] = {"2", "y"};
  EXPECT_EQ(other->Taken(PQexecPrepared(other->raw(), "put", 2, values, nullptr, nullptr, 0)).tag,
            "INSERT 0 1");
  EXPECT_EQ(other->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(one->Ask("select id, n, typeof(id) from t").Text(), "1|2|integer;2|3|integer");
}

TEST_F(SqlSessionTest, PragmasThatConcernOthersAreRefused) {
  const auto client = Client();
  for (const std::string pragma :
       {"locking_mode = exclusive", "busy_timeout = 60000", "hard_heap_limit = 1",
        "cache_size(1000000)", "main.journal_mode = OFF"}) {
    EXPECT_EQ(client->Ask("pragma " + pragma).sqlstate, "42501") << pragma;
  }
  EXPECT_EQ(client->Ask("pragma locking_mode").Text(), "normal");
}

TEST_F(SqlSessionTest, AStatementThatChangesTooMuchIsStopped) {
  const auto client = Client();
  client->Ask("create table t(much blob)");
  EXPECT_EQ(
      client->Ask("insert into t select zeroblob(60000000) from generate_series(1, 1000)").sqlstate,
      "54000");
  EXPECT_EQ(client->Ask("select count(*) from t").Text(), "0");
}

TEST_F(SqlSessionTest, ATransactionThatChangesTooMuchIsStopped) {
  const auto client = Client();
  client->Ask("create table t(id serial primary key, much blob)");
  EXPECT_EQ(client->Ask("insert into t values (1, zeroblob(70000000))").sqlstate, "54000");
  client->Ask("begin");
  PqAnswer answer;
  int taken = 0;
  for (; taken < 20 && answer.ok(); ++taken) {
    answer = client->Ask("insert into t(much) values (zeroblob(60000000))");
  }
  EXPECT_EQ(answer.sqlstate, "54000") << "after " << taken;
  EXPECT_GE(taken, 8);
  EXPECT_EQ(client->Ask("rollback").tag, "ROLLBACK");
  EXPECT_EQ(client->Ask("insert into t values (1, 'x')").tag, "INSERT 0 1");
}

}  // namespace
}  // namespace hexad::compute::sql
