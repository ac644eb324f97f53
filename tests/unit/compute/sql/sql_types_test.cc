// Of what types values are for drivers, who decode and encode by them: of columns, expressions and
// parameters, in text and in binary.
#include <gmock/gmock.h>

#include <ctime>

#include "compute/sql/values/types.h"
#include "tests/unit/raw_frames.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using unit::PqAnswer;
using unit::PqClient;
using Result = std::unique_ptr<PGresult, void (*)(PGresult*)>;

constexpr uint32_t kInt4s = 1007;

class SqlTypesTest : public unit::SqlEndpointTest {
 protected:
  SqlTypesTest() : client_(Client()) {
    client_->Ask(
        "create table t(id integer primary key, price numeric(10,2), f float8, name text)");
    client_->Ask("insert into t values (1, 2.50, 0.5, 'bob')");
  }

  // As a prepared statement is described, and then as it runs, in binary.
  std::vector<uint32_t> TypesOf(const std::string& sql) {
    const Result made(PQprepare(client_->raw(), "", sql.c_str(), 0, nullptr), PQclear);
    const Result described(PQdescribePrepared(client_->raw(), ""), PQclear);
    const Result ran(PQexecPrepared(client_->raw(), "", 0, nullptr, nullptr, nullptr, 1), PQclear);
    EXPECT_EQ(PQresultStatus(ran.get()), PGRES_TUPLES_OK) << sql << PQresultErrorMessage(ran.get());
    return {PQftype(described.get(), 0), PQftype(ran.get(), 0)};
  }
  // With a parameter in binary.
  PqAnswer AskWith(const std::string& sql, uint32_t type, const std::string& value) {
    const char* const bytes = value.data();
    const int length = static_cast<int>(value.size());
    const int binary = 1;
    return client_->Taken(
        PQexecParams(client_->raw(), sql.c_str(), 1, &type, &bytes, &length, &binary, 0));
  }

  const std::unique_ptr<PqClient> client_;
};

TEST_F(SqlTypesTest, ExpressionsHaveTypesBeforeTheyRun) {
  for (const auto& [expression, type] : std::vector<std::pair<std::string, uint32_t>>{
           {"count(*)", kInt8},
           {"sum(id) as total", kInt8},
           {"sum(price)", kNumeric},
           {"max(name)", kText},
           {"avg(id)", kNumeric},
           {"avg(f)", kFloat8},
           {"coalesce(max(t.id), 0) + 1", kInt4},
           {"price * 2", kNumeric},
           {"-f", kFloat8},
           {"f + id", kFloat8},
           {"name || 1", kText},
           {"id = 1", kBool},
           {"not exists(select 1 from t where id = 7)", kBool},
           {"name is null or id in (1, 2)", kBool},
           {"case when id = 1 then 1 else 0 end", kInt4},
           {"case when f > 9 then true else false end", kBool},
           {"count(*) filter (where id = 1) * 100.0 / 3", kNumeric},
           {"id & 3", kInt8},
           {"sum(case when f > 1 then id else null end) n", kInt8},
           {"'5'::smallint", kInt2},
           {"(select max(f) from t)", kFloat8},
           {"row_number() over (order by id)", kInt8}}) {
    EXPECT_THAT(TypesOf("select " + expression + " from t"), ElementsAre(type, type)) << expression;
  }
  EXPECT_EQ(TypesOf("with x as (select 1) select count(*) from x").front(), kInt8);
  EXPECT_EQ(TypesOf("select total from (select price * id as total from t) as l").front(),
            kNumeric);
  EXPECT_EQ(TypesOf("select 0 as x union all select f from t").front(), kFloat8);
  EXPECT_EQ(TypesOf("with recursive n(i) as (select 1 union all select i + 1 from n where i < 3) "
                    "select i from n")
                .front(),
            kInt4);
  EXPECT_EQ(TypesOf("with recursive n as (select 1 as i union all select * from n where i > 1) "
                    "select max(i) from n"),
            (std::vector<uint32_t>{kText, kInt8}))
      << "a star hides itself";
}

// Where the words do not tell, the value does, and a driver that was told "text" before gets text.
TEST_F(SqlTypesTest, WhatTheWordsDoNotTellTheValueDoes) {
  EXPECT_THAT(TypesOf("select abs(-7) + instr(round(1.5), 1) * iif(1, 2, 3)"),
              ElementsAre(kText, kInt8));
  EXPECT_THAT(TypesOf("select max(id) from (select name as id from t) as x"),
              ElementsAre(kText, kText));
  EXPECT_THAT(TypesOf("with x as (select name as id from t) select max(id) from x"),
              ElementsAre(kText, kText));
  client_->Taken(PQprepare(client_->raw(), "s", "select iif(1, id, 0) from t", 0, nullptr));
  client_->Taken(PQdescribePrepared(client_->raw(), "s"));
  Send(*client_, unit::Frame('B', "\0s\0\0\0\0\0\0\1\0\1"s) + unit::Execute(0) + unit::Sync());
  EXPECT_THAT(TakeAnswers(*client_).text, HasSubstr("\0\1\0\0\0\1"s + "1"));
}

TEST_F(SqlTypesTest, APartOfBytesIsBytes) {
  client_->Ask("create table files(content bytea)");
  client_->Ask("insert into files values ('\\xc3a4ff00')");
  for (const char* part :
       {"substr(content, 2, 2)", "substring(content from 2 for 2)", "substring(content, 2, 2)"}) {
    const std::string select = absl::StrCat("select ", part, " from files");
    EXPECT_THAT(TypesOf(select), ElementsAre(kBytea, kBytea)) << part;
    EXPECT_EQ(client_->Ask(select).Text(), "\\xa4ff") << part;
  }
  EXPECT_THAT(TypesOf("select substr(name, 2) from t"), ElementsAre(kText, kText));
}

// Of coalesce's arguments PostgreSQL says that they are of one type.
TEST_F(SqlTypesTest, IfnullGivesValuesOfTwoTypes) {
  client_->Ask("insert into t(id) values (2)");
  EXPECT_EQ(client_->Ask("select ifnull(f, 'n/a') from t order by id").Text(), "0.5;n/a");
  EXPECT_THAT(TypesOf("select ifnull(f, 'n/a') from t"), ElementsAre(kText, kText));
  EXPECT_THAT(TypesOf("select ifnull(f, '7') from t"), ElementsAre(kFloat8, kFloat8));
  EXPECT_EQ(client_->Ask("select coalesce(f, 'n/a') from t").sqlstate, "22P02");
}

TEST_F(SqlTypesTest, ASettingIsARowAlsoWhenItIsPrepared) {
  client_->Taken(PQprepare(client_->raw(), "", "show server_encoding", 0, nullptr));
  const Result described(PQdescribePrepared(client_->raw(), ""), PQclear);
  EXPECT_EQ(PQnfields(described.get()), 1);
  EXPECT_STREQ(PQfname(described.get(), 0), "server_encoding");
}

// What SQLAlchemy asks with asyncpg when it connects, and asyncpg's pool when a client leaves.
TEST_F(SqlTypesTest, TheCatalogueHasTypesToo) {
  const char* const ask =
      "SELECT t.oid, t.typelem AS elemtype, t.typtype AS kind FROM pg_catalog.pg_type AS t INNER "
      "JOIN pg_catalog.pg_namespace AS ns ON (ns.oid = t.typnamespace) "
      "WHERE t.typname = $1 AND ns.nspname = $2 AND t.oid <> $3";
  client_->Taken(PQprepare(client_->raw(), "", ask, 0, nullptr));
  const Result described(PQdescribePrepared(client_->raw(), ""), PQclear);
  EXPECT_EQ(PQparamtype(described.get(), 2), uint32_t{kOid});
  EXPECT_EQ(PQftype(described.get(), 0), uint32_t{kOid});
  EXPECT_EQ(PQftype(described.get(), 2), uint32_t{kChar});
  EXPECT_EQ(client_->AskWith(ask, {"jsonb", "pg_catalog", "7"}).Text(), "3802|0|b");
  EXPECT_TRUE(
      client_->Ask("SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL;").ok());
}

// --- parameters ----------------------------------------------------------------------------------

// Two tables have an id, and not of the same type.
TEST_F(SqlTypesTest, AParameterHasTheTypeOfItsOwnTablesColumn) {
  client_->Ask("create table s(id text, t_id integer)");
  client_->Ask("insert into s values ('a1', 1), ('007', 1)");
  const std::string join = "select t.name from t join s as x on x.t_id = t.id where ";
  EXPECT_EQ(client_->AskWith(join + "x.id = $1", {"a1"}).Text(), "bob");
  EXPECT_EQ(client_->AskWith(join + "x.id = $1", {"007"}).Text(), "bob");
  EXPECT_EQ(client_->AskWith(join + "t.id = $1 and x.id = '007'", {"x"}).sqlstate, "22P02");
  EXPECT_EQ(client_->AskWith("select id from s where t_id in ($1, $2)", {"0", "x"}).sqlstate,
            "22P02");
  EXPECT_EQ(client_->AskWith("update t set id = id + $1", {"x"}).sqlstate, "22P02");
}

// Psycopg sends a Decimal so.
TEST_F(SqlTypesTest, ANumericParameterIsANumber) {
  const uint32_t numeric = kNumeric;
  const auto ask = [&](const std::string& sql, const char* value) {
    return client_
        ->Taken(PQexecParams(client_->raw(), sql.c_str(), 1, &numeric, &value, nullptr, nullptr, 0))
        .Text();
  };
  EXPECT_EQ(ask("select 'more' where 2 + 3 > $1", "4.0"), "more");
  EXPECT_EQ(ask("select typeof($1)", "4"), "integer");
  EXPECT_EQ(ask("select typeof($1)", "0.100000000000000000"), "real");
  EXPECT_EQ(ask("select $1", "0.12345678901234567891"), "0.12345678901234567891");
  EXPECT_EQ(AskWith("select id from t where price = $1", kNumeric, "\0\2\0\0\0\0\0\2\0\2\x13\x88"s)
                .Text(),
            "1");
}

TEST_F(SqlTypesTest, TimesUuidsAndArraysAreTakenInBinary) {
  EXPECT_EQ(AskWith("select $1", kTimestamp, "\0\0\0\0\0\0\0\0"s).Text(), "2000-01-01 00:00:00");
  EXPECT_EQ(AskWith("select $1", kUuid, "0123456789abcdef").Text(),
            "30313233-3435-3637-3839-616263646566");
  EXPECT_EQ(AskWith("select name from t where id = any($1)", kInt4s,
                    "\0\0\0\1\0\0\0\0\0\0\0\x17\0\0\0\1\0\0\0\1\0\0\0\4\0\0\0\1"s)
                .Text(),
            "bob");
  EXPECT_EQ(AskWith("select $1", kUuid, "short").sqlstate, "08P01");
  EXPECT_EQ(AskWith("select $1", 3904, "int4range").sqlstate, "22P03");
}

// Each driver has its own way.
TEST_F(SqlTypesTest, EqualTimesAreEqualWhoeverWroteThem) {
  client_->Ask("create table e(id serial primary key, at timestamptz default now(), u uuid)");
  const std::string insert = "insert into e(at, u) values ($1, $2)";
  for (const char* at : {"2026-01-31T14:00:00.500+02:00", "2026-01-31 12:00:00.5 +00:00",
                         "2026-01-31 12:00:00.500000Z", "2026-01-31 07:00:00.5-05"}) {
    const PqAnswer put = client_->AskWith(insert, {at, "{30313233-3435-3637-3839-616263646566}"});
    EXPECT_EQ(put.tag, "INSERT 0 1") << at << put.message;
  }
  EXPECT_EQ(AskWith("update e set u = $1 where id = 1", kUuid, "0123456789abcdef").tag, "UPDATE 1");
  EXPECT_EQ(client_->Ask("select distinct at, u from e").Text(),
            "2026-01-31 12:00:00.5+00|30313233-3435-3637-3839-616263646566");
  client_->Ask("insert into e(id) values (9)");
  EXPECT_EQ(client_->AskWith("select id from e where at > $1", {"2026-01-31T14:00:00.6+02"}).Text(),
            "9");
  EXPECT_EQ(client_->AskWith(insert, {"soon", "7"}).sqlstate, "22007");
  // As psycopg2 and Sequelize write values into their statements.
  client_->Ask("insert into e values (10, '2027-01-31 14:00:00+02:00', null)");
  for (const char* same : {"'2027-01-31T12:00:00Z'", "'2027-01-31 12:00:00.000 +00:00'",
                           "'2027-01-31 14:00+02'::timestamptz"}) {
    EXPECT_EQ(client_->Ask(absl::StrCat("select id from e where at = ", same)).Text(), "10")
        << same;
  }
  EXPECT_EQ(client_->Ask("select now() = current_timestamp, now() <= clock_timestamp()").Text(),
            "t|t");
  client_->Ask(
      "create table w(a timestamptz default current_timestamp, b timestamptz default now())");
  client_->Ask("insert into w default values");
  EXPECT_EQ(
      client_->Ask("select count(*) from w where localtimestamp::text = now()::timestamp::text")
          .Text(),
      "1");
  EXPECT_EQ(client_->Ask("select count(*) from w where a = b and a < now()").Text(), "1");
  EXPECT_THAT(TypesOf("select max(at) from e"), ElementsAre(kTimestamptz, kTimestamptz));
  EXPECT_THAT(TypesOf("select now()"), ElementsAre(kTimestamptz, kTimestamptz));
}

// Wherever a mapper puts the parameter, it is of its column's type: a text would be kept as it
// came.
TEST_F(SqlTypesTest, ParametersHaveTypesInEverydayStatements) {
  client_->Ask("create table u(id integer primary key, at timestamp, ok boolean default false)");
  const std::string at = "2026-01-31T14:00:00.000+02:00";
  for (const std::string sql :
       {"insert into u(id, at) values (1, $1) on conflict (id) do update set at = $1",
        "insert into u(id, at) values (1, null) on conflict (id) do update set at = $1",
        "update u set at = coalesce($1, at)", "insert or replace into u(id, at) select 1, $1",
        "with x as (select 1 as id) update u set at = $1 where id in (select id from x)"}) {
    client_->Ask("update u set at = null");
    EXPECT_TRUE(client_->AskWith(sql, {at}).ok()) << sql;
    EXPECT_EQ(client_->Ask("select at || '' from u").Text(), "2026-01-31 14:00:00") << sql;
  }
  EXPECT_EQ(client_->AskWith("select id from u where (at, id) <= ($1, $2)", {at, "1"}).Text(), "1");
  EXPECT_EQ(client_->AskWith("select id from u where (at, id) < ($1, $2)", {at, "1"}).Text(), "");
  EXPECT_EQ(client_->AskWith("select id from u where at::date = $1", {"2026-01-31"}).Text(), "1");
  EXPECT_EQ(client_->AskWith("update u set ok = coalesce($1, ok)", {"true"}).tag, "UPDATE 1");
  EXPECT_EQ(client_->Ask("select ok, id from u where ok").Text(), "t|1");
  client_->Taken(PQprepare(client_->raw(), "",
                           "select $1::uuid, id = any($2), $3::numeric(5,2) from u", 0, nullptr));
  const Result described(PQdescribePrepared(client_->raw(), ""), PQclear);
  EXPECT_EQ(PQparamtype(described.get(), 0), uint32_t{kUuid});
  EXPECT_EQ(PQparamtype(described.get(), 1), kInt4s);
  EXPECT_EQ(PQparamtype(described.get(), 2), uint32_t{kNumeric});
}

// A date where a column has timestamps, and the other way round: drivers know their own types only.
TEST_F(SqlTypesTest, AColumnKeepsTimesInItsOwnForm) {
  client_->Ask(
      "create table d(day date default now(), at timestamp, a integer[], h time(0) without "
      "time zone)");
  EXPECT_EQ(AskWith("insert into d(day) values ($1)", kTimestamp, "\0\0\0\0\0\0\0\1"s).tag,
            "INSERT 0 1");
  EXPECT_EQ(AskWith("update d set at = $1", kDate, "\0\0\0\0"s).tag, "UPDATE 1");
  client_->AskWith("update d set a = $1, h = $2", {"{1,2}", "09:00"});
  EXPECT_EQ(client_->Ask("select day || '', at || '', a, h || '' from d").Text(),
            "2000-01-01|2000-01-01 00:00:00|{1,2}|09:00:00");
  client_->Ask("insert into d(at) values (null)");
  EXPECT_EQ(client_->Ask("select count(*) from d where day = current_date").Text(), "1");
  EXPECT_EQ(
      AskWith("select count(*) from d where day = $1", kTimestamp, "\0\0\0\0\0\0\0\0"s).Text(),
      "1");
  EXPECT_EQ(AskWith("update d set a = (select max(a) from d), day = $1 where day < '2001-01-01'",
                    kTimestamp, "\0\0\0\0\0\0\0\1"s)
                .tag,
            "UPDATE 1");
  // A second after midnight is later than the day.
  EXPECT_EQ(AskWith("select count(*) from d where day < $1", kTimestamp, "\0\0\0\0\0\x0f\x42\x40"s)
                .Text(),
            "1");
}

// SQLite would divide as integers what it keeps as such.
TEST_F(SqlTypesTest, NumericsDivideAsNumerics) {
  client_->Ask("insert into t values (2, 3.00, 0, ''), (3, 2.00, 0, '')");
  EXPECT_EQ(client_->Ask("select 1::numeric / 2, 1 / 2").Text(), "0.5|0");
  EXPECT_EQ(client_->Ask("select sum(price) / count(*) from t where id > 1").Text(), "2.5");
  EXPECT_EQ(client_->Ask("select price * id / 4 from t where id = 2").Text(), "1.5");
  EXPECT_EQ(
      client_->Ask("select 10485760 / 1024.0 / 1024, 9 / price / 2 from t where id = 2").Text(),
      "10|1.5");
}

// Sequelize, TypeORM and Drizzle write it for keys that count by themselves.
TEST_F(SqlTypesTest, DefaultAmongValuesIsTheColumnsOwn) {
  client_->Ask("create table k(id serial primary key, a int default 7, b text)");
  EXPECT_EQ(
      client_
          ->AskWith("insert into k (id, a, b) values (default, default, $1) returning id, a", {"x"})
          .Text(),
      "1|7");
  EXPECT_EQ(client_->Ask("insert into \"k\" (\"id\",\"b\") values (DEFAULT,'y'),(DEFAULT,'z')").tag,
            "INSERT 0 2");
  EXPECT_EQ(client_->Ask("insert into k (id, a) values (default, default)").tag, "INSERT 0 1");
  EXPECT_EQ(client_->Ask("insert into k (id, b) values (default, 'y'), (9, 'z')").sqlstate,
            "0A000");
  EXPECT_EQ(client_->Ask("select id, a, b from k").Text(), "1|7|x;2|7|y;3|7|z;4|7|(null)");
}

// What stands beside an operand is looked at as it is read: with its operators, and not beyond.
TEST_F(SqlTypesTest, OperandsThatWereNeverMeantStay) {
  client_->Ask(
      "create table c(id serial primary key, country text, j text, b bytea, at timestamp "
      "default '2020-01-01')");
  client_->Ask("insert into c(id, country, j) values (2, 'NO', '{\"qty\": 8}')");
  EXPECT_EQ(client_->Ask("select id from c where country == 'NO'").Text(), "2");
  EXPECT_EQ(client_->AskWith("select id from c where id == $1", {"2"}).Text(), "2");
  EXPECT_EQ(client_->AskWith("select id from c where id > -$1", {"5"}).Text(), "2");
  EXPECT_EQ(client_->AskWith("select id from c where id * 1.5 > $1", {"2.5"}).Text(), "2");
  EXPECT_EQ(client_->AskWith("select id from c where $1 < 1.5 * id", {"2.5"}).Text(), "2");
  EXPECT_EQ(client_->AskWith("select id from c where country || ':' || id = $1", {"NO:2"}).Text(),
            "2");
  EXPECT_EQ(client_->AskWith("select j->>$1 from c", {"qty"}).Text(), "8");
  EXPECT_EQ(client_->Ask("select j->>'qty' / t.price from c, t").sqlstate, "42883");
  EXPECT_EQ(client_->Ask("select sum(price) over () / 5, count(*) over () / price from t").Text(),
            "0.5|0.4");
  EXPECT_EQ(client_->Ask("select id from c where at = '2020-01-01'").Text(), "2");
  EXPECT_EQ(client_->Ask("select 5::numeric::text").Text(), "5");
  EXPECT_EQ(AskWith("select length($1::bytea)", kBytea, "\\x41").Text(), "4");
  EXPECT_EQ(client_->AskWith("select $2000000000", {"x"}).Text(), "x");
  EXPECT_EQ(client_->Ask("insert into c(id, j) values (default, 1), (default, 1, 1, 1)").sqlstate,
            "42601");
  EXPECT_EQ(
      client_->AskWith("insert into c(id, country, j) values (default, 'x', $1::int)", {"1"}).tag,
      "INSERT 0 1");
}

// Each could be looked at for minutes.
TEST_F(SqlTypesTest, LongStatementsAreNotLookedAtForEver) {
  client_->Ask("create table last(z text)");
  std::string sources = "last, t as s0";
  for (int i = 1; i < 60; ++i) absl::StrAppend(&sources, ", t as s", i);
  std::string when = "select case";
  for (int i = 0; i < 20'000; ++i) when += " when z = 'a' then 1";
  std::string nested = "select id as x from t";
  for (int i = 0; i < 12; ++i)
    nested = absl::StrCat("select max(x) + max(x) as x from (", nested, ")");
  std::string divided = "select 1";
  for (int i = 0; i < 900; ++i) divided += "/1";
  for (int i = 0; i < 5; ++i) divided += "," + divided.substr(7, 1801);
  std::string in = "select id from t where id in ($1";
  for (int i = 0; i < 30'000; ++i) in += ",$1";
  const auto began = std::clock();
  for (const std::string& sql : {when + " end from " + sources, nested, divided}) {
    const PqAnswer answer = client_->AskWith(sql, {});
    EXPECT_TRUE(answer.ok()) << answer.message << " " << sql.substr(0, 80);
  }
  EXPECT_EQ(client_->AskWith(in + ")", {"1"}).Text(), "1");
  EXPECT_LT(std::clock() - began, CLOCKS_PER_SEC * 10 * HEXAD_SLOWNESS) << "CPU time";
}

}  // namespace
}  // namespace hexad::compute::sql
