#include "quorum/base/hex.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

namespace hexad {
namespace {

TEST(Hex, DecodesPairsOfDigitsInEitherCase) {
  EXPECT_EQ(BytesOfHex(""), "");
  EXPECT_EQ(BytesOfHex("00fF7a"), std::string("\0\xffz", 3));
}

TEST(Hex, RefusesAnythingElse) {
  for (const char* text : {"a", "abc", "ag", "ga", "-1", "+1", " 1", "1 ", "0x"}) {
    EXPECT_EQ(BytesOfHex(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace hexad
