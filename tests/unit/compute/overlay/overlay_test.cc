#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <set>
#include <thread>

#include "files/overlay/control/overlay_control.h"
#include "quorum/base/prng.h"
#include "quorum/log/path_fold.h"
#include "tests/unit/compute/overlay/overlay_fixture.h"
#include "tests/unit/source_text.h"

namespace hexad::compute::overlay {
namespace {

using testing::HasSubstr;

constexpr uint64_t kSegment = 1 << 20;

absl::StatusOr<uint64_t> MoveTo(ToyOverlay& overlay, std::shared_ptr<Base> base, uint64_t redo) {
  return MoveBase(overlay.tree, {std::move(base), overlay.tree.next_ino(), WalLsn(redo),
                                 WalLsn(redo), WalLsn(redo + 1), kToyData});
}

// The overlay against strings in a map. Files stay open after they have lost their names.
class OverlayModel {
 public:
  explicit OverlayModel(uint64_t seed) : random_(seed) {
    for (int i = 0; i < 4; ++i) {
      const std::string bytes = Bytes();
      const uint64_t hole = Offset();
      volume_.Write(Path(i), hole, bytes);
      names_[Path(i)] = std::make_shared<std::string>(std::string(hole, '\0') + bytes);
    }
    overlay_.emplace(volume_.Snapshot());
  }

  void Step() {
    const std::string path = Path(random_.Below(6));
    const std::string other = Path(random_.Below(6));
    const bool exists = names_.contains(path);
    if (random_.OneIn(30)) {
      ASSERT_TRUE(MoveTo(*overlay_, volume_.Snapshot(), 0).ok());
    } else if (random_.OneIn(25)) {
      ASSERT_EQ(overlay_->Remove(path), exists ? 0 : ENOENT);
      names_.erase(path);
    } else if (random_.OneIn(25)) {
      ASSERT_EQ(overlay_->Rename(path, other), exists ? 0 : ENOENT);
      if (exists && path != other) names_[other] = std::move(names_.extract(path).mapped());
    } else if (random_.OneIn(4) || open_.empty()) {
      if (!exists) names_[path] = std::make_shared<std::string>();
      if (!exists) overlay_->InoOf(path);
      open_.emplace_back(overlay_->Open(path).value.ino, names_[path]);
    } else {
      const auto at = open_.begin() + static_cast<ptrdiff_t>(random_.Below(open_.size()));
      Use(at->first, *at->second);
      if (!random_.OneIn(4)) return;
      overlay_->tree.Forget(at->first, 1);
      open_.erase(at);
    }
  }

  void RemoveAll() {
    for (const auto& [path, bytes] : names_) {
      EXPECT_TRUE(overlay_->tree.Read(overlay_->InoOf(path), 0, 1 << 20).value == *bytes) << path;
      EXPECT_EQ(overlay_->Remove(path), 0);
    }
    for (const auto& [ino, bytes] : open_) overlay_->tree.Forget(ino, 1);
    EXPECT_EQ(overlay_->store->bytes(), 0u);
    EXPECT_TRUE(std::filesystem::is_empty(overlay_->directory));
  }

 private:
  static std::string Path(uint64_t i) {
    return absl::StrCat(i % 2 ? "pg/base/1/" : "pg/other/", i);
  }
  uint64_t Offset() {
    return (random_.Below(5) * kBlockBytes) + (random_.OneIn(2) ? 0 : random_.Below(kBlockBytes));
  }
  std::string Bytes() {
    std::string bytes(std::max<uint64_t>(1, Offset() / (1 + random_.Below(2))),
                      static_cast<char>(random_.Next()));
    bytes.back() = 'e';
    return bytes;
  }
  void Use(Ino ino, std::string& expected) {
    const uint64_t offset = Offset();
    if (random_.OneIn(4)) {
      ASSERT_EQ(overlay_->Resize(ino, offset), 0);
      expected.resize(offset);
    } else if (random_.OneIn(2)) {
      const std::string bytes = Bytes();
      ASSERT_EQ(overlay_->tree.Write(ino, offset, bytes), 0);
      expected.resize(std::max<size_t>(expected.size(), offset + bytes.size()));
      expected.replace(offset, bytes.size(), bytes);
    }
    ASSERT_EQ(overlay_->tree.Describe(ino).value.size, expected.size());
    const uint64_t from = Offset();
    const uint64_t size = Offset();
    const Answer<std::string> read = overlay_->tree.Read(ino, from, size);
    ASSERT_EQ(read.error, 0);
    ASSERT_TRUE(read.value == expected.substr(std::min<size_t>(from, expected.size()), size));
  }

  Prng random_;
  ToyVolume volume_;
  std::optional<ToyOverlay> overlay_;
  std::map<std::string, std::shared_ptr<std::string>> names_;
  std::vector<std::pair<Ino, std::shared_ptr<std::string>>> open_;
};

TEST(Overlay, BehavesLikeAMapOfStrings) {
  const uint64_t seeds = std::getenv("HEXAD_LONG") != nullptr ? 1000 : 100;
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    OverlayModel model(seed);
    for (int step = 0; step < 100 && !HasFailure(); ++step) model.Step();
    model.RemoveAll();
  }
}

TEST(Overlay, ASlowReadDelaysNoOtherAndAFailedOneIsAnError) {
  ToyVolume volume;
  volume.Write("pg/file", 0, std::string(3 * kBlockBytes, 'a'));
  std::atomic<bool> stalls = false;
  std::promise<void> stalled;
  std::promise<bool> outcome;
  ToyOverlay overlay(volume.Snapshot([&] {
    if (!stalls.exchange(false)) return true;
    stalled.set_value();
    return outcome.get_future().get();
  }));
  const Ino ino = overlay.InoOf("pg/file");
  stalls = true;
  std::thread slow([&] { EXPECT_EQ(overlay.tree.Write(ino, 1, "b"), EIO); });
  stalled.get_future().wait();
  EXPECT_EQ(overlay.tree.Read(ino, kBlockBytes, 2).value, "aa");
  EXPECT_EQ(overlay.tree.Write(ino, (2 * kBlockBytes) + 1, "c"), 0);
  outcome.set_value(false);
  slow.join();
  EXPECT_EQ(overlay.tree.Read(ino, 0, 2).value, "aa");
}

TEST(Overlay, ALostLocalFileIsAnError) {
  ToyVolume volume;
  ToyOverlay overlay(volume.Snapshot());
  const Ino ino = overlay.InoOf("file");
  ASSERT_EQ(overlay.tree.Write(ino, 0, "a"), 0);
  overlay.store->Delete(ino);
  EXPECT_EQ(overlay.tree.Write(ino, kBlockBytes, "b"), EIO);
  EXPECT_EQ(overlay.tree.Read(ino, 0, 1).error, EIO);
}

TEST(Overlay, AMoveCopiesOnlyWhatTheStandbyCanNeed) {
  const auto segment = [](int n) { return absl::StrCat("pg/pg_wal/00000001000000000000000", n); };
  ToyVolume volume;
  for (int n = 1; n <= 3; ++n) {
    volume.Write(segment(n), 0, "wal");
    volume.Resize(segment(n), kSegment);
  }
  volume.Write("pg/base/1/2", 0, RelationPage(5, 1) + RelationPage(5, 2));
  volume.Write("pg/base/1/2_vm", 0, "old");
  volume.Resize("pg/base/1/3", uint64_t{1} << 50);
  volume.Write("pg/base/1/5", 0, RelationPage(5, 1));
  std::shared_ptr<Base> first = volume.Snapshot();
  ToyOverlay overlay(first);
  const std::weak_ptr<Base> released = std::exchange(first, nullptr);
  volume.Write("pg/base/1/2_vm", 0, "new");
  volume.Resize("pg/base/1/2", kBlockBytes);
  volume.Make("pg/base/1/4");
  const Ino dropped = overlay.Open("pg/base/1/5").value.ino;  // and never closed
  ASSERT_EQ(overlay.Resize(dropped, 0), 0);
  ASSERT_EQ(overlay.Remove("pg/base/1/5"), 0);

  ASSERT_TRUE(MoveTo(overlay, volume.Snapshot(), (2 * kSegment) + 100).ok());
  EXPECT_TRUE(released.expired());
  EXPECT_EQ(overlay.store->bytes(), 3 * kBlockBytes);
  EXPECT_EQ(overlay.tree.Read(overlay.InoOf(segment(2)), 0, 3).value, "wal");
  EXPECT_EQ(overlay.tree.Read(overlay.InoOf("pg/base/1/2_vm"), 0, 3).value, "old");
  EXPECT_TRUE(overlay.tree.Read(overlay.InoOf("pg/base/1/2"), kBlockBytes, kBlockBytes).value ==
              RelationPage(5, 2));
  EXPECT_EQ(overlay.Open("pg/base/1/4").error, ENOENT);
}

TEST(Overlay, ARelationThatTheBaseLacksIsCopiedOnlyAtTheSecondMove) {
  ToyVolume volume;
  volume.Write("pg/base/1/2", 0, RelationPage(5, 1));
  ToyOverlay overlay(volume.Snapshot());
  volume.Remove("pg/base/1/2");
  for (const uint64_t local_bytes : {uint64_t{0}, kBlockBytes}) {
    ASSERT_TRUE(MoveTo(overlay, volume.Snapshot(), 9).ok());
    EXPECT_EQ(overlay.store->bytes(), local_bytes);
    const Answer<std::string> read =
        overlay.tree.Read(overlay.InoOf("pg/base/1/2"), 0, kBlockBytes);
    EXPECT_TRUE(read.value == RelationPage(5, 1));
  }
}

TEST(Overlay, KeepsPagesWithoutAnLsn) {
  ToyVolume volume;
  volume.Write("pg/global/7", 0, RelationPage(5, 1) + RelationPage(5, 1));
  ToyOverlay overlay(volume.Snapshot());
  ASSERT_EQ(
      overlay.tree.Write(overlay.InoOf("pg/global/7"), 0, RelationPage(0, 2) + RelationPage(5, 1)),
      0);
  EXPECT_EQ(MoveTo(overlay, volume.Snapshot(), 9).value(), 1u);
  EXPECT_TRUE(overlay.tree.Read(overlay.InoOf("pg/global/7"), 0, kBlockBytes).value ==
              RelationPage(0, 2));
}

TEST(Overlay, ItsDirectoryHasOneUserAndNoOtherFiles) {
  ToyVolume volume;
  const ToyOverlay overlay(volume.Snapshot());
  EXPECT_THAT(LocalStore::Create(overlay.directory).status().ToString(),
              HasSubstr("another overlay"));
  const std::string other = overlay.directory + "-other";
  std::filesystem::create_directory(other);
  std::ofstream(other + "/2.blocks") << "stale";
  std::ofstream(other + "/notes") << "mine";
  EXPECT_THAT(LocalStore::Create(other).status().ToString(), HasSubstr("it contains notes"));
  EXPECT_TRUE(std::filesystem::remove(other + "/notes"));
  EXPECT_TRUE(LocalStore::Create(other).ok());
  EXPECT_TRUE(std::filesystem::is_empty(other));
  std::filesystem::remove_all(other);
}

TEST(OverlayRules, BlockSetEqualsAPlainSet) {
  Prng random(1);
  BlockSet set;
  std::set<uint64_t> expected;
  for (int step = 0; step < 3000; ++step) {
    const uint64_t first = random.Below(30);
    const BlockRange range{first, first + random.Below(6)};
    const bool adds = random.OneIn(2);
    adds ? set.Add(range) : set.Remove(range);
    for (uint64_t block = range.first; block < range.end; ++block) {
      adds ? (void)expected.insert(block) : (void)expected.erase(block);
    }
    ASSERT_EQ(set.count(), expected.size());
    for (uint64_t block = 0; block < 40; ++block)
      ASSERT_EQ(set.Contains(block), expected.contains(block));
  }
}

TEST(OverlayRules, OnlyMainForksFollowTheBase) {
  for (const char* path :
       {"a/b/base/5/16384", "a/b/base/5/16384.12", "a/b/global/1262",
        "a/b/pg_tblspc/16400/PG_15_202209061/5/16401", "space/PG_17_202406281/5/9"}) {
    EXPECT_EQ(KindOf(path, "a/b"), FileKind::kRelation) << path;
  }
  for (const char* path :
       {"a/b/base/5/16384_vm", "a/b/base/5/16384_fsm.1", "a/b/base/5/16384_init",
        "a/b/base/5/t3_16384", "a/b/base/5/16384.", "a/b/base/5/PG_VERSION", "a/b/pg_xact/0000",
        "a/b/pg_multixact/offsets/0000", "a/b/base/pgsql_tmp/1", "copy/base/5/16384",
        "copy/global/1262", "1", "", "a/b/pg_wal/00000002.history",
        "a/b/pg_wal/000000010000000000000001.partial"}) {
    EXPECT_EQ(KindOf(path, "a/b"), FileKind::kOther) << path;
  }
  EXPECT_EQ(KindOf("a/b/pg_wal/0000000100000002000000FF", "a/b"), FileKind::kWalSegment);
}

TEST(OverlayRules, WalPositionsHaveTwoHalves) {
  const uint64_t start = (uint64_t{2} << 32) + (0xff * kSegment);
  const auto needs = [](uint64_t redo, uint64_t message) {
    return NeedsWalSegment("0000000100000002000000FF", kSegment, WalLsn(redo), WalLsn(message));
  };
  EXPECT_TRUE(needs(start + kSegment - 1, start + kSegment));
  EXPECT_FALSE(needs(start + kSegment, start + kSegment + 1));
  EXPECT_TRUE(needs(1, start + 1));
  EXPECT_FALSE(needs(1, start));
  EXPECT_EQ(PageLsn(std::string("\2\0\0\0\1\0\0\0", 8)), WalLsn((uint64_t{2} << 32) + 1));
}

TEST(OverlayRules, EveryBacktrackAfterTheFirstBaseCounts) {
  // Epoch N issues LSNs from 100 * N.
  quorum::PgPath history = quorum::PgPath::Root(TimelineId(7));
  EpochId epoch;
  const auto reopen = [&](uint64_t vdl) {
    ++epoch.number;
    history = history.Fork(epoch, Lsn(vdl), Lsn(uint64_t{100} * epoch.number), Lsn());
  };
  const auto backtrack = [&](const quorum::PgPath& target, uint64_t to, uint64_t vdl) {
    ++epoch.number;
    const Lsn first(uint64_t{100} * epoch.number);
    history =
        history.TryBacktrack(target, epoch, {Lsn(to), Lsn()}, first, {Lsn(vdl), Lsn()}).value();
  };
  reopen(0);
  backtrack(history, 120, 150);
  const FirstBase first{TimelineId(7), Lsn(200), Lsn(210)};
  for (const uint64_t vdl : {250, 350, 450}) reopen(vdl);
  history = quorum::FoldedBefore(history, epoch);
  EXPECT_FALSE(WasBacktracked(first, history));
  EXPECT_TRUE(WasBacktracked({TimelineId(8), Lsn(200), Lsn(210)}, history));
  backtrack(history, 520, 550);
  EXPECT_TRUE(WasBacktracked(first, history));
  backtrack(quorum::PgPath::Of(history.branches.back()), 550, 650);
  EXPECT_TRUE(WasBacktracked(first, history));
}

TEST(OverlayRules, AParentsBacktrackBeforeTheCloneDoesNotCount) {
  quorum::PgPath history = quorum::PgPath::Root(TimelineId(7)).Fork({1, 1}, Lsn(), Lsn(1), Lsn());
  history = history.TryBacktrack(history, {2, 2}, {Lsn(20), Lsn()}, Lsn(200), {Lsn(50), Lsn()})
                ->TryClone(TimelineId(8), {Lsn(20), Lsn()})
                ->Fork({1, 1}, Lsn(20), Lsn(21), Lsn());
  EXPECT_FALSE(WasBacktracked({TimelineId(8), Lsn(21), Lsn(30)}, history));
}

// The fixture is the start of a file that PostgreSQL 15's initdb wrote.
TEST(OverlayControlFile, ReadsARealFileAndRejectsAnyDamage) {
  const std::string bytes = ReadFile("tests/fuzz/seeds/overlay_pg_control");
  const ControlFile control = ParseControlFile(bytes).value();
  EXPECT_EQ(control.state, ServerState::kShutDown);
  EXPECT_EQ(control.redo, WalLsn(0x1500718));
  EXPECT_EQ(control.system_id, 7724766310620505980u);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] ^= 1;
    EXPECT_FALSE(ParseControlFile(damaged).ok()) << i;
    EXPECT_FALSE(ParseControlFile(bytes.substr(0, i)).ok()) << i;
  }
  EXPECT_TRUE(ParseControlFile(ControlFileBytes(ServerState::kInProduction, 1, 1700)).ok());
  EXPECT_TRUE(ParseControlFile(ControlFileBytes(ServerState::kInProduction, 1, 1800)).ok());
  EXPECT_TRUE(absl::IsUnimplemented(
      ParseControlFile(ControlFileBytes(ServerState::kInProduction, 1, 1201)).status()));
  EXPECT_FALSE(ParseControlFile(ControlFileBytes(static_cast<ServerState>(7), 1)).ok());
}

TEST(OverlayControl, ResponsesSurviveTheSocketAndBadOnesAreErrors) {
  const OverlayStatus status{
      Lsn(1),
      Duration::Millis(2),
      3,
      4,
      false,
      true,
      Candidate{Lsn(5), {6, ServerState::kInProduction, WalLsn(8), WalLsn(7)}, true}};
  const std::string line = FormatResponse(status);
  EXPECT_EQ(FormatResponse(ParseResponse(line)), line);
  EXPECT_EQ(ParseResponse(FormatResponse(absl::UnavailableError("no\nquorum"))).status(),
            absl::UnavailableError("no quorum"));
  for (const char* bad : {"", "ok", "ok base_lsn=1", "error 0 fine", "error 99 x", "ok a=b"}) {
    EXPECT_TRUE(absl::IsInternal(ParseResponse(bad).status())) << bad;
  }
  EXPECT_TRUE(
      absl::IsUnavailable(OverlayClient("tests/none").Status(Duration::Seconds(1)).status()));
}

}  // namespace
}  // namespace hexad::compute::overlay
