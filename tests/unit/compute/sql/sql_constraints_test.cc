// A broken constraint has a name, which an application looks for: PostgreSQL's, also where nobody has
// given one.
#include <gmock/gmock.h>

#include "compute/sql/catalogue/broken_constraint.h"
#include "compute/sql/language/table_constraints.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::unit {
namespace {

using compute::sql::DefinitionOf;
using compute::sql::TableConstraint;
using ::testing::ElementsAre;

TEST(SqlTableConstraints, HaveThePostgresNames) {
  const auto table = DefinitionOf(
      "CREATE TABLE \"T\" (a int PRIMARY KEY, B text UNIQUE CHECK (length(b) > 1) CHECK (b <> 'x'),"
      " c int NOT NULL CONSTRAINT \"C key\" REFERENCES p ON DELETE SET NULL ON UPDATE CASCADE,"
      " d numeric(8, 2) DEFAULT (1 + 2), UNIQUE (a, b), CHECK (a < d), CONSTRAINT small CHECK (a < "
      "9),"
      " FOREIGN KEY (a, d) REFERENCES q (x, y))");
  EXPECT_EQ(table.name, "T");
  EXPECT_THAT(table.columns, ElementsAre("a", "b", "c", "d"));
  std::vector<std::string> names;
  names.reserve(table.constraints.size());
  for (const TableConstraint& one : table.constraints) names.push_back(one.name);
  EXPECT_THAT(names, ElementsAre("T_pkey", "T_b_key", "T_b_check", "T_b_check1", "C key",
                                 "T_a_b_key", "T_check", "small", "T_a_d_fkey"));
  EXPECT_EQ(table.constraints[4].on_delete, TableConstraint::Action::kSetNull);
  EXPECT_EQ(table.constraints[4].on_update, TableConstraint::Action::kCascade);
  EXPECT_THAT(table.constraints[8].parent_columns, ElementsAre("x", "y"));
}

TEST(SqlTableConstraints, OfNonsenseThereAreNone) {
  for (const char* text : {"", "(", "CREATE TABLE", "CREATE TABLE t (", "CREATE TABLE t ()",
                           "CREATE TABLE t (a CHECK (", "CREATE TABLE t (a CHECK ())"}) {
    EXPECT_TRUE(DefinitionOf(text).constraints.empty()) << text;
  }
}

TEST(SqlNullColumn, IsNamedInAnErrorOfOurs) {
  compute::sql::Report report{.sqlstate = "23502",
                              .message = "null value in column \"a\" of relation \"t\" violates"};
  compute::sql::NameNullColumn(report);
  EXPECT_EQ(report.table + "." + report.column, "t.a");
}

class SqlConstraints : public SqlEndpointTest {
 protected:
  SqlConstraints() : client_(Client()) {}

  // SQLSTATE, and schema.table.column: constraint
  std::string Broken(const std::string& sql) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> result(PQexec(client_->raw(), sql.c_str()),
                                                                PQclear);
    const auto field = [&](int code) {
      const char* const text = PQresultErrorField(result.get(), code);
      return std::string(text == nullptr ? "" : text);
    };
    return absl::StrCat(field(PG_DIAG_SQLSTATE), " ", field(PG_DIAG_SCHEMA_NAME), ".",
                        field(PG_DIAG_TABLE_NAME), ".", field(PG_DIAG_COLUMN_NAME), ": ",
                        field(PG_DIAG_CONSTRAINT_NAME));
  }
  const std::unique_ptr<PqClient> client_;
};

TEST_F(SqlConstraints, AreNamedWithTheirErrors) {
  client_->Ask("create table p (id int primary key, n int not null, e text unique, check (n > 0))");
  client_->Ask("create unique index by_n on p (n, e)");
  client_->Ask("create unique index by_tens on p ((n / 10))");
  client_->Ask("insert into p values (1, 1, 'a'), (2, 20, 'b')");
  EXPECT_EQ(Broken("insert into p values (1, 30, 'c')"), "23505 public.p.: p_pkey");
  EXPECT_EQ(Broken("update p set e = 'a' where id = 2"), "23505 public.p.: p_e_key");
  EXPECT_EQ(Broken("insert into p values (3, 3, 'c')"), "23505 public.p.: by_tens");
  EXPECT_EQ(Broken("insert into p values (3, null, 'c')"), "23502 public.p.n: ");
  EXPECT_EQ(Broken("insert into p values (3, 0, 'c')"), "23514 public.p.: p_n_check");
  EXPECT_EQ(client_->Ask("insert into p values (3, 0, 'c')").message,
            "new row for relation \"p\" violates check constraint \"p_n_check\"");
}

TEST_F(SqlConstraints, AForeignKeyIsNamedAmongOthers) {
  client_->Ask("create table p (id int primary key)");
  client_->Ask("create table c (id int primary key, p int references p, q int references p)");
  client_->Ask("create table d (id int primary key, c int references c on delete cascade)");
  client_->Ask("create table e (id int primary key, d int constraint of_d references d)");
  client_->Ask("insert into p values (1)");
  client_->Ask("insert into c values (1, null, 1)");
  client_->Ask("insert into d values (1, 1)");
  client_->Ask("insert into e values (1, 1)");
  const std::string all =
      "select (select count(*) from p), (select count(*) from c), (select "
      "count(*) from d), (select count(*) from e)";
  for (const bool in_transaction : {false, true}) {
    const auto broken = [&](const std::string& sql) {
      if (in_transaction) client_->Ask("begin; savepoint s; insert into p values (2)");
      std::string named = Broken(sql);
      if (in_transaction) {
        client_->Ask("rollback to s");
        EXPECT_EQ(client_->Ask("insert into d values (2, 9)").sqlstate, "23503") << "not deferred";
        client_->Ask("rollback");
      }
      EXPECT_EQ(client_->Ask(all).Text(), "1|1|1|1") << sql;
      return named;
    };
    EXPECT_EQ(broken("insert into d values (2, 9)"), "23503 public.d.: d_c_fkey");
    EXPECT_EQ(broken("insert into c values (2, 1, 9)"), "23503 public.c.: c_q_fkey");
    EXPECT_EQ(broken("insert into c values (2, 9, 1) returning id"), "23503 public.c.: c_p_fkey");
    EXPECT_EQ(broken("update c set p = 1, q = 9"), "23503 public.c.: c_q_fkey");
    EXPECT_EQ(broken("delete from c"), "23503 public.e.: of_d") << "by the rows that go with it";
    EXPECT_EQ(broken("delete from p where id = 1"), "23503 public.c.: c_q_fkey");
    EXPECT_EQ(broken("update p set id = 7 where id = 1"), "23503 public.c.: c_q_fkey");
  }
}

TEST_F(SqlConstraints, AreNamedInACopy) {
  client_->Ask("create table p (id int primary key)");
  PQclear(PQexec(client_->raw(), "copy p from stdin"));
  PQputCopyData(client_->raw(), "1\n1\n", 4);
  PQputCopyEnd(client_->raw(), nullptr);
  const std::unique_ptr<PGresult, void (*)(PGresult*)> result(PQgetResult(client_->raw()), PQclear);
  EXPECT_STREQ(PQresultErrorField(result.get(), PG_DIAG_CONSTRAINT_NAME), "p_pkey");
}

}  // namespace
}  // namespace hexad::unit
