// A mount without the kernel, over a volume that a test can make slow or refusing.
#pragma once

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compute/core/gapless.h"
#include "files/mount/mounted_files.h"
#include "tests/unit/memory_volume.h"

namespace hexad::compute::files {

// Orders when it is told to, and reads when it is told to.
class FussyVolume : public unit::MemoryVolume, public Gapless, public DirectReads {
 public:
  absl::Status refuses;        // each MTR, while it is not OK
  int offered = 0;             // MTRs, each time they were
  bool reads_wait = false;     // until Answer()
  bool reads_durable = false;  // only, as between two epochs
  bool fences_at_a_gap = false;
  bool caches_all = false;
  uint64_t end = uint64_t{1} << 32;  // of its PGs
  size_t uncached = 0;               // pages
  size_t discarded = 0;              // pages
  size_t cleared = 0;                // pages
  mutable size_t looked_up = 0;      // pages
  size_t read_to_replace = 0;        // pages

  uint64_t pages_with_pg() const override { return end; }
  bool IsCached(PageNo page) const override {
    ++looked_up;
    return caches_all || MemoryVolume::IsCached(page);
  }
  void Uncache(const std::vector<PageNo>& pages) override { uncached += pages.size(); }
  void Discard(const std::vector<PageNo>& pages) override { discarded += pages.size(); }
  void FenceAtAGap() override { fences_at_a_gap = true; }
  void CommitAsync(Mtr mtr, OrderedCallback ordered) override {
    ++offered;
    cleared += std::ranges::count(mtr.changes(), quorum::RecordKind::kNewPage, &Mtr::Change::kind);
    if (!refuses.ok()) return ordered(refuses);
    MemoryVolume::CommitAsync(std::move(mtr), std::move(ordered));
  }
  void ReadPages(const std::vector<PageNo>& pages, Lsn at, PagesCallback done) override {
    if (reads_durable) at = vdl();
    if (!reads_wait) return MemoryVolume::ReadPages(pages, at, std::move(done));
    waiting_.push_back(
        [this, pages, at, done = std::move(done)] { MemoryVolume::ReadPages(pages, at, done); });
  }
  FinishRead StartDirectRead(const DirectRequest&, Lsn) override { return nullptr; }
  void ReadToReplace(const std::vector<PageNo>& pages, PagesCallback done) override {
    read_to_replace += pages.size();
    ReadPages(pages, kNewest, std::move(done));
  }
  void Answer() {
    while (!waiting_.empty()) {
      const auto read = std::move(waiting_.front());
      waiting_.pop_front();
      read();
    }
  }

 private:
  std::deque<std::function<void()>> waiting_;
};

class MountedFilesTest : public testing::Test {
 protected:
  using Answered = std::pair<int, int>;  // a sync's number and its error
  static constexpr FileTime kNow{1'000};

  MountedFilesTest() { Mount(); }

  void Mount(const MountOptions& options = {}) {
    files_ = std::make_unique<MountedFiles>(
        volume_, options, [this](const absl::Status& why) { ended_.push_back(why); });
    EXPECT_EQ(Do([](MountState& state) { return state.files.Open(kNow); }), 0);
  }
  template <class Attempt>
  std::optional<int> Do(Attempt attempt) {
    const auto error = std::make_shared<std::optional<int>>();
    files_->Change(std::move(attempt), [error](const auto& answer) { *error = answer.error; });
    return *error;
  }
  std::optional<int> Make(const std::string& name) {
    return Do([name](MountState& state) {
      return state.files.Make(kRoot, name, {.mode = S_IFREG | 0644, .target = {}}, kNow);
    });
  }
  std::optional<int> Write(const std::string& name, const std::string& bytes, uint64_t at = 0) {
    return Do([=](MountState& state) -> Answer<Done> {
      const auto file = state.files.Find(kRoot, name);
      if (!file.ok()) return {file.error};
      return state.files.Write(file.value.ino, at, bytes, kNow);
    });
  }
  std::string Read(const std::string& name) {
    std::string read = "(nothing)";
    files_->Read(
        [&](MountState& state) -> Answer<std::string> {
          const auto file = state.files.Find(kRoot, name);
          if (!file.ok()) return {file.error, {}};
          return state.files.Read(file.value.ino, 0, 1 << 20);
        },
        [&](const Answer<std::string>& answer) { read = answer.value; });
    return read;
  }
  // What it will be answered with: pushed to answers_, with its number.
  void Sync(int number) {
    files_->Sync([this, number](int error) { answers_.emplace_back(number, error); });
  }

  const std::shared_ptr<FussyVolume> volume_ = std::make_shared<FussyVolume>();
  std::unique_ptr<MountedFiles> files_;
  std::vector<absl::Status> ended_;
  std::vector<Answered> answers_;
};

}  // namespace hexad::compute::files
