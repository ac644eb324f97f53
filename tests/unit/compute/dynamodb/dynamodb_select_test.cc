// A SELECT that reads ranges returns what a scan with the same filter does.
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <set>
#include <string>

#include "compute/dynamodb/values/json_writer.h"
#include "quorum/base/prng.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

std::string RandomWhere(Prng& prng, int depth) {
  constexpr std::array kComparisons = {"=", "<", "<=", ">", ">=", "<>"};
  const uint64_t a = prng.Below(5);
  const uint64_t b = a + prng.Below(3);
  const uint64_t kind = prng.Below(depth == 0 ? 5 : 14);
  if (kind == 0) return Concat("p = ", a);
  if (kind == 1) return Concat(prng.OneIn(2) ? "p" : "s", " IN [", b, ", ", a, "]");
  if (kind == 2) return Concat("s BETWEEN ", a, " AND ", b);
  if (kind == 3) return Concat("s ", kComparisons[prng.Below(6)], a);
  if (kind == 4) return Concat(a, kComparisons[prng.Below(6)], " s");
  const std::string first = RandomWhere(prng, depth - 1);
  if (kind == 5) return "NOT " + first;
  return Concat("(", first, kind < 10 ? " OR " : " AND ", RandomWhere(prng, depth - 1), ")");
}

struct Selected {
  std::multiset<std::string> keys;
  int pages = 0;
};

Selected Select(MemoryTables& tables, const std::string& where, uint64_t limit) {
  Selected selected;
  std::string token;
  const auto read = [&](Json page) {
    for (const Json item : page["Items"].elements())
      selected.keys.insert(Concat(item["p"]["N"].text(), item["s"]["N"].text()));
    token = page["NextToken"].text();
    return absl::OkStatus();
  };
  do {
    JsonWriter out;
    out.Text("Statement", "SELECT * FROM abc WHERE " + where).Number("Limit", limit);
    if (!token.empty()) out.Text("NextToken", token);
    EXPECT_TRUE(Json::Parse(tables.Call("ExecuteStatement", out.Finish()).value(), read).ok());
    ++selected.pages;
  } while (!token.empty() && selected.pages < 30);
  return selected;
}

TEST(DynamodbSelect, ReadsOnlyTheRangesThatCanMatch) {
  MemoryTables tables;
  const auto created =
      tables.Call("CreateTable", R"({"TableName": "abc", "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "N"}, {"AttributeName": "s", "AttributeType": "N"}]})");
  ASSERT_TRUE(created.ok());
  for (int i = 0; i < 25; ++i) {
    const std::string insert = Concat("INSERT INTO abc VALUE {'p': ", i / 5, ", 's': ", i % 5, "}");
    ASSERT_TRUE(
        tables.Call("ExecuteStatement", JsonWriter().Text("Statement", insert).Finish()).ok());
  }
  Prng prng(1);
  for (int i = 0; i < 600; ++i) {
    const std::string where = (i % 2 == 0 ? "p IN [3, 1] AND " : "") + RandomWhere(prng, 3);
    ASSERT_EQ(Select(tables, where, 1 + prng.Below(6)).keys,
              Select(tables, Concat("NOT NOT (", where, ")"), 100).keys)
        << where;
  }
  for (const char* two_items :
       {"p = 1 AND s > 0 AND s < 3", "p = 1 AND s IN [0, 4]", "(p = 1 OR p = 2) AND s = 2"})
    EXPECT_EQ(Select(tables, two_items, 3).pages, 1) << two_items;
}

}  // namespace
}  // namespace hexad::dynamodb
