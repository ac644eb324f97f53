// Which volumes a compute process keeps open: whose clients come back, who is in use, what was
// dropped or taken by somebody else meanwhile.
#include "compute/server/open_volumes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "tests/unit/expired_lease.h"
#include "tests/unit/idle_volume.h"

namespace hexad::compute {
namespace {

// What is there, and how it was opened last.
struct Named {
  TimelineId timeline;
  OpenOptions opened;
  uint32_t epoch = 0;
  bool holds_files = false;
};

class NamedVolume final : public unit::IdleVolume {
 public:
  NamedVolume(std::string name, const Named& named, std::atomic<int>& open)
      : open_(open), first_page_(named.holds_files ? "HEXADFS\0..." : "SQLite format 3") {
    status_.name = std::move(name);
    status_.epoch = {named.epoch, 7};
    status_.manifest.timeline = named.timeline;
    ++open_;
  }
  ~NamedVolume() override { --open_; }
  VolumeStatus Status() const override {
    VolumeStatus status = status_;
    status.mode = mode;
    if (!lost_segment) return status;
    quorum::PgDescription::MemberState lost;
    lost.up = true;
    lost.trusted = false;
    status.pgs.emplace_back().members = {lost};
    return status;
  }

  absl::StatusOr<PageSnapshot> ReadPage(PageNo, Lsn) override {
    PageSnapshot snapshot;
    snapshot.page = first_page_;
    return snapshot;
  }

  std::atomic<VolumeMode> mode = VolumeMode::kReadWrite;
  std::atomic<bool> lost_segment = false;

 private:
  std::atomic<int>& open_;
  const std::string first_page_;
  VolumeStatus status_;
};

class NamedCluster final : public Cluster {
 public:
  ClusterId id() const override { return ClusterId(1); }
  absl::Status Create(const std::string& name, const CreateOptions&) override {
    const std::lock_guard lock(mutex_);
    volumes_[name] = Named{TimelineId(++timelines_), {}, 0};
    return absl::OkStatus();
  }
  absl::StatusOr<ClonedVolume> Clone(const CloneSpec& spec) override {
    absl::Status made = Create(spec.name, {});
    if (!made.ok()) return made;
    return ClonedVolume{};
  }
  absl::StatusOr<int> DropOrphanClones() override { return 0; }
  absl::StatusOr<VolumeEntry> Find(const std::string& name) override {
    const std::lock_guard lock(mutex_);
    const auto found = volumes_.find(name);
    if (found == volumes_.end()) return absl::NotFoundError("no volume " + name);
    VolumeEntry entry;
    entry.timeline = found->second.timeline;
    return entry;
  }
  absl::StatusOr<std::vector<VolumeEntry>> List() override { return std::vector<VolumeEntry>{}; }
  absl::Status Drop(const std::string& name, bool) override {
    const std::lock_guard lock(mutex_);
    volumes_.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string& name,
                                               const OpenOptions& options) override {
    if (!answers) return absl::UnavailableError("no storage node answers");
    const std::lock_guard lock(mutex_);
    const auto found = volumes_.find(name);
    if (found == volumes_.end()) return absl::NotFoundError("no volume " + name);
    if (!options.read_only) {
      found->second.opened = options;
      ++found->second.epoch;
    }
    return std::make_shared<NamedVolume>(name, found->second, open);
  }
  Named Of(const std::string& name) {
    const std::lock_guard lock(mutex_);
    return volumes_[name];
  }

  void PutFiles(const std::string& name) {
    const std::lock_guard lock(mutex_);
    volumes_[name].holds_files = true;
  }

  std::atomic<int> open = 0;
  std::atomic<bool> answers = true;

 private:
  std::mutex mutex_;
  std::map<std::string, Named> volumes_;
  uint64_t timelines_ = 0;
};

class OpenVolumesTest : public ::testing::Test {
 protected:
  OpenVolumesTest() {
    EXPECT_TRUE(cluster_.Create("main", {}).ok());
    EXPECT_TRUE(volumes_.StartAll({"main"}).ok());
    EXPECT_TRUE(volumes_.Open("main", {}, MonotonicNow() + kPatience).ok());
  }
  absl::StatusOr<std::shared_ptr<Volume>> Clone(const std::string& name) {
    CloneSpec spec;
    spec.name = name;
    const auto cloned = volumes_.CloneAndOpen(spec, kPatience);
    return cloned.ok() ? volumes_.Find(name) : cloned.status();
  }
  absl::StatusOr<std::shared_ptr<Volume>> Serve(const std::string& name) {
    return volumes_.Serve(name, MonotonicNow() + kPatience);
  }
  static NamedVolume& Named(const std::shared_ptr<Volume>& volume) {
    return dynamic_cast<NamedVolume&>(*volume);
  }
  static constexpr Duration kPatience = Duration::Seconds(10);
  static constexpr int kMany = 3 * static_cast<int>(OpenVolumes::kMostIdle);

  std::unique_ptr<NamedCluster> made_ = std::make_unique<NamedCluster>();
  NamedCluster& cluster_ = *made_;
  OpenVolumes volumes_{std::move(made_)};
};

TEST_F(OpenVolumesTest, AsManyAreOpenedAsAreAskedFor) {
  for (int i = 0; i < kMany; ++i) {
    ASSERT_TRUE(Clone(absl::StrCat("c", i)).ok()) << i;
    EXPECT_LE(volumes_.All().size(), OpenVolumes::kMostIdle);
  }
}

TEST_F(OpenVolumesTest, OneThatIsUsedStaysOpen) {
  const auto used = Clone("used");
  ASSERT_TRUE(used.ok()) << used.status();
  for (int i = 0; i < kMany; ++i) ASSERT_TRUE(Clone(absl::StrCat("c", i)).ok()) << i;
  const auto again = Serve("used");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->get(), used->get());
}

TEST_F(OpenVolumesTest, KeptOnesMakeRoomLast) {
  for (size_t i = 0; i < OpenVolumes::kMaxVolumes + 10; ++i) {
    const std::string name = absl::StrCat("k", i);
    ASSERT_TRUE(Clone(name).ok()) << i;
    volumes_.Keep(name);
    EXPECT_TRUE(i >= OpenVolumes::kMaxVolumes - 2 || volumes_.Find("k0").ok()) << i;
  }
  EXPECT_LE(volumes_.All().size(), OpenVolumes::kMaxVolumes);
}

TEST_F(OpenVolumesTest, OneThatWasClosedIsOpenedForWhoComesBack) {
  ASSERT_TRUE(Clone("idle").ok());
  for (int i = 0; i < kMany; ++i) ASSERT_TRUE(Clone(absl::StrCat("c", i)).ok()) << i;
  ASSERT_TRUE(absl::IsNotFound(volumes_.Find("idle").status())) << "it was closed";
  ASSERT_TRUE(Serve("idle").ok());
  EXPECT_FALSE(cluster_.Of("idle").opened.automatic) << "the writer that was heard is this one";
  for (int i = 0; i < kMany; ++i) ASSERT_TRUE(Clone(absl::StrCat("d", i)).ok()) << i;
  ASSERT_TRUE(cluster_.Open("idle", {}).ok());  // by another process
  ASSERT_TRUE(Serve("idle").ok());
  EXPECT_TRUE(cluster_.Of("idle").opened.automatic) << "whoever writes keeps it";
}

TEST_F(OpenVolumesTest, OnlyWhatIsKnownNotToExistIsNotFound) {
  EXPECT_TRUE(absl::IsNotFound(Serve("nothing").status()));
  EXPECT_TRUE(cluster_.Create("there", {}).ok());
  cluster_.answers = false;
  const auto silent = volumes_.Serve("there", MonotonicNow() + Duration::Millis(100));
  EXPECT_TRUE(absl::IsUnavailable(silent.status())) << silent.status();
  OpenVolumes starting(std::make_unique<NamedCluster>());
  EXPECT_TRUE(absl::IsUnavailable(starting.Serve("main", MonotonicNow()).status()));
}

// Its mount would be fenced, and the server that works on the files with it.
TEST_F(OpenVolumesTest, OneThatHoldsFilesIsNotTakenFromItsMount) {
  ASSERT_TRUE(cluster_.Create("postgres", {}).ok());
  cluster_.PutFiles("postgres");
  const auto served = Serve("postgres");
  EXPECT_EQ(served.status().code(), absl::StatusCode::kFailedPrecondition) << served.status();
  EXPECT_EQ(cluster_.Of("postgres").epoch, 0u) << "it was opened for writing";
}

TEST_F(OpenVolumesTest, OneThatWasDroppedIsGoneForNewClients) {
  auto clone = Clone("gone");
  ASSERT_TRUE(clone.ok());
  Named(*clone).mode = VolumeMode::kReadOnly;
  Named(*clone).lost_segment = true;
  volumes_.Describe();
  EXPECT_EQ(volumes_.CloseDropped(), 0) << "a disk may have lost it";
  ASSERT_TRUE(Serve("gone").ok());
  ASSERT_TRUE(cluster_.Drop("gone", true).ok());
  EXPECT_TRUE(absl::IsNotFound(Serve("gone").status()));
}

TEST_F(OpenVolumesTest, AFailedRenewalRevealsThatANameHasANewVolume) {
  const auto dropped = Clone("x").value();
  const auto lease = std::make_shared<unit::ExpiredLease>();
  lease->renewable = false;
  Named(dropped).writer_lease = lease;
  ASSERT_TRUE(cluster_.Drop("x", true).ok());
  ASSERT_TRUE(cluster_.Create("x", {}).ok());
  EXPECT_NE(Serve("x").value().get(), dropped.get());
  EXPECT_EQ(cluster_.Of("x").opened.lease.length.millis(), kComputeLease.length.millis());
}

TEST_F(OpenVolumesTest, WhatWasDroppedIsClosed) {
  {
    const auto clone = Clone("gone");
    ASSERT_TRUE(clone.ok());
    Named(*clone).mode = VolumeMode::kReadOnly;
    Named(*clone).lost_segment = true;
    ASSERT_TRUE(cluster_.Drop("gone", true).ok());
    EXPECT_EQ(volumes_.CloseDropped(), 1);
  }
  EXPECT_EQ(cluster_.open, 1) << "main";
}

TEST_F(OpenVolumesTest, OneThatADropHasFencedIsClosed) {
  Named(Clone("gone").value()).mode = VolumeMode::kFenced;
  EXPECT_EQ(volumes_.CloseDropped(), 0) << "another writer may have it";
  ASSERT_TRUE(cluster_.Drop("gone", true).ok());
  EXPECT_EQ(volumes_.CloseDropped(), 1);
}

TEST_F(OpenVolumesTest, OneThatAnotherWriterTookAndLeftIsTakenBack) {
  const auto fenced = Serve("main");
  ASSERT_TRUE(fenced.ok()) << fenced.status();
  Named(*fenced).mode = VolumeMode::kFenced;
  volumes_.Describe();
  const auto again = Serve("main");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_NE(again->get(), fenced->get());
  EXPECT_TRUE(cluster_.Of("main").opened.automatic) << "whoever writes keeps it";
  EXPECT_EQ(Serve("main")->get(), again->get());
}

}  // namespace
}  // namespace hexad::compute
