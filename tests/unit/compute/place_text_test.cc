// Places in a volume's past, as people, our programs and PostgreSQL write them.
#include "compute/place_text.h"

#include <gtest/gtest.h>

#include "absl/time/time.h"

namespace hexad::compute {
namespace {

constexpr int64_t kNow = 1'798'000'000'123'456;  // 2026-12-23T04:26:40.123456Z

int64_t Micros(const std::string& rfc3339) {
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime(absl::RFC3339_full, rfc3339, &time, nullptr)) << rfc3339;
  return absl::ToUnixMicros(time);
}

// None() if it is no time.
CommitTime TimeOf(const std::string& text) {
  const auto place = PlaceFromText(text, kNow);
  if (!place.ok() || !std::holds_alternative<CommitTime>(*place)) return CommitTime();
  return std::get<CommitTime>(*place);
}

TEST(PlaceText, ATimeThatWasPrintedIsReadAsTheSameMicrosecond) {
  for (const int64_t time : {kNow, kNow + 1, int64_t{1}, int64_t{1'798'000'000'000'000}}) {
    EXPECT_EQ(TimeOf(TimeText(time)), CommitTime(time)) << TimeText(time);
  }
  EXPECT_EQ(TimeText(kNow), "2026-12-23T04:26:40.123456Z");
}

TEST(PlaceText, TimesAreReadAsTheyAreWritten) {
  const CommitTime minute(Micros("2026-12-22T03:57:00Z"));
  for (const char* text :
       {"2026-12-22 03:57", "2026-12-22T03:57", "2026-12-22 03:57Z", "2026-12-22 03:57+00",
        "2026-12-22 03:57:00", "2026-12-22 03:57:00 UTC", "2026-12-22t03:57:00z",
        "2026-12-22 05:57:00+02:00", "2026-12-22 05:57:00 +0200", "2026-12-21 22:57:00.000-05"}) {
    EXPECT_EQ(TimeOf(text), minute) << text;
  }
}

TEST(PlaceText, AgoIsCountedFromNow) {
  constexpr int64_t kSecond = 1'000'000;
  constexpr int64_t kHour = 3600 * kSecond;
  const std::pair<const char*, int64_t> ago[] = {
      {"now", 0},          {"-30s", 30 * kSecond}, {"-1h30m", kHour + kHour / 2},
      {"-1d", 24 * kHour}, {"-2d12h", 60 * kHour}, {"-1.5d", 36 * kHour}};
  for (const auto& [text, micros] : ago) {
    EXPECT_EQ(TimeOf(text), CommitTime(kNow - micros)) << text;
  }
}

TEST(PlaceText, AnLsnMayHaveSeparators) {
  for (const char* text : {"12345", "12,345", " 12345 "}) {
    const auto place = PlaceFromText(text, kNow);
    ASSERT_TRUE(place.ok()) << text;
    EXPECT_EQ(std::get<Lsn>(*place), Lsn(12345)) << text;
  }
}

TEST(PlaceText, WhatCouldMeanSomethingElseIsRefused) {
  for (const char* text :
       {"", "0", "yesterday", "2026-12-22", "2026-13-01 00:00", "22.12.2026 03:57", "-30", "30s",
        "-0s", "-inf", "-d", "-1d5", "-2d-1h", "--5s", "infinite-future", "-1h 30", "1e3"}) {
    const auto place = PlaceFromText(text, kNow);
    EXPECT_TRUE(absl::IsInvalidArgument(place.status())) << text;
  }
}

}  // namespace
}  // namespace hexad::compute
