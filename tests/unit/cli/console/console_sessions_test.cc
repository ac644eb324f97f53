#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "cli/console/sessions/session_sampler.h"
#include "cli/console/sessions/statement_text.h"

namespace hexad::console {
namespace {

TEST(NormalizeStatementTest, ReplacesConstantsAndKeepsNames) {
  EXPECT_EQ(NormalizeStatement(" UPDATE t1\n SET a = a + -12, b = b-1.5 WHERE c = $1; "),
            "UPDATE t1 SET a = a + ?, b = b-? WHERE c = $1");
  EXPECT_EQ(NormalizeStatement("select 1 as \"<b>'2\", a$b$"), "select ? as \"<b>'2\", a$b$");
  EXPECT_EQ(NormalizeStatement("/* a /* b */ it's */ select -- it's\n 'x'"), "select ?");
}

TEST(NormalizeStatementTest, HidesStringsWhereverTheStatementIsCutOff) {
  const std::string sql = R"(select 'Z''Z', 'Z\', E'Z\'Z', $$Z'$$, $a$Z$$Z$a$ /* Z */ from t)";
  EXPECT_EQ(NormalizeStatement(sql), "select ?, ?, ?, ?, ? from t");
  for (size_t size = 0; size < sql.size(); ++size) {
    EXPECT_EQ(NormalizeStatement(sql.substr(0, size)).find('Z'), std::string::npos) << size;
  }
}

TEST(NormalizeStatementTest, TruncatesLongStatements) {
  EXPECT_EQ(NormalizeStatement(std::string(5'000, 'a')),
            std::string(kMaxStatementBytes, 'a') + "...");
}

TEST(GroupSessionsTest, CountsEverySessionInABoundedNumberOfGroups) {
  Found activity;
  const auto add = [&](const std::string& wait, const std::string& sql) {
    activity.rows.push_back({wait, sql});
  };
  add("IO:WALSync", "select 1");
  add("IO:WALSync", "select 2");
  for (size_t i = 0; i < kMaxSessionGroups + 4; ++i) add("CPU", "table t" + std::to_string(i));
  const auto groups = GroupSessions(activity);
  ASSERT_EQ(groups.size(), kMaxSessionGroups + 1);
  EXPECT_EQ(groups.front().dump(), R"(["IO:WALSync","select ?",2])");
  EXPECT_EQ(groups.back().at(2), 5);
}

}  // namespace
}  // namespace hexad::console
