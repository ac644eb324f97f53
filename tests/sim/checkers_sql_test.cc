// The checkers of SQL, each with histories that it accepts and ones that it must refuse.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sim/checkers/sql_database.h"
#include "tests/sim/checkers/sql_transactions.h"

namespace hexad::sim {
namespace {

using testing::HasSubstr;

// What clients do and are told, step by step, and a database that they do it to.
template <class AnyChecker>
class SqlHistory {
 public:
  template <class... Arguments>
  explicit SqlHistory(const Arguments&... arguments) : checker_(arguments...) {}

  void Begin(uint64_t number, const std::vector<std::string>& statements = {}) {
    checker_.See(SqlBegun{1, number, &statements});
  }
  void End(uint64_t number, SqlFate fate, const std::string& answer = "") {
    checker_.See(SqlEnded{1, number, fate, &answer});
  }
  void Commit(uint64_t number) {
    Begin(number);
    End(number, SqlFate::kCommitted);
  }
  void Answer(uint64_t newest, const std::string& query, const std::string& answer,
              bool sees_own = true) {
    checker_.See(SqlAnswered{1, newest, &query, &answer, sees_own});
  }
  // Transaction `number` looks, and commits.
  void Look(uint64_t number, const std::vector<uint64_t>& ledger, const std::string& image = "",
            const std::string& integrity = "ok\n") {
    Commit(number);
    See(number, ledger, image, integrity);
  }
  void See(uint64_t number, const std::vector<uint64_t>& ledger, const std::string& image = "",
           const std::string& integrity = "ok\n") {
    checker_.See(SqlDatabaseSeen{1, number, &ledger, &integrity, image});
  }
  std::string failure() const { return checker_.failure().value_or("accepted"); }

 private:
  AnyChecker checker_;
};
using Transactions = SqlHistory<SqlTransactionsChecker>;
using Databases = SqlHistory<SqlDatabaseChecker>;

TEST(SqlTransactions, WhatIsUnknownIsThereOrNot) {
  for (const bool there : {true, false}) {
    Transactions h;
    h.Commit(1);
    h.Begin(2);
    h.End(2, SqlFate::kUnknown);
    h.Look(3, there ? std::vector<uint64_t>{1, 2} : std::vector<uint64_t>{1});
    EXPECT_EQ(h.failure(), "accepted");
    // And stays as it was found.
    h.Look(4, there ? std::vector<uint64_t>{1, 3} : std::vector<uint64_t>{1, 3, 2});
    EXPECT_NE(h.failure(), "accepted");
  }
}

TEST(SqlTransactions, WhatWasCommittedIsThere) {
  Transactions h;
  h.Commit(1);
  h.Commit(2);
  h.Look(3, {1});
  EXPECT_THAT(h.failure(), HasSubstr("transaction 2 was committed or shown"));
}

TEST(SqlTransactions, WhatWasShownIsThere) {
  Transactions h;
  h.Commit(1);
  h.Begin(2);
  h.Answer(2, "", "");
  h.End(2, SqlFate::kUnknown);
  h.Look(3, {1});
  EXPECT_THAT(h.failure(), HasSubstr("transaction 2 was committed or shown"));
}

TEST(SqlTransactions, WhatWasRefusedIsNotThere) {
  for (const bool told_first : {true, false}) {
    Transactions h;
    h.Begin(1);
    if (told_first) h.End(1, SqlFate::kRefused);
    h.Look(2, {1});
    if (!told_first) h.End(1, SqlFate::kRefused);
    EXPECT_THAT(h.failure(), HasSubstr("transaction 1 "));
  }
}

TEST(SqlTransactions, EachIsThereOnceAndInTheOrderThatClientsSaw) {
  Transactions twice;
  twice.Commit(1);
  twice.Look(2, {1, 1});
  EXPECT_THAT(twice.failure(), HasSubstr("there twice"));
  Transactions turned;
  turned.Commit(1);
  turned.Commit(2);
  turned.Look(3, {2, 1});
  EXPECT_THAT(turned.failure(), HasSubstr("transaction 1 comes after one that began"));
  Transactions together;
  together.Begin(1);
  together.Begin(2);
  together.End(1, SqlFate::kCommitted);
  together.End(2, SqlFate::kCommitted);
  together.Look(3, {2, 1});
  EXPECT_EQ(together.failure(), "accepted");
}

TEST(SqlTransactions, ALookThatIsToldLateSawWhatStandsBeforeIt) {
  for (const bool late : {true, false}) {
    Transactions h;
    h.Commit(1);
    h.Begin(2);
    h.Look(3, {1, 2});
    h.See(late ? 2 : 3, {1});
    EXPECT_EQ(h.failure() == "accepted", late) << h.failure();
  }
}

TEST(SqlTransactions, AClientSeesWhatItHasCommitted) {
  Transactions h;
  h.Commit(1);
  h.Commit(2);
  h.Answer(1, "", "", /*sees_own=*/false);
  EXPECT_THAT(h.failure(), HasSubstr("does not see what it has committed"));
}

// A database after `statements`, one transaction each.
std::string ImageAfter(const std::vector<std::string>& statements) {
  SqliteSession session("hand-made", "memdb", SqlShape());
  for (const std::string& statement : statements) EXPECT_EQ(session.Run(statement), SQLITE_OK);
  return session.Image();
}

constexpr char kMake[] = "create table t(a integer primary key, b text)";
constexpr char kPut[] = "insert into t values (1, 'one')";

TEST(SqlDatabase, IsWhatPlainSqliteMakesOfItsTransactions) {
  for (const char* second : {kPut, "insert into t values (1, 'two')"}) {
    Databases h{SqlShape()};
    h.Begin(1, {kMake});
    h.Begin(2, {kPut});
    h.Begin(3, {"drop table t"});  // unknown, and not there
    h.See(4, {1, 2}, ImageAfter({kMake, second}));
    if (second == kPut) {
      EXPECT_EQ(h.failure(), "accepted");
    } else {
      EXPECT_THAT(h.failure(), HasSubstr("they differ from byte"));
    }
  }
}

// Changes each byte of an overflow page, a free-list trunk and a free leaf in turn.
TEST(SqlDatabase, OnlyBytesThatSqliteLeavesUninitializedMayDiffer) {
  constexpr size_t kPage = 512;
  SqlShape shape;
  shape.page_size = kPage;
  // Page 3 has the last 466 bytes of row 1; the overflow pages of row 2 become trunk 4 and leaf 5.
  const std::vector<std::string> statements = {kMake, "insert into t values (1, zeroblob(501))",
                                               "insert into t values (2, zeroblob(1050))",
                                               "delete from t where a = 2"};
  std::string image;
  {
    SqliteSession session("hand-made", "memdb", shape);
    for (const std::string& statement : statements) ASSERT_EQ(session.Run(statement), SQLITE_OK);
    image = session.Image();
  }
  ASSERT_EQ(image.size(), 5 * kPage);
  for (size_t at = 2 * kPage; at < image.size(); ++at) {
    Databases h{shape};
    h.Begin(1, statements);
    std::string changed = image;
    changed[at] ^= 1;
    h.See(2, {1}, changed);
    const bool is_unused =
        (at >= 2 * kPage + 4 + 466 && at < 3 * kPage) || (at >= 3 * kPage + 12 && at < 4 * kPage);
    ASSERT_EQ(h.failure() == "accepted", is_unused) << "byte " << at;
  }
}

TEST(SqlDatabase, AnswersAreThoseOfPlainSqliteThen) {
  for (const char* answer : {"one\n", "two\n"}) {
    Databases h{SqlShape()};
    h.Begin(1, {kMake});
    h.Begin(2, {kPut});
    h.Begin(3, {"update t set b = 'two'"});
    h.Answer(2, "select b from t", answer);
    h.See(4, {1, 2, 3}, ImageAfter({kMake, kPut, "update t set b = 'two'"}));
    EXPECT_EQ(h.failure() == "accepted", std::string(answer) == "one\n") << h.failure();
  }
  Databases h{SqlShape()};
  h.Begin(1, {kMake, kPut, "select b from t"});
  h.End(1, SqlFate::kCommitted, "none\n");
  h.See(2, {1});
  EXPECT_THAT(h.failure(), HasSubstr("transaction 1 was answered"));
}

TEST(SqlDatabase, ItsOwnCheckFindsItWhole) {
  Databases h{SqlShape()};
  h.Begin(1, {kMake});
  h.See(2, {1}, ImageAfter({kMake}), "row 1 missing from index\n");
  EXPECT_THAT(h.failure(), HasSubstr("row 1 missing"));
}

}  // namespace
}  // namespace hexad::sim
