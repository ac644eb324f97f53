// Histories as bytes: they come back as they were, and a branch costs what is its own.
#include "quorum/log/path_codec.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "rapidcheck.h"
#include "rapidcheck/gtest.h"

namespace hexad::quorum {
namespace {

constexpr TimelineId kA{0xa};

// A volume that commits and goes back, again and again.
class Backtracks {
 public:
  // The head goes on to `wrote` LSNs more, and is left `back` LSNs before that.
  void Next(uint64_t wrote, uint64_t back) {
    const Lsn end = path_.path.newest().first_lsn.Plus(wrote);
    const Lsn to = path_.path.NewestAtOrBelow(Lsn(end.value() - std::min(back, end.value() - 1)));
    const EpochId epoch{path_.path.epoch().number + 1, 0x7f00000000000000 + wrote};
    const Lsn tail = to.IsNone() ? to : path_.path.NewestAtOrBelow(to);
    auto next = path_.TryBacktrack(path_, epoch, {to, tail}, end.Plus(1001), {end, end});
    ASSERT_TRUE(next.ok()) << next.status();
    path_ = *std::move(next);
  }
  const PgPath& path() const { return path_; }

 private:
  PgPath path_ = PgPath::Root(kA).Fork({1, 1}, Lsn(), Lsn(1), Lsn());
};

std::string Bytes(const PgPath& path) {
  std::string bytes;
  AppendHistory(bytes, path);
  return bytes;
}

RC_GTEST_PROP(PathCodec, WhatIsWrittenIsRead, ()) {
  Backtracks history;
  for (int i = *rc::gen::inRange(0, 40); i > 0; --i) {
    history.Next(*rc::gen::inRange<uint64_t>(1, 50), *rc::gen::inRange<uint64_t>(1, 4000));
  }
  const std::string bytes = Bytes(history.path());
  const auto read = ReadHistory(bytes);
  RC_ASSERT(read.ok());
  RC_ASSERT(*read == history.path());
  RC_ASSERT(Bytes(*read) == bytes);
  const auto cut = *rc::gen::inRange<size_t>(0, bytes.size());
  RC_ASSERT(!ReadHistory(bytes.substr(0, cut)).ok());
}

// Each branch with all of its steps would take 25 MB.
TEST(PathCodec, AThousandBranchesTakeLittleEach) {
  Backtracks nested;  // each backtrack undoes the last commit: the head gets longer and longer
  Backtracks same;    // each goes back to the beginning
  for (uint64_t i = 0; i < 1000; ++i) {
    nested.Next(10, 5);
    same.Next(10, UINT64_MAX);
  }
  EXPECT_EQ(nested.path().path.size(), 1002u);
  EXPECT_EQ(nested.path().branches.size(), 1000u);
  EXPECT_LT(Bytes(nested.path()).size(), 80'000u);
  EXPECT_LT(Bytes(same.path()).size(), 60'000u);
  const auto read = ReadHistory(Bytes(nested.path()));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, nested.path());
}

TEST(PathCodec, PathsThatAreToldAsAWholeShareTheirStepsAllTheSame) {
  Backtracks history;
  for (uint64_t i = 0; i < 50; ++i) history.Next(10, 5);
  PathReader reader;
  const auto read = [&reader](const Path& path) {
    std::vector<Lsn> tails;
    tails.reserve(path.closed().size());
    for (size_t i = 0; i < path.closed().size(); ++i) tails.push_back(path.closed()[i].tail);
    return *reader.Read(0, 0, path.steps(), tails);
  };
  const Path head = read(history.path().path);
  std::vector<Branch> branches;
  for (const Branch& branch : history.path().branches) {
    branches.push_back({read(branch.path), branch.end, branch.left_by});
  }
  EXPECT_EQ(Bytes({head, std::move(branches)}), Bytes(history.path()));
}

TEST(PathCodec, WhatIsNoHistoryIsRefused) {
  for (const std::string& bytes :
       {std::string(), std::string(1, '\0'), std::string(20, '\xff'), std::string("\x01\x02", 2)}) {
    EXPECT_FALSE(ReadHistory(bytes).ok());
  }
}

}  // namespace
}  // namespace hexad::quorum
