// Merged log objects, the saved catalog, refreshes, and what a listing reveals.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replication/backup/maintenance.h"
#include "replication/core/log_bundler.h"
#include "replication/core/refresh.h"
#include "tests/unit/replication/made_series.h"

namespace hexad::backup {
namespace {

using follow::MadeCommits;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Remedy = Diagnosis::Remedy;

constexpr Duration kEndless = Duration::Seconds(1000);

// Counts requests as S3 would: a listing has a page for each 1,000 names.
struct CountingStore : MemoryObjectStore {
  explicit CountingStore(const MemoryObjectStore& shared) : MemoryObjectStore(shared) {}

  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override {
    requests += names.size();
    return MemoryObjectStore::Get(names);
  }
  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view)> visit) override {
    return ListAfter(directory, "", visit);
  }
  absl::Status ListAfter(const std::string& directory, const std::string& after,
                         absl::FunctionRef<void(std::string_view)> visit) override {
    size_t names = 0;
    ++requests;
    return MemoryObjectStore::List(directory, [&](std::string_view name) {
      if (name <= after) return;
      if (++names % 1000 == 0) ++requests;
      visit(name);
    });
  }

  size_t requests = 0;
};

// Stores one commit as the archiver does.
void CommitAndMerge(MadeSeries& s, LogBundler& bundler) {
  const Commits commits = MadeCommits(*s.position, s.position->read_to.value() + 1);
  s.Log(commits.last.lsn.value());
  if (const auto bundle = bundler.Add(commits)) {
    s.store.objects()[s.reader.FullName(PathOf(bundle->name))] = bundle->bytes;
  }
}

MaintenancePass BeginPass(const MadeSeries& s, Duration keep, CommitTime now = CommitTime(1)) {
  return MaintenancePass::Begin(s.reader, keep, now).value();
}

TEST(ArchiveMerge, TheSmallObjectsServeUntilTheyAreDeleted) {
  MadeSeries s;
  LogBundler bundler({.min_objects = 2, .max_objects = 4});
  for (int i = 0; i < 5; ++i) CommitAndMerge(s, bundler);
  const Plan plan = s.catalog().PlanFor(Lsn(105)).value();
  ASSERT_EQ(plan.log.size(), 2u);
  EXPECT_EQ(s.catalog().Without(PathOf(plan.log.front())).PlanFor(Lsn(105))->log.size(), 5u);
  EXPECT_EQ(s.ExpireAllBut(1000).log_objects, 4u);
  EXPECT_THAT(s.Replayed(105), ElementsAre(100, 101, 102, 103, 104, 105));
  EXPECT_EQ(s.StateAt(TimeOf(102)), 102u);
  EXPECT_EQ(s.catalog().Ranges().size(), 1u);
}

TEST(ArchiveMerge, TheSmallObjectsOfATornOneAreKept) {
  MadeSeries s;
  LogBundler bundler({.min_objects = 2, .max_objects = 4});
  for (int i = 0; i < 9; ++i) CommitAndMerge(s, bundler);
  const std::string torn = PathOf(s.catalog().PlanFor(Lsn(109)).value().log.front());
  s.store.objects().at(s.reader.FullName(torn)).pop_back();
  DeletionDelay at_once{Duration()};
  EXPECT_THAT(BeginPass(s, kEndless).Expire(at_once, {}).status().message(), HasSubstr(torn));
  EXPECT_EQ(s.catalog().covered().size(), 4u) << "those of the intact one are deleted";
  EXPECT_TRUE(s.catalog().Without(torn).CanRestore(Lsn(109)));
}

TEST(ArchiveMerge, AMergedObjectEndsAtAJumpAndAtItsLimits) {
  LogBundler bundler({.min_objects = 2, .max_span = Duration::Micros(25)});
  for (uint64_t lsn = 100; lsn < 103; ++lsn)
    EXPECT_FALSE(bundler.Add(MadeCommits(At(lsn), lsn + 1)));
  EXPECT_EQ(bundler.Add(MadeCommits(At(103), 104)).value().name, NameOf(MadeCommits(At(100), 103)));
  EXPECT_FALSE(bundler.Add(MadeCommits(At(105), 106))) << "one object is not merged";
  EXPECT_FALSE(bundler.Add(MadeCommits(At(106), 107)));
  EXPECT_EQ(bundler.Add(MadeCommits(At(200), 201)).value().bytes,
            EncodeLog(MadeCommits(At(105), 107)));
}

// One LSN stands for a second.
TEST(ArchiveMerge, AWeekOfABusyVolumeHasFewObjectsAndIsPlannedWithFewRequests) {
  constexpr int kHour = 3600;
  constexpr int kHours = 7 * 24;
  const Duration keep = Duration::Micros(TimeOf(uint64_t{kHours} * kHour).value());
  MadeSeries s;
  LogBundler bundler({});
  DeletionDelay delay(Duration::Seconds(kHour));
  size_t most_objects = 0;
  for (int hour = 1; hour <= kHours; ++hour) {
    for (int second = 0; second < kHour; ++second) CommitAndMerge(s, bundler);
    if (hour % 6 == 0) s.Image();
    most_objects = std::max(most_objects, s.store.objects().size());
    if (hour == kHours) break;  // just before a pass
    const MaintenancePass pass = BeginPass(s, keep);
    ASSERT_TRUE(pass.SaveCatalog().ok());
    ASSERT_TRUE(pass.Expire(delay, Instant() + Duration::Seconds(kHour) * hour).ok());
  }
  EXPECT_LE(most_objects, 10'000u);
  CountingStore counted(s.store);
  const Catalog quick = SeriesReader(counted, s.reader.series()).ReadCatalogQuickly().value();
  EXPECT_EQ(counted.requests, 7u);
  EXPECT_EQ(quick.Ranges(), s.catalog().Ranges());
  EXPECT_EQ(quick.Ranges().front().first_state, Lsn(100));
}

TEST(ArchiveCatalog, ADamagedOneIsReplacedByAListing) {
  MadeSeries s;
  s.Log(103);
  ASSERT_TRUE(BeginPass(s, kEndless).SaveCatalog().ok());
  s.Log(106);
  EXPECT_EQ(s.reader.ReadCatalogQuickly().value().log(), s.catalog().log());
  s.store.objects().at(s.reader.FullName(kCatalogPath)).pop_back();
  EXPECT_EQ(s.reader.ReadCatalogQuickly().value().log(), s.catalog().log());
}

TEST(ArchiveCatalog, AnIdlePeriodRestoresOnlyAtTheEndOfTheLog) {
  MadeSeries s;
  s.Log(103);
  Catalog catalog = s.catalog();
  catalog.NoteCaughtUp({Lsn(104), CommitTime(9000)});
  EXPECT_FALSE(catalog.Locate(CommitTime(5000)).has_value()) << "the last object is lost";
  catalog.NoteCaughtUp({Lsn(103), CommitTime(5000)});
  EXPECT_EQ(catalog.Locate(CommitTime(5000)).value().state, Lsn(103));
  EXPECT_FALSE(catalog.Locate(CommitTime(5001)).has_value());
}

TEST(ArchiveCatalog, AClockThatWentBackShowsInTheNames) {
  std::string bytes;
  for (const auto& [lsn, time] : {std::pair(101, 1010), {102, 5000}, {103, 2000}, {104, 6000}}) {
    follow::WithRecord({static_cast<uint64_t>(lsn), static_cast<uint64_t>(lsn - 1)}, 0, 1,
                       [&](quorum::RecordView record) {
                         record.commit_time = CommitTime(time);
                         EncodeRecord(record, bytes);
                       });
  }
  const LogPosition last{follow::kMadeTimeline, Lsn(104), CommitTime(6000), Lsn(104)};
  Listing listing;
  for (const Commits& part :
       SplitWhereTimeFalls({At(100), last, TimeOf(101), {BytesRef::Own(bytes)}, bytes.size()})) {
    listing.log.push_back(NameOf(part));
    EXPECT_TRUE(DecodeLog(NameOf(part), EncodeLog(part)).ok());
  }
  const Catalog catalog(listing);
  ASSERT_EQ(catalog.log().size(), 2u);
  for (const int64_t time : {3000, 5500}) {
    EXPECT_EQ(catalog.FindClockStep(Lsn(103), CommitTime(2000), CommitTime(time)),
              &catalog.log().front());
  }
  EXPECT_EQ(catalog.FindClockStep(Lsn(101), CommitTime(1010), CommitTime(1500)), nullptr);
  EXPECT_EQ(catalog.FindClockStep(Lsn(104), CommitTime(6000), CommitTime(6000)), nullptr);
}

TEST(ArchiveDiagnosis, NamesWhatIsLostAndItsRemedy) {
  MadeSeries s;
  const std::string first = s.Log(103);
  const std::string last = s.Log(106);
  ASSERT_TRUE(CreateSnapshot(s.reader, "weekly", Lsn(102)).ok());
  const auto diagnose = [&] { return BeginPass(s, kEndless).Diagnose(s.position->read_to); };
  const auto without = [&](const std::string& name) {
    auto object = s.store.objects().extract(name);
    const Diagnosis found = diagnose();
    s.store.objects().insert(std::move(object));
    return found;
  };
  EXPECT_EQ(diagnose().defect, "");
  EXPECT_EQ(without(last).remedy, Remedy::kStoreLog);
  EXPECT_EQ(without(first).remedy, Remedy::kStoreImage);
  EXPECT_EQ(without(s.last_chunk).remedy, Remedy::kStoreImage);
  EXPECT_THAT(without(s.last_chunk).defect, HasSubstr(s.last_chunk));
  s.Image();
  const Diagnosis healed = without(first);
  EXPECT_EQ(healed.remedy, Remedy::kNone);
  EXPECT_EQ(healed.gaps, 1u);
  EXPECT_EQ(healed.defect, "snapshot weekly cannot be restored");
}

TEST(ArchiveDiagnosis, WhatHasExpiredAfterASnapshotIsNoGap) {
  MadeSeries s;
  s.Log(101);
  ASSERT_TRUE(CreateSnapshot(s.reader, "old", Lsn(101)).ok());
  for (uint64_t lsn = 102; lsn <= 109; ++lsn) {
    s.Log(lsn);
    s.Image();
  }
  s.ExpireAllBut(1);
  ASSERT_EQ(s.catalog().Ranges().size(), 2u);
  const Diagnosis found = BeginPass(s, Duration::Micros(10)).Diagnose(Lsn(109));
  EXPECT_EQ(found.gaps, 0u);
  EXPECT_EQ(found.restorable_from, s.catalog().Ranges().back().from);
}

TEST(ArchiveDiagnosis, TheImageBeforeBrokenOnesDoesNotExpire) {
  MadeSeries s;
  for (uint64_t lsn = 101; lsn <= 105; ++lsn) {
    s.Log(lsn);
    s.Image();
    s.store.objects().erase(s.last_chunk);
  }
  s.ExpireAllBut(0);
  EXPECT_EQ(s.reader.TakeInventory().value().Intact().PlanFor(Lsn(105)).value().image.lsn,
            Lsn(100));
}

TEST(ArchiveExpiry, KeepsWhatABacktrackSinceTheListingNeeds) {
  MadeSeries s;
  for (uint64_t lsn = 110; lsn <= 170; lsn += 10) {
    s.Log(lsn);
    s.Image();
    if (lsn == 120) s.store.objects().erase(s.last_chunk);
  }
  const MaintenancePass pass = BeginPass(s, Duration());
  s.Backtrack(125, 180, TimeOf(180).value());
  DeletionDelay at_once{Duration()};
  EXPECT_GT(pass.Expire(at_once, {}).value().images, 0u);
  EXPECT_FALSE(s.catalog().CanRestore(Lsn(105)));
  const Catalog intact = s.reader.TakeInventory().value().Intact();
  EXPECT_EQ(intact.PlanFor(Lsn(125)).value().image.lsn, Lsn(110));
  EXPECT_EQ(s.catalog().PlanFor(Lsn(125)).value().image.lsn, Lsn(120)) << "its chunk may return";
}

void LogAndImageUpTo(MadeSeries& s, uint64_t last) {
  for (uint64_t lsn = 110; lsn <= last; lsn += 10) {
    s.Log(lsn);
    s.Image();
  }
}

TEST(ArchiveExpiry, KeepsThePartsOfAMergedObjectThatANewBacktrackNeeds) {
  MadeSeries s;
  LogBundler bundler({.min_objects = 2, .max_objects = 4});
  for (int i = 0; i < 5; ++i) CommitAndMerge(s, bundler);
  LogAndImageUpTo(s, 160);
  const std::string merged = PathOf(s.catalog().PlanFor(Lsn(103)).value().log.front());
  const MaintenancePass pass = BeginPass(s, Duration());
  s.Backtrack(103, 170, TimeOf(170).value());
  DeletionDelay at_once{Duration()};
  EXPECT_GT(pass.Expire(at_once, {}).value().log_objects, 0u);
  EXPECT_TRUE(s.catalog().Without(merged).CanRestore(Lsn(103))) << "nobody has read it yet";
  s.ExpireAllBut(0);
  EXPECT_TRUE(s.catalog().covered().empty()) << "the next pass reads it";
  EXPECT_THAT(s.Replayed(103), ElementsAre(100, 101, 102, 103));
}

TEST(ArchiveExpiry, DeletesNothingIfTheEndOfTheLogCannotBeListed) {
  struct FailingStore : MemoryObjectStore {
    explicit FailingStore(const MemoryObjectStore& shared) : MemoryObjectStore(shared) {}
    absl::Status ListAfter(const std::string&, const std::string&,
                           absl::FunctionRef<void(std::string_view)>) override {
      return error;
    }
    absl::Status error = absl::UnavailableError("no answer");
  };
  MadeSeries s;
  LogAndImageUpTo(s, 160);
  const size_t objects = s.store.objects().size();
  FailingStore store(s.store);
  const SeriesReader series(store, s.reader.series());
  DeletionDelay at_once{Duration()};
  EXPECT_EQ(Expire(series, Duration(), at_once, {}).status(), store.error);
  EXPECT_EQ(s.store.objects().size(), objects);
  store.error = absl::UnimplementedError("the store ignores start-after");
  EXPECT_GT(Expire(series, Duration(), at_once, {}).value().images, 0u) << "or it never would";
}

TEST(ArchiveRefresh, EachObjectIsDueOnceInOneAndAHalfWindows) {
  const Duration keep = Duration::Micros(1000);
  for (const int64_t named : {0, 10'000, 10'777}) {
    std::vector<int64_t> due;
    for (int64_t now = 11'000; now < 20'000; now += LongestPassInterval(keep).micros()) {
      const CommitTime done(now - LongestPassInterval(keep).micros());
      if (RefreshSchedule(keep, done, {}, CommitTime(now)).IsDue(CommitTime(named)))
        due.push_back(now);
    }
    ASSERT_GE(due.size(), 5u);
    EXPECT_LE(due.front(), std::max<int64_t>(named, 10'750) + 1750);
    for (size_t i = 1; i < due.size(); ++i) EXPECT_EQ(due[i] - due[i - 1], 1500);
  }
  EXPECT_TRUE(RefreshSchedule(keep, {}, {}, CommitTime(2500)).IsDue(CommitTime(1000)));
  EXPECT_FALSE(RefreshSchedule(keep, {}, {}, CommitTime(2499)).IsDue(CommitTime(1000)));
  const CommitTime named(2000);
  const CommitTime ahead = RefreshSchedule(keep, {}, {}, CommitTime(1000)).Ahead(named);
  EXPECT_TRUE(RefreshSchedule(keep, CommitTime(1900), ahead, CommitTime(2025)).IsDue(named));
  EXPECT_FALSE(RefreshSchedule(keep, CommitTime(1900), {}, CommitTime(2025)).IsDue(named));
}

TEST(ArchiveRefresh, WhatWasStoredWhileNoPassRanMayBeOlderThanItsName) {
  const RefreshSchedule late(Duration::Micros(1000), CommitTime(1500), {}, CommitTime(2025));
  EXPECT_TRUE(late.IsDue(CommitTime(2000)));
  EXPECT_FALSE(late.IsDue(CommitTime(1750)));
}

TEST(ArchiveRefresh, ARestartRepeatsNoneUnlessTheWindowHasChanged) {
  MadeSeries s;
  s.Log(103);
  const Duration keep = Duration::Seconds(10);
  const CommitTime now(20'000'000);
  EXPECT_EQ(BeginPass(s, keep, now).Refresh().value(), 4u);
  EXPECT_EQ(BeginPass(s, keep, now).Refresh().value(), 0u);
  EXPECT_EQ(BeginPass(s, Duration::Seconds(9), now).Refresh().value(), 4u);
}

// The two log objects may be older than their names. The image's name has no time.
TEST(ArchiveRefresh, WithoutTheCatalogNoNameIsTrusted) {
  MadeSeries s;
  s.Log(103);
  const CommitTime now(TimeOf(103).value() + 1);
  const Duration keep = Duration::Micros(now.value());
  ASSERT_TRUE(BeginPass(s, keep, now).SaveCatalog().ok());  // and is interrupted
  EXPECT_EQ(BeginPass(s, keep, now).Refresh().value(), 2u);
  EXPECT_EQ(BeginPass(s, keep, now).Refresh().value(), 0u);
}

TEST(ArchiveRefresh, NeitherANewSeriesNorANewWindowRepeatsYoungObjects) {
  MadeSeries s;
  s.Log(103);
  EXPECT_EQ(BeginPass(s, kEndless, TimeOf(104)).Refresh().value(), 0u);
  ASSERT_TRUE(BeginPass(s, kEndless, TimeOf(104)).SaveCatalog().ok());
  EXPECT_EQ(BeginPass(s, Duration::Micros(TimeOf(104).value()), TimeOf(104)).Refresh().value(), 0u);
}

TEST(ArchiveRefresh, TheSmallObjectsOfALostOneAreDueAtOnce) {
  MadeSeries s;
  LogBundler bundler({.min_objects = 2, .max_objects = 4});
  const auto begin = [&] { return BeginPass(s, Duration::Seconds(10), CommitTime(20'000'000)); };
  const auto refresh = [&] {
    EXPECT_TRUE(begin().SaveCatalog().ok());  // and is interrupted
    return begin().Refresh().value();
  };
  for (int i = 0; i < 3; ++i) CommitAndMerge(s, bundler);
  ASSERT_EQ(refresh(), 6u);
  for (int i = 0; i < 2; ++i) CommitAndMerge(s, bundler);
  ASSERT_EQ(s.catalog().covered().size(), 4u);
  EXPECT_EQ(refresh(), 0u) << "a merge is no loss";

  const LogName merged = s.catalog().PlanFor(Lsn(105)).value().log.front();
  s.store.objects().erase(s.reader.FullName(PathOf(merged)));
  EXPECT_EQ(refresh(), 4u);
  EXPECT_EQ(refresh(), 0u);
}

TEST(ArchiveRefresh, DamageIsReportedUntilTheObjectIsBack) {
  MadeSeries s;
  std::string& chunk = s.store.objects().at(s.last_chunk);
  const std::string intact = std::exchange(chunk, std::string(kMaxStoredBytes + 1, 'x'));
  const auto refresh = [&] {
    return BeginPass(s, Duration::Seconds(10), CommitTime(20'000'000)).Refresh();
  };
  for (int pass = 0; pass < 2; ++pass)
    EXPECT_THAT(refresh().status().message(), HasSubstr(s.last_chunk));
  chunk = intact;
  EXPECT_EQ(refresh().value(), 1u);
  EXPECT_EQ(refresh().value(), 0u);
}

TEST(ArchiveRefresh, AnObjectThatWasMissingOnceIsTriedAgain) {
  MadeSeries s;
  const auto begin = [&] { return BeginPass(s, Duration::Seconds(10), CommitTime(20'000'000)); };
  MaintenancePass pass = begin();
  auto chunk = s.store.objects().extract(s.last_chunk);
  ASSERT_TRUE(pass.Refresh().ok());
  s.store.objects().insert(std::move(chunk));
  EXPECT_EQ(begin().Refresh().value(), 1u);
  EXPECT_EQ(begin().Refresh().value(), 0u);
}

TEST(ArchiveVerify, ASampleOfASmallSeriesReadsAllOfItsNewestPlan) {
  MadeSeries s;
  const std::string log = s.Log(103);
  EXPECT_THAT(VerifySample(s.reader, 7).value().problems, ElementsAre());
  s.store.objects()[log].pop_back();
  EXPECT_THAT(VerifySample(s.reader, 7).value().problems, ElementsAre(HasSubstr(log)));
}

}  // namespace
}  // namespace hexad::backup
