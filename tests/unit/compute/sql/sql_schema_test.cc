// A table's definition that changes under whoever remembers the old one.
#include <gmock/gmock.h>

#include <memory>

#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

class SqlSchemaTest : public unit::SqlEndpointTest {
 protected:
  // `client` knows a table "old". Then the volume goes back to before it, and somebody makes
  // "fresh", which has the root page that "old" had, in a schema with the number that its schema
  // had.
  void ReplaceTheTableOf(unit::PqClient& client) {
    client.Ask("create table first(id integer primary key)");
    const Lsn before = volume_->newest();
    client.Ask("create table old(id integer primary key)");
    const std::string root = "select rootpage from sqlite_schema where name = ";
    const std::string cookie = client.Ask("pragma schema_version").Text();
    const std::string page = client.Ask(root + "'old'").Text();
    client.Taken(PQprepare(client.raw(), "put", "insert into old values (7)", 0, nullptr));
    volume_->GoBackTo(before);
    const auto other = Client();
    EXPECT_TRUE(other->Ask("create table fresh(id integer primary key)").ok());
    EXPECT_EQ(other->Ask("pragma schema_version").Text(), cookie);
    EXPECT_EQ(other->Ask(root + "'fresh'").Text(), page);
  }
  void ExpectNothingInFresh() {
    EXPECT_EQ(Client()->Ask("select count(*) from fresh").Text(), "0");
  }
};

TEST_F(SqlSchemaTest, AfterABacktrackAStatementFindsTheTablesThatThereAre) {
  const auto client = Client();
  ReplaceTheTableOf(*client);
  EXPECT_EQ(client->Ask("insert into old values (7)").sqlstate, "42P01");
  ExpectNothingInFresh();
  EXPECT_EQ(client->Ask("insert into fresh values (7)").tag, "INSERT 0 1");
}

TEST_F(SqlSchemaTest, AfterABacktrackAPreparedStatementDoesToo) {
  const auto client = Client();
  ReplaceTheTableOf(*client);
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "put", 0, nullptr, nullptr, nullptr, 0)).sqlstate,
      "42P01");
  ExpectNothingInFresh();
}

TEST_F(SqlSchemaTest, AfterABacktrackATransactionDoesToo) {
  const auto client = Client();
  ReplaceTheTableOf(*client);
  client->Ask("begin");
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "put", 0, nullptr, nullptr, nullptr, 0)).sqlstate,
      "42P01");
  client->Ask("rollback");
  client->Ask("begin");
  EXPECT_EQ(client->Ask("insert into fresh values (1)").tag, "INSERT 0 1");
  EXPECT_EQ(client->Ask("commit").tag, "COMMIT");
  EXPECT_EQ(Client()->Ask("select id from fresh").Text(), "1");
}

// What a connection does not know may be there again, or since.
TEST_F(SqlSchemaTest, WhatABacktrackBroughtBackIsFound) {
  const auto client = Client();
  client->Ask("create table orders(id integer primary key)");
  const Lsn before = volume_->newest();
  client->Ask("drop table orders");
  volume_->GoBackTo(before);
  EXPECT_EQ(client->Ask("select count(*) from orders").Text(), "0");
  client->Ask("create table later(id integer primary key)");
  volume_->GoBackTo(before);
  EXPECT_EQ(client->Ask("create table later(id integer primary key)").tag, "CREATE TABLE");
}

TEST_F(SqlSchemaTest, AColumnThatSomebodyHasAddedIsKnown) {
  const auto client = Client();
  client->Ask("create table t(a, b)");
  Client()->Ask("alter table t add column c");
  EXPECT_EQ(client->Ask("insert into t values (1, 2, 3)").tag, "INSERT 0 1");
}

TEST_F(SqlSchemaTest, AfterABacktrackACopyFindsItsTable) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  const Lsn before = volume_->newest();
  client->Ask("drop table t");
  volume_->GoBackTo(before);
  const std::unique_ptr<PGresult, decltype(&PQclear)> copy(
      PQexec(client->raw(), "copy t from stdin"), PQclear);
  EXPECT_EQ(PQresultStatus(copy.get()), PGRES_COPY_IN);
}

// A pool's connection learns of a migration with the next statement that it is given.
TEST_F(SqlSchemaTest, AStatementThatIsPreparedNowIsToldAsTheTableIs) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  client->Ask("insert into t values (1)");
  client->Ask("select * from t");
  Client()->Ask("alter table t add column name text default 'x'");
  EXPECT_EQ(client->AskWith("select * from t", {}).Text(), "1|x");
  Client()->Ask("alter table t add column more integer default 5");
  client->Taken(PQprepare(client->raw(), "all", "select * from t", 0, nullptr));
  PGresult* const told = PQdescribePrepared(client->raw(), "all");
  EXPECT_EQ(PQnfields(told), 3);
  PQclear(told);
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "all", 0, nullptr, nullptr, nullptr, 0)).Text(),
      "1|x|5");
}

// Its client was told, when it was prepared, what a row has.
TEST_F(SqlSchemaTest, APreparedStatementGivesWhatItsClientWasToldOrFails) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  client->Ask("insert into t values (1)");
  client->Taken(PQprepare(client->raw(), "all", "select * from t", 0, nullptr));
  const auto run = [&] {
    return client->Taken(PQexecPrepared(client->raw(), "all", 0, nullptr, nullptr, nullptr, 0));
  };
  EXPECT_EQ(run().Text(), "1");
  const auto other = Client();
  other->Ask("create table unrelated(x)");
  EXPECT_EQ(run().Text(), "1") << "another table is none of its business";
  other->Ask("alter table t add column name text default 'x'");
  const unit::PqAnswer changed = run();
  EXPECT_EQ(changed.sqlstate, "0A000");
  EXPECT_EQ(changed.message, "cached plan must not change result type");
  client->Ask("deallocate all");
  client->Taken(PQprepare(client->raw(), "again", "select * from t", 0, nullptr));
  EXPECT_EQ(
      client->Taken(PQexecPrepared(client->raw(), "again", 0, nullptr, nullptr, nullptr, 0)).Text(),
      "1|x");
}

// As Alembic and Django write it. SQLite gives the rows that are there a constant only.
TEST_F(SqlSchemaTest, AColumnWithACastDefaultIsAddedToRows) {
  const auto client = Client();
  client->Ask("create table t(id int); insert into t values (1)");
  for (const auto& [column, value] : std::vector<std::pair<std::string, std::string>>{
           {"a jsonb default '{\"b\":1,\"a\":2}'::jsonb", R"({"a": 2, "b": 1})"},
           {"b json default '{}'::json", "{}"},
           {"c date default '2026-01-01'::date", "2026-01-01"},
           {"d int default '5'::int", "5"},
           {"e bool default 't'::boolean", "t"},
           {"f timestamptz default '2026-01-01 02:00+02'::timestamp with time zone",
            "2026-01-01 00:00:00+00"},
           {"g varchar(9) default 'x'::character varying", "x"},
           {"h text[] default '{}'::text[]", "{}"},
           {"i interval default '1 day'::interval", "1 day"},
           {"j numeric(5, 2) default '-0.5'::numeric", "-0.50"},
           {"l numeric default 0::numeric", "0"},
           {"k bytea default '\\x00ff'::bytea", "\\x00ff"}}) {
    const auto added = client->Ask("alter table t add column " + column + " not null");
    EXPECT_TRUE(added.ok()) << column << added.message;
    EXPECT_EQ(client->Ask("select " + column.substr(0, 1) + " from t").Text(), value) << column;
  }
  EXPECT_FALSE(client->Ask("alter table t add column z int default 'x'::int").ok());
  client->Ask("create table n(a int default '5'::int + 1, b jsonb default '[]'::jsonb)");
  client->Ask("insert into n default values");
  EXPECT_EQ(client->Ask("select a, b from n").Text(), "6|[]");
}

}  // namespace
}  // namespace hexad::compute::sql
