// What would give another result than in PostgreSQL is refused, and its neighbors still work.
// tests/compat/postgresql/definitions.sql has the cases that give PostgreSQL's result.
#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

class SqlRefusalsTest : public unit::SqlEndpointTest {
 protected:
  static std::string Outcome(const unit::PqAnswer& answer) {
    return answer.ok() ? answer.Text() : answer.sqlstate;
  }
  std::string Run(const std::string& sql) { return Outcome(client_->Ask(sql)); }

  // Creates the table `event` in UTC, then connects as JDBC does.
  void ConnectFromNewYork() {
    ASSERT_EQ(Run("create table event(id int, at timestamptz default now(), local timestamp,"
                  " day date); create table log(id int, made timestamp default now());"
                  "create view days as select date_trunc('day', at) as day from event;"
                  "create view newest as select max(at) as at from event"),
              "");
    client_ = std::make_unique<unit::PqClient>(unit::SqlEndpoint::The().port(), name_,
                                               "options='-c TimeZone=America/New_York'");
    ASSERT_TRUE(client_->connected()) << client_->error();
  }

  std::unique_ptr<unit::PqClient> client_ = Client();
};

TEST_F(SqlRefusalsTest, WhatNoTimeZoneChangesWorksInAny) {
  ConnectFromNewYork();
  EXPECT_EQ(Run("insert into event values (1, '2026-01-31 12:00-05', '2026-01-31 12:00',"
                " '2026-01-31') returning at, local, day"),
            "2026-01-31 17:00:00+00|2026-01-31 12:00:00|2026-01-31");
  EXPECT_EQ(Outcome(client_->AskWith(
                "select id from event where at = $1 and local = $2 and day = $3",
                {"2026-01-31 12:00:00-05", "2026-01-31 12:00:00-05", "2026-01-31 -05"})),
            "1");
  EXPECT_EQ(Run("select at + interval '2 hours', extract(epoch from at), at at time zone 'UTC',"
                " extract(hour from local), day + 1, local::date from event where at < now()"),
            "2026-01-31 19:00:00+00|1769878800|2026-01-31 17:00:00|12|2026-02-01|2026-01-31");
  EXPECT_EQ(Run("select * from newest"), "2026-01-31 17:00:00+00");
  EXPECT_EQ(Run("insert into event(id) values (2); update event set at = now();"
                "insert into log values (1, '2026-01-31')"),
            "");
  EXPECT_EQ(Run("insert into event select * from event"), "");
  EXPECT_EQ(Run("create view today as select current_date as day"), "");
  EXPECT_EQ(Run("select * from today"), "0A000");
  EXPECT_EQ(Outcome(client_->AskWith(
                "select timestamptz '2026-01-31 12:00Z' + ($1 * interval '1 hour')", {"48"})),
            "2026-02-02 12:00:00+00");
}

TEST_F(SqlRefusalsTest, OtherNamesOfUtcAreUtc) {
  for (const char* zone : {"GMT-00:00", "Etc/Universal", "Etc/GMT+0"}) {
    unit::PqClient client(unit::SqlEndpoint::The().port(), name_,
                          absl::StrCat("options='-c TimeZone=", zone, "'"));
    EXPECT_EQ(Outcome(client.Ask("show timezone")), "UTC") << zone;
  }
}

TEST_F(SqlRefusalsTest, WhatDependsOnTheStartupZoneIsRefused) {
  ConnectFromNewYork();
  const std::vector<std::string> statements = {
      "insert into event(at) values ('2026-01-31 12:00')",
      "insert into event(at) select local from event",
      "insert into log select * from (select id, at from event) e",
      "insert into log(id) values (1)",
      "update event set local = now()",
      "update event set day = 'now'",
      "select timestamptz '2026-01-31 12:00'",
      "select current_date",
      "select localtimestamp",
      "select at::date from event",
      "select at::text from event",
      "select local::timestamptz from event",
      "select extract(hour from at) from event",
      "select to_char(at, 'HH24') from event",
      "select at + interval '1 day' from event",
      "select at + id * interval '1 day' from event",
      "select at - local from event",
      "select coalesce(at, local) from event",
      "select case when id = 1 then at else local end from event",
      "select at from event union select local from event",
      "select 1 from event where at > '2026-01-31'",
      "select 1 from event where local < now()",
      "select 1 from event where at between day and now()",
      "select * from days",
      "create table t(at timestamptz default '2026-01-31 12:00')",
      "create table u(at timestamptz check (at > '2026-01-31'))"};
  for (const std::string& sql : statements) {
    const unit::PqAnswer answer = client_->Ask(sql);
    EXPECT_EQ(answer.sqlstate, "0A000") << sql;
    EXPECT_THAT(answer.hint, ::testing::HasSubstr("SET TIME ZONE 'UTC'")) << sql;
  }
  const std::string insert = "insert into event(at) values ($1)";
  EXPECT_EQ(Outcome(client_->AskWith(insert, {"2026-01-31 12:00"})), "0A000");
  PQclear(PQexec(client_->raw(), "copy event(at) from stdin"));
  const std::string line = "2026-01-31 12:00\n";
  PQputCopyData(client_->raw(), line.data(), static_cast<int>(line.size()));
  PQputCopyEnd(client_->raw(), nullptr);
  EXPECT_EQ(client_->Taken(PQgetResult(client_->raw())).sqlstate, "0A000");

  EXPECT_EQ(Run("set time zone 'UTC'"), "");
  for (const std::string& sql : statements) EXPECT_TRUE(client_->Ask(sql).ok()) << sql;
  EXPECT_EQ(Run("reset timezone; show timezone"), "America/New_York");
  EXPECT_EQ(Run("select current_date"), "0A000");
}

TEST_F(SqlRefusalsTest, ArithmeticTakesNoTextForANumber) {
  EXPECT_EQ(Run("create table t(a, b, day date, took interval);"
                "insert into t values ('2026-12-31', 2, '2026-01-01', '1 hour')"),
            "");
  for (const char* expression : {"a - day", "a + 1", "day + b", "took / b", "2 * 3 * took"}) {
    EXPECT_EQ(Run(absl::StrCat("select ", expression, " from t")), "0A000") << expression;
  }
  EXPECT_EQ(Outcome(client_->AskWith("select $1 - $2", {"2026-12-31", "2026-01-01"})), "0A000");
  EXPECT_EQ(Run("select a::date - day, -b * 2, sum(b) over w + 1 from t window w as ()"),
            "364|-4|3");
}

TEST_F(SqlRefusalsTest, WritesThatWouldSkipAColumnsChecksCannotBeDeclared) {
  EXPECT_EQ(Run("create table p(id bigint primary key, code varchar(9) unique)"), "");
  for (const char* sql :
       {"create trigger x after insert on p begin update p set id = 1.5; end",
        "create temp trigger x after insert on p begin update p set id = 1.5; end",
        "create table c(id int references p on update cascade)",
        "create table c(code varchar(3) references p(code) on update cascade)",
        "alter table p add column up smallint references p on update cascade",
        "create table c(id bigint primary key references p on delete set null)",
        "create table c(a bigint, b text, foreign key (a, b) references p(id, code) match full)",
        "create table c(id int generated always as identity (start with 100) primary key)"}) {
    EXPECT_EQ(Run(sql), "0A000") << sql;
  }
  EXPECT_EQ(Run("create table c(id bigint references p on update cascade on delete set null,"
                " code text references p(code) on update cascade)"),
            "");
}

TEST_F(SqlRefusalsTest, ATableHasOnePrimaryKey) {
  EXPECT_EQ(Run("create table t(a int, b int); alter table t add unique (b);"
                "alter table t add constraint one primary key (a)"),
            "");
  EXPECT_EQ(Run("alter table t add constraint two primary key (b)"), "42P16");
  EXPECT_THAT(Run("select indexdef from pg_indexes where indexname = 'one'"),
              ::testing::EndsWith("btree (a)"));
  EXPECT_EQ(Run("drop index one"), "");
  EXPECT_EQ(Run("alter table t add constraint two primary key (b)"), "");
}

TEST_F(SqlRefusalsTest, ASelectCannotCallTheStepsOfOtherStatements) {
  Run("create table a(id int); create table b(id int); insert into a values (1), (2), (3)");
  for (const char* call : {"pg_before_key('a', 'id')", "\"PG_BEFORE_TRUNCATE\"(0, 'a', 'b')",
                           "pg_before_drop(0, 'a', 'b')"}) {
    EXPECT_EQ(Run(absl::StrCat("select ", call)), "42501") << call;
  }
  EXPECT_EQ(Run("select count(*) from a"), "3");
  EXPECT_EQ(Run("truncate a, b; drop table a, b"), "");
}

TEST_F(SqlRefusalsTest, OnlyDeferrableKeysAreDeferred) {
  Run("create table p(id int primary key); create table plain(id int references p);"
      "create table django(id int references p deferrable initially deferred)");
  EXPECT_EQ(Run("begin; set constraints all immediate; set constraints all deferred;"
                "insert into django values (1)"),
            "");
  EXPECT_EQ(Run("insert into plain values (1)"), "23503");
  Run("rollback; create table later(id int references p deferrable)");
  EXPECT_EQ(Run("begin; set constraints all deferred"), "0A000");
}

TEST_F(SqlRefusalsTest, SettingsAndFunctionsWithAnotherMeaningAreRefused) {
  for (const char* sql : {"set session_replication_role = replica", "set search_path = tenant",
                          "select set_config('role', 'reader', false)", "set seed = 0.5",
                          "select * from json_each('{}')", "select '{}'::jsonb ->> '$.a'",
                          "select '{{1},{2}}'::int[]", "select array[array[1], array[2]]",
                          "select array_agg(array[1])"}) {
    EXPECT_EQ(Run(sql), "0A000") << sql;
  }
  EXPECT_EQ(Run("set search_path = ''; set search_path = pg_catalog;"
                "set search_path = \"$user\", public; set session_replication_role = origin"),
            "");
}

TEST_F(SqlRefusalsTest, ALongStatementIsTypedToo) {
  Run("create table t(n int, body text)");
  EXPECT_EQ(Run(absl::StrCat("insert into t values (1.5, '", std::string(17 << 20, 'x'),
                             "') returning n")),
            "2");
}

TEST_F(SqlRefusalsTest, ANumericColumnIsShownWithItsScale) {
  Run("create table t(price numeric(10,2)); insert into t values (10.5), (3)");
  EXPECT_EQ(Run("select price from t"), "10.50;3.00");
}

}  // namespace
}  // namespace hexad::compute::sql
