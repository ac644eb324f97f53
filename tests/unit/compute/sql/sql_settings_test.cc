// What SET promises: it is done, for as long as was said, or refused.
#include <gmock/gmock.h>

#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using ::testing::HasSubstr;
using unit::PqClient;
using unit::SqlEndpoint;

class SqlSettingsTest : public unit::SqlEndpointTest {
 protected:
  SqlSettingsTest() : client_(Client()) {
    Ask("create table t(id integer primary key)");
    Ask("insert into t values (1)");
  }
  unit::PqAnswer Ask(const std::string& sql) { return client_->Ask(sql); }
  std::string Shown(const std::string& name) { return Ask("show " + name).Text(); }
  std::string Ids() { return Client()->Ask("select id from t order by id").Text(); }

  const std::unique_ptr<PqClient> client_;
};

// --- transactions that only read -----------------------------------------------------------------

TEST_F(SqlSettingsTest, ATransactionThatOnlyReadsWritesNothing) {
  for (const std::string begin : {"begin read only", "begin; set transaction read only",
                                  "begin; set local transaction_read_only = on",
                                  "begin isolation level repeatable read, read only"}) {
    EXPECT_TRUE(Ask(begin).ok()) << begin;
    EXPECT_EQ(Shown("transaction_read_only"), "on");
    EXPECT_EQ(Ask("delete from t").sqlstate, "25006") << begin;
    EXPECT_EQ(Ask("commit").tag, "ROLLBACK");
  }
  EXPECT_EQ(Ids(), "1");
  EXPECT_EQ(Ask("delete from t").tag, "DELETE 1") << "the next one writes again";
}

TEST_F(SqlSettingsTest, EveryTransactionSaysThatItIsSerializable) {
  for (const std::string set :
       {"begin isolation level read committed",
        "set session characteristics as transaction isolation level read committed",
        "set default_transaction_isolation = 'read committed'"}) {
    EXPECT_TRUE(Ask(set).ok()) << set;
    EXPECT_EQ(Shown("transaction_isolation"), "serializable");
    EXPECT_EQ(Shown("default_transaction_isolation"), "serializable");
  }
  EXPECT_EQ(Ask("set default_transaction_isolation = 'none'").sqlstate, "22023");
}

TEST_F(SqlSettingsTest, ASessionThatOnlyReadsWritesWhereItSaysSo) {
  for (const std::string set : {"set default_transaction_read_only = on",
                                "set session characteristics as transaction read only"}) {
    EXPECT_EQ(Ask(set).tag, "SET");
    EXPECT_EQ(Ask("delete from t").sqlstate, "25006") << set;
    EXPECT_EQ(Ask("begin; delete from t").sqlstate, "25006");
    Ask("rollback");
    EXPECT_EQ(Ask("begin read write; insert into t select max(id) + 1 from t; commit").tag,
              "COMMIT");
    EXPECT_STREQ(PQparameterStatus(client_->raw(), "default_transaction_read_only"), "on");
    EXPECT_EQ(Ask("reset default_transaction_read_only").tag, "RESET");
  }
  EXPECT_EQ(Ids(), "1;2;3");
  const PqClient reader(SqlEndpoint::The().port(), name_,
                        "options='-c default_transaction_read_only=on'");
  EXPECT_STREQ(PQparameterStatus(reader.raw(), "default_transaction_read_only"), "on");
}

TEST_F(SqlSettingsTest, WhoHasReadCannotBeginToWrite) {
  Ask("begin read only; select * from t");
  EXPECT_EQ(Ask("set transaction read write").sqlstate, "25001");
  Ask("rollback; begin read only");
  EXPECT_EQ(Ask("set transaction read write").tag, "SET") << "nothing was read yet";
  EXPECT_EQ(Ask("insert into t values (2)").tag, "INSERT 0 1");
  Ask("commit");
}

TEST_F(SqlSettingsTest, AChainedTransactionIsOneOfTheSameKind) {
  Ask("begin; insert into t values (2)");
  EXPECT_EQ(Ask("commit and chain").tag, "COMMIT");
  EXPECT_EQ(client_->transaction(), 'T');
  EXPECT_EQ(Ids(), "1;2");
  Ask("insert into t values (3)");
  EXPECT_EQ(Ask("rollback and chain").tag, "ROLLBACK");
  EXPECT_EQ(client_->transaction(), 'T');
  Ask("commit; begin read only");
  EXPECT_EQ(Ask("rollback and chain").tag, "ROLLBACK");
  EXPECT_EQ(Ask("insert into t values (3)").sqlstate, "25006");
  EXPECT_EQ(Ask("commit and no chain").tag, "ROLLBACK");
  EXPECT_EQ(client_->transaction(), 'I');
  EXPECT_EQ(Ask("commit and chain").sqlstate, "25P01");
  EXPECT_EQ(Ids(), "1;2");
}

// --- how long a value holds ----------------------------------------------------------------------

TEST_F(SqlSettingsTest, ALocalValueEndsWithItsTransaction) {
  const std::string before = Shown("application_name");
  for (const std::string set :
       {"set local application_name = 'x'", "select set_config('application_name', 'x', true)"}) {
    EXPECT_TRUE(Ask("begin; " + set).ok());
    EXPECT_EQ(Shown("application_name"), "x");
    EXPECT_EQ(Ask("commit").tag, "COMMIT");
    EXPECT_EQ(Shown("application_name"), before) << set;
    EXPECT_TRUE(Ask(set).ok()) << "alone it is for nothing";
    EXPECT_EQ(Shown("application_name"), before) << set;
  }
  Ask("begin; set local application_name = 'x'; set application_name = 'y'; set local "
      "application_name = 'z'; commit");
  EXPECT_EQ(Shown("application_name"), "y");
  EXPECT_STREQ(PQparameterStatus(client_->raw(), "application_name"), "y");
}

TEST_F(SqlSettingsTest, TheLastLastingValueStays) {
  const auto after = [this](const std::string& end) {
    Ask("set app.x = 'old'");
    Ask("begin; set local app.x = 'a'; set local app.x = 'b'; set app.x = 'c'; set app.x = 'd';"
        "set local app.x = 'e'; set local app.x = 'f'; savepoint s; set local app.x = 'g'");
    EXPECT_TRUE(Ask(end).ok()) << end;
    return Shown("app.x");
  };
  EXPECT_EQ(after("commit"), "d");
  EXPECT_EQ(after("release s; commit"), "d");
  EXPECT_EQ(after("set app.x = 'h'; set local app.x = 'i'; release s; commit"), "h");
  EXPECT_EQ(after("set app.x = 'h'; rollback to s; commit"), "d");
  EXPECT_EQ(after("rollback to s; set local app.x = 'j'; rollback"), "old");
  EXPECT_EQ(after("rollback to s"), "f");
  Ask("rollback");
}

TEST_F(SqlSettingsTest, WhatIsRolledBackWasNotSet) {
  Ask("set app.user = 'a'");
  Ask("begin; set app.user = 'b'; set app.new = '1'; rollback");
  EXPECT_EQ(Shown("app.user"), "a");
  EXPECT_EQ(Ask("show app.new").sqlstate, "42704");
  EXPECT_EQ(Ask("set app.user = 'b'; selec").sqlstate, "42601") << "one transaction as well";
  EXPECT_EQ(Shown("app.user"), "a");
  Ask("begin; set app.user = 'b'; savepoint s; set app.user = 'c'; savepoint s; set app.user = "
      "'d'");
  EXPECT_TRUE(Ask("rollback to s").ok());
  EXPECT_EQ(Shown("app.user"), "c");
  Ask("release s; rollback to s");
  EXPECT_EQ(Shown("app.user"), "b");
  Ask("commit");
  EXPECT_EQ(Shown("app.user"), "b");
}

// --- timeouts ------------------------------------------------------------------------------------

TEST_F(SqlSettingsTest, AStatementEndsWithItsTime) {
  EXPECT_EQ(Ask("set statement_timeout = '100ms'").tag, "SET");
  for (const std::string sql :
       {"select count(*) from generate_series(1, 1000000000000)", "select pg_sleep(60)"}) {
    const unit::PqAnswer answer = Ask(sql);
    EXPECT_EQ(answer.sqlstate, "57014") << sql;
    EXPECT_EQ(answer.message, "canceling statement due to statement timeout");
  }
  EXPECT_EQ(client_->AskWith("select count(*) from generate_series(1, $1::int8)", {"1000000000000"})
                .sqlstate,
            "57014");
  EXPECT_EQ(Ask("select 1").Text(), "1") << "each has its own";
  EXPECT_EQ(Ask("set statement_timeout = 'soon'").sqlstate, "22023");
}

// The server's own limit is 400 ms here.
TEST_F(SqlSettingsTest, ToWaitForTheWritersPlaceTakesTimeToo) {
  const auto writer = Client();
  writer->Ask("begin; insert into t values (2)");
  Ask("set statement_timeout = '50ms'");
  EXPECT_EQ(Ask("insert into t values (3)").sqlstate, "57014");
  Ask("set statement_timeout = 0; set lock_timeout = '50ms'");
  EXPECT_EQ(Ask("insert into t values (3)").sqlstate, "55P03");
  EXPECT_EQ(writer->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(Ask("insert into t values (3)").tag, "INSERT 0 1");
}

// --- what there is not ---------------------------------------------------------------------------

TEST_F(SqlSettingsTest, ThereIsOneTimeZone) {
  for (const std::string zone : {"'Europe/Berlin'", "'+02'", "2", "'PST8PDT'"}) {
    EXPECT_EQ(Ask("set time zone " + zone).sqlstate, "0A000") << zone;
    EXPECT_EQ(Ask("set timezone to " + zone).sqlstate, "0A000") << zone;
  }
  EXPECT_THAT(Ask("select set_config('TimeZone', 'Asia/Tokyo', false)").message, HasSubstr("UTC"));
  for (const std::string zone : {"'UTC'", "utc", "'GMT'", "'Etc/UTC'", "0", "local", "default"}) {
    EXPECT_EQ(Ask("set time zone " + zone).tag, "SET") << zone;
    EXPECT_EQ(Shown("time zone"), "UTC");
  }
}

// JDBC's driver says its machine's, whoever asks for it.
TEST_F(SqlSettingsTest, ADriversTimeZoneIsAccepted) {
  setenv("PGTZ", "Europe/Berlin", /*replace=*/1);
  const auto client = Client();
  unsetenv("PGTZ");
  EXPECT_STREQ(PQparameterStatus(client->raw(), "TimeZone"), "Europe/Berlin");
  EXPECT_EQ(client->Ask("show timezone").Text(), "Europe/Berlin");
}

TEST_F(SqlSettingsTest, ForeignKeysAreLookedAtWhenAsked) {
  Ask("create table child(parent integer references t deferrable)");
  EXPECT_EQ(Ask("insert into child values (7)").sqlstate, "23503");
  EXPECT_EQ(Ask("begin; set constraints all deferred").tag, "SET CONSTRAINTS");
  EXPECT_EQ(Ask("insert into child values (7); insert into t values (7)").tag, "INSERT 0 1");
  EXPECT_EQ(Ask("set constraints all immediate").tag, "SET CONSTRAINTS");
  EXPECT_EQ(Ask("insert into child values (8)").sqlstate, "23503");
  Ask("rollback; begin; set constraints all deferred; insert into child values (8)");
  EXPECT_EQ(Ask("set constraints all immediate").sqlstate, "23503");
  Ask("rollback");
}

TEST_F(SqlSettingsTest, WhatWouldNotBeDoneIsRefused) {
  for (const char* otherwise :
       {"standard_conforming_strings = off", "datestyle = 'SQL, DMY'", "intervalstyle = iso_8601",
        "bytea_output = escape", "extra_float_digits = 0", "transform_null_equals = on"}) {
    EXPECT_EQ(Ask(absl::StrCat("set ", otherwise)).sqlstate, "0A000") << otherwise;
  }
  for (const char* same :
       {"datestyle = 'ISO, DMY'", "extra_float_digits = 3", "array_nulls = on"}) {
    EXPECT_EQ(Ask(absl::StrCat("set ", same)).tag, "SET") << same;
  }
  EXPECT_EQ(Ask("set transaction snapshot 'x'").sqlstate, "0A000");
  EXPECT_EQ(Ask("commit prepared 'x'").sqlstate, "0A000");
  EXPECT_EQ(Ask("set transaction nonsense").sqlstate, "22023");
  EXPECT_EQ(Ask("begin nonsense").sqlstate, "22023");
  EXPECT_EQ(Ask("begin isolation level nonsense").sqlstate, "22023");
  EXPECT_EQ(Ask("set role reader").sqlstate, "0A000");
  EXPECT_EQ(Ask("set session authorization 'reader'").sqlstate, "0A000");
  EXPECT_EQ(Ask("set role none; set session authorization default; reset role").tag, "RESET");
  EXPECT_EQ(client_->transaction(), 'I');
  EXPECT_EQ(Ask("set app.x = '" + std::string(100'000, 'x') + "'").sqlstate, "22023");
}

}  // namespace
}  // namespace hexad::compute::sql
