// The cache file on a real disk. It is beside this program, because /tmp may be a tmpfs.
#include "compute/cache/cache_file.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "compute/cache/disk_share.h"
#include "quorum/base/prng.h"
#include "quorum/log/record.h"

namespace hexad::compute {
namespace {

using testing::HasSubstr;

constexpr uint32_t kCachedPageBytes = 4096;
constexpr uint64_t kGigabyte = uint64_t{1} << 30;

// Odd pages do not compress.
CacheEntry EntryOf(uint32_t page) {
  std::string image = "a secret row";
  Prng prng(page);
  while (page % 2 == 1 && image.size() < kCachedPageBytes) AppendLe(image, prng.Next());
  image.resize(kCachedPageBytes, 'x');
  return {PageNo(page), Lsn(page + 100), BytesRef::Own(image)};
}

TEST(CacheEntryCodec, DecodesOnlyWhatItWroteForThatPageAndPosition) {
  CacheEntryCodec codec(CacheEntryCodec::RandomKey(), kCachedPageBytes);
  const auto decode = [&](uint32_t page, uint64_t position, std::string stored) {
    return codec.Decode(PageNo(page), position, stored);
  };
  for (const uint32_t page : {2, 3}) {
    std::string stored;
    EXPECT_LE(codec.Encode(EntryOf(page), 160, stored).bytes(), page == 2 ? 96u : 4128u);
    EXPECT_THAT(stored, testing::Not(HasSubstr("secret")));
    EXPECT_FALSE(decode(page + 2, 160, stored).has_value());
    EXPECT_FALSE(decode(page, 176, stored).has_value());
    for (size_t at = 0; at < stored.size(); ++at) {
      std::string flipped = stored;
      flipped[at] ^= 4;
      ASSERT_FALSE(decode(page, 160, flipped).has_value()) << at;
      ASSERT_FALSE(decode(page, 160, stored.substr(0, at)).has_value()) << at;
    }
    EXPECT_TRUE(decode(page, 160, stored).value().image == EntryOf(page).image);
    EXPECT_EQ(decode(page, 160, stored).value().page_lsn, Lsn(page + 100));
  }
}

TEST(CacheEntryCodec, PausesCompressionOnlyAfterSeveralPagesThatDoNotShrink) {
  CacheEntryCodec codec(CacheEntryCodec::RandomKey(), kCachedPageBytes);
  std::string stored;
  const auto skipped_after = [&](int random_pages) {
    for (int i = 0; i < random_pages; ++i) codec.Encode(EntryOf(3), stored.size(), stored);
    int skipped = 0;
    for (int i = 0; i < 100; ++i) {
      skipped += codec.Encode(EntryOf(2), stored.size(), stored).bytes() > kCachedPageBytes ? 1 : 0;
    }
    return skipped;
  };
  EXPECT_THAT(skipped_after(500), testing::AllOf(testing::Gt(0), testing::Le(32)));
  EXPECT_EQ(skipped_after(1), 0);
}

TEST(CacheEntryCodec, StoresARecordAsItCameAndDecodesItsPage) {
  CacheEntryCodec codec(CacheEntryCodec::RandomKey(), kCachedPageBytes);
  const CacheEntry whole = EntryOf(2);
  quorum::RecordView record;
  record.lsn = whole.page_lsn;
  record.page = whole.page;
  record.kind = quorum::RecordKind::kPageImage;
  record.payload = whole.image.view();
  std::string bytes;
  quorum::EncodeRecord(record, bytes);
  const auto round_trip = [&](PageNo page, const std::string& sent, quorum::PageForm form) {
    std::string stored;
    codec.Encode({page, whole.page_lsn, BytesRef::Own(sent), form}, 160, stored);
    return codec.Decode(page, 160, stored);
  };
  EXPECT_TRUE(round_trip(whole.page, bytes, quorum::PageForm::kRecord).value().image ==
              whole.image);
  EXPECT_FALSE(round_trip(PageNo(3), bytes, quorum::PageForm::kRecord).has_value());
  EXPECT_EQ(round_trip(PageNo(4), "", quorum::PageForm::kZeros).value().image.view(),
            std::string(kCachedPageBytes, '\0'));
}

TEST(CacheLimit, FilesShareATenthOfTheDisk) {
  const auto limit = [](std::vector<uint64_t> others) {
    return *CacheLimitOn({1200 * kGigabyte, 900 * kGigabyte, 0, std::move(others)}, {}) / kGigabyte;
  };
  EXPECT_EQ(limit({}), 120u);
  EXPECT_EQ(limit({kGigabyte, kGigabyte}), 118u);
  EXPECT_EQ(limit({120 * kGigabyte}), 60u) << "the other one then shrinks";
}

TEST(CacheLimit, GivesSpaceBackBeforeANodeIsLow) {
  const auto limit = [](uint64_t free, uint64_t own) {
    return CacheLimitOn({100 * kGigabyte, free * kGigabyte, own * kGigabyte}, 20 * kGigabyte);
  };
  EXPECT_EQ(*limit(50, 20), 20 * kGigabyte);
  EXPECT_EQ(*limit(8, 20), 19 * kGigabyte) << "a node is low at 4 GiB";
  EXPECT_TRUE(absl::IsResourceExhausted(limit(8, 1).status()));
  CacheDisk crowded{100 * kGigabyte, 15 * kGigabyte};
  EXPECT_EQ(*CacheLimitOn(crowded, {}), 3 * kGigabyte);
  crowded.is_in_pod = true;
  EXPECT_FALSE(CacheLimitOn(crowded, {}).ok());
}

class CacheFileTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kLimit = 4 << 20;

  void SetUp() override {
    directory_ = std::filesystem::read_symlink("/proc/self/exe").parent_path() / "cache-XXXXXX";
    ASSERT_NE(mkdtemp(directory_.data()), nullptr);
  }
  void TearDown() override {
    if (file_ != nullptr) file_->Stop(std::chrono::minutes(1));
    EXPECT_THAT(Parts(), testing::IsEmpty());
    EXPECT_TRUE(std::filesystem::remove(directory_));
  }

  void Start(const std::string& directory) {
    CacheFile::Listener listener;
    listener.reported = [this](CacheReport report) {
      const absl::MutexLock lock(&mutex_);
      (report.batch.has_value() ? report_ : survey_) = std::move(report);
    };
    listener.read = [this](const std::vector<CacheReadResult>& results) {
      const absl::MutexLock lock(&mutex_);
      result_ = results.at(0);
    };
    file_ = std::make_shared<CacheFile>(CacheFileOptions{directory, kLimit}, kCachedPageBytes,
                                        listener);
  }
  template <class T>
  T Await(std::optional<T>& arrived) {
    const absl::MutexLock lock(&mutex_);
    const auto has_arrived = [&] { return arrived.has_value(); };
    mutex_.AwaitWithTimeout(absl::Condition(&has_arrived), absl::Minutes(1));
    return std::exchange(arrived, std::nullopt).value();
  }
  CacheReport Append(uint32_t pages) {
    CacheBatch batch;
    for (uint32_t page = 0; page < pages; ++page) batch.entries.push_back(EntryOf(page));
    file_->Append(batch);
    return Await(report_);
  }
  bool Hits(const std::pair<PageNo, CacheSlot>& stored) {
    file_->Read({{1, stored.first, stored.second}});
    const std::optional<CacheEntry> entry = Await(result_).entry;
    EXPECT_TRUE(!entry.has_value() || entry->image == EntryOf(stored.first.value()).image);
    return entry.has_value();
  }
  std::vector<std::string> Parts() const {
    std::vector<std::string> parts;
    for (const auto& open : std::filesystem::directory_iterator("/proc/self/fd")) {
      std::error_code closed;
      if (read_symlink(open.path(), closed).parent_path() == directory_)
        parts.push_back(open.path());
    }
    return parts;
  }

  std::string directory_;
  std::shared_ptr<CacheFile> file_;
  absl::Mutex mutex_;
  std::optional<CacheReport> report_;
  std::optional<CacheReport> survey_;  // a report without a batch
  std::optional<CacheReadResult> result_;
};

TEST_F(CacheFileTest, KeepsTheNewestPagesWithinItsLimit) {
  Start(directory_);
  const CacheReport report = Append(4000);
  ASSERT_EQ(report.usage.problem, "");
  ASSERT_EQ(report.batch->size(), 4000u);
  EXPECT_FALSE(report.has_room);
  uint64_t on_disk = 0;
  for (const std::string& part : Parts()) on_disk += std::filesystem::file_size(part);
  EXPECT_EQ(on_disk, report.usage.bytes);
  EXPECT_THAT(on_disk, testing::AllOf(testing::Gt(kLimit / 4 * 3), testing::Le(kLimit)));
  for (const auto& stored : *report.batch) {
    ASSERT_EQ(Hits(stored), stored.second.position() >= report.oldest);
  }
}

TEST_F(CacheFileTest, DamageIsAMiss) {
  Start(directory_);
  const CacheReport::Stored stored = *Append(3).batch;
  std::fstream(Parts().at(0)) << "overwritten";
  std::filesystem::resize_file(Parts().at(0), stored.at(2).second.position() + 5);
  EXPECT_FALSE(Hits(stored[0]));
  EXPECT_TRUE(Hits(stored[1]));
  EXPECT_FALSE(Hits(stored[2]));
}

TEST_F(CacheFileTest, ReadsIntoABufferUnlessAnEntryIsTooNewOrDamaged) {
  Start(directory_);
  const CacheReport::Stored stored = *Append(6).batch;
  std::vector<CacheTarget> targets;
  std::string expected;
  for (const uint32_t page : {3, 4, 5, 0}) {
    targets.push_back({PageNo(page), stored.at(page).second, expected.size()});
    expected += EntryOf(page).image.view();
  }
  std::string buffer(expected.size(), '?');
  ASSERT_TRUE(file_->ReadNow(targets, EntryOf(5).page_lsn, buffer));
  EXPECT_TRUE(buffer == expected);
  EXPECT_FALSE(file_->ReadNow(targets, EntryOf(4).page_lsn, buffer));
  std::fstream(Parts().at(0)) << "overwritten";
  EXPECT_FALSE(file_->ReadNow(targets, Lsn::Max(), buffer));
}

TEST_F(CacheFileTest, ALoadLetsTheNextReadProceedWithoutBlocking) {
  Start(directory_);
  const CacheReport::Stored stored = *Append(100).batch;
  for (const std::string& part : Parts()) {
    const process::UniqueFd file(open(part.c_str(), O_RDONLY | O_CLOEXEC));
    ASSERT_EQ(fdatasync(file.get()), 0);
    ASSERT_EQ(posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED), 0);
  }
  std::vector<CacheTarget> targets;
  CacheRead load{7, stored.at(3).first, stored.at(3).second};
  for (const uint32_t page : {3, 4, 5, 91, 50}) {
    targets.push_back({PageNo(page), stored.at(page).second, targets.size() * kCachedPageBytes});
    load.to_load.push_back(stored.at(page).second);
  }
  file_->Read({load});
  const CacheReadResult result = Await(result_);
  EXPECT_EQ(result.id, 7u);
  EXPECT_FALSE(result.entry.has_value());
  std::string buffer(targets.size() * kCachedPageBytes, '?');
  EXPECT_TRUE(file_->ReadNow(targets, Lsn::Max(), buffer));
}

TEST_F(CacheFileTest, SaysWhyItStoresNothing) {
  const std::map<std::string, std::string> cases = {
      {directory_ + "/missing", "No such file"}, {"/dev/shm", "tmpfs"}, {"/proc", "MiB free"}};
  for (const auto& [directory, problem] : cases) {
    Start(directory);
    const CacheReport report = Append(3);
    EXPECT_TRUE(report.batch->empty());
    EXPECT_FALSE(report.has_room);
    EXPECT_THAT(report.usage.problem, HasSubstr(problem));
    file_->Stop(std::chrono::minutes(1));
  }
}

// A volume that reads only in runs sends no batch to a file that has a problem.
TEST_F(CacheFileTest, NoticesWithoutABatchThatWritesWorkAgain) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit tiny{kCachedPageBytes, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &tiny), 0);
  Start(directory_);
  const CacheReport failed = Append(6);
  Await(survey_);
  const CacheReport still_failing = Await(survey_);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
  std::signal(SIGXFSZ, handler);
  EXPECT_THAT(failed.usage.problem, HasSubstr("cannot write"));
  EXPECT_THAT(still_failing.usage.problem, HasSubstr("cannot write"));
  CacheReport survey;
  for (int i = 0; i < 3; ++i) survey = Await(survey_);  // two may have begun before
  EXPECT_EQ(survey.usage.problem, "");
  EXPECT_TRUE(survey.has_room);
}

TEST_F(CacheFileTest, FilesInADirectoryKnowEachOthersSizes) {
  const CacheFileOptions shared{directory_};
  DiskShare first(shared), second(shared);
  auto third = std::make_unique<DiskShare>(shared);
  ASSERT_TRUE(second.Survey(9 * kGigabyte).ok());
  ASSERT_TRUE(second.Survey(2 * kGigabyte - 1).ok());
  ASSERT_TRUE(third->Survey(3 * kGigabyte - 1).ok());
  EXPECT_THAT(first.Survey(5)->other_files,
              testing::UnorderedElementsAre(2 * kGigabyte, 3 * kGigabyte));
  third.reset();
  EXPECT_THAT(first.Survey(5)->other_files, testing::ElementsAre(2 * kGigabyte));
}

}  // namespace
}  // namespace hexad::compute
