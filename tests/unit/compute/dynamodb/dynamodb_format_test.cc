// What is stored must never change (docs/internals/dynamodb.md), and numbers must be exact.
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "quorum/base/prng.h"

namespace hexad::dynamodb {
namespace {

using absl::BytesToHexString;

TEST(DynamodbFormat, ItemsAndKeysHaveTheDocumentedBytes) {
  Item item;
  item.Set("a", {Type::kNumber, *ParseNumber("12.5")});
  EXPECT_EQ(BytesToHexString(EncodeItem(item)), "00010161010503830d3300");
  item.Set("p", {Type::kString, {'x', '\0'}});
  const auto key = TreeKey({{"p", Type::kString}, {"a", Type::kNumber, true}}, item);
  EXPECT_EQ(BytesToHexString(key->value_or("")), "ee20b9e7f405fa90c192b2e0cd9dbe8403830d3300");
}

TEST(DynamodbFormat, RecordsKeepTheOrderOfTheirFields) {
  const KeySchema key = {{"k", Type::kBinary, true}};
  const Index index{Index::Kind::kLocal, "i", {}, true, {"a"}, {3, 4}, 5, false, "f"};
  const Table table{"t",     1,    key, 2,     {index}, {"s", 6, 7, {}, true, false, 8},
                    {9, 10}, true, "c", false, {},      {}};
  EXPECT_EQ(
      BytesToHexString(EncodeRecord(table)),
      "090174010103016b020102010901016900010101610203040500016607017306070001000802090a010163");
  const StreamRecord record{{1, 2}, 3, StreamRecord::Event::kExpire, "k", "o", "n"};
  EXPECT_EQ(BytesToHexString(EncodeRecord(record)), "06020303016b016f016e");
}

TEST(DynamodbFormat, ARecordMayLackLaterFieldsButHaveNoUnknownOnes) {
  EXPECT_EQ(DecodeRecord<Throughput>("\1\7").value(), (Throughput{7, 0}));
  EXPECT_FALSE(DecodeRecord<Throughput>("\3\7\7").ok());
}

TEST(DynamodbFormat, NumbersAddAndSortLikeIntegers) {
  Prng prng(1);
  const auto draw = [&prng] {
    int64_t value = static_cast<int64_t>(prng.Below(2001)) - 1000;
    for (uint64_t zeros = prng.Below(12); zeros > 0; --zeros) value *= 10;
    return value;
  };
  for (int i = 0; i < 20'000; ++i) {
    const int exponent = static_cast<int>(prng.Below(240)) - 130;
    const auto number = [exponent](int64_t digits) {
      return ParseNumber(Concat(digits, "e", exponent)).value();
    };
    const int64_t a = draw();
    const int64_t b = draw();
    SCOPED_TRACE(Concat(a, " and ", b, " times 1e", exponent));
    ASSERT_EQ(number(a) < number(b), a < b);
    ASSERT_EQ(AddNumbers(number(a), NegateNumber(number(b))).value(), number(a - b));
    ASSERT_EQ(ParseNumber(FormatNumber(number(a))).value(), number(a));
  }
}

TEST(DynamodbFormat, GlobalTablesAndBackups) {
  const auto hex = [](const auto& record) { return absl::BytesToHexString(EncodeRecord(record)); };
  Table table;
  table.hides_hot_keys = true;
  table.load = {Load::Kind::kSeedChanges, "a", "b", "c"};
  table.pairing = {"d", 1, 2, 3, 4, {{"e", 5, 6, 7}}};
  const std::string first_fields = hex(Table()).substr(2);
  EXPECT_EQ(hex(table),
            "0c" + first_fields + "01" + "0404016101620163" + "0601640102030401040165050607");
  EXPECT_EQ(hex(Version{{1, "a"}, 2, "b"}), "0302010161020162");
  EXPECT_EQ(hex(Version{{1, "a"}, 2, "b", 3}), "040201016102016203");
  EXPECT_EQ(hex(FeedHead{1, 2, 3}), "03010203");
  EXPECT_EQ(hex(Backup{"a", "b", true, 2, {}, 3, 4}), "0701610162010209" + first_fields + "0304");
}

}  // namespace
}  // namespace hexad::dynamodb
