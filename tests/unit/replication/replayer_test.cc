// A race of a promotion that the simulator hits only once in thousands of seeds.
#include "replication/mirror/replayer.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/idle_volume.h"

namespace hexad::mirror {
namespace {

constexpr Lsn kCompleteFrom(10);
constexpr Lsn kCompleteTo(20);

// Another replayer commits `racing_commits` times just before each backtrack.
class RacedMirror final : public unit::IdleVolume {
 public:
  explicit RacedMirror(uint64_t racing_commits) : racing_commits_(racing_commits) {
    status_.mode = compute::VolumeMode::kReadWrite;
    status_.history = quorum::PgPath::Root(TimelineId(1));
    status_.manifest.page_size = 4096;
    quorum::ReplicationState& state = status_.manifest.replication;
    state.role = quorum::VolumeRole::kMirror;
    state.complete_from = kCompleteFrom;
    state.complete_to = kCompleteTo;
    state.source.emplace();
  }
  absl::StatusOr<compute::Backtracked> Backtrack(const backtrack::ForkTarget&) override {
    highest_ = Lsn(highest_.value() + racing_commits_);
    status_.history->branches = {quorum::Branch{status_.history->path, {highest_, highest_}, {}}};
    return compute::Backtracked();
  }
  absl::StatusOr<Lsn> CommitAfter(Lsn, compute::Mtr) override { return highest_ = highest_.Next(); }
  absl::Status SetReplication(const quorum::ReplicationState& state) override {
    status_.manifest.replication = state;
    return absl::OkStatus();
  }
  Lsn vdl() const override { return kCompleteTo; }
  compute::VolumeStatus Status() const override { return status_; }

 private:
  const uint64_t racing_commits_;
  Lsn highest_ = kCompleteTo;
  compute::VolumeStatus status_;
};

// The volume's reads end before they return, so nobody has to wait.
struct PastEvent final : compute::Event {
  void Set() override {}
  bool WaitUntil(Instant) override { return true; }
};

class OneVolumeSite final : public follow::Site,
                            private compute::Cluster,
                            private compute::BlockingPort {
 public:
  explicit OneVolumeSite(std::shared_ptr<compute::Volume> volume) : volume_(std::move(volume)) {}
  compute::Cluster& cluster() override { return *this; }
  std::shared_ptr<follow::LogReader> Follow(const compute::VolumeEntry&,
                                            const follow::FollowerOptions&) override {
    return nullptr;
  }
  compute::BlockingPort& port() override { return *this; }
  CommitTime WallClock() override { return {}; }
  uint64_t Random() override { return 0; }
  std::stop_token stop_token() const override { return {}; }

 private:
  Instant Now() const override { return {}; }
  std::shared_ptr<compute::Event> NewEvent() override { return std::make_shared<PastEvent>(); }
  ClusterId id() const override { return ClusterId(1); }
  absl::StatusOr<std::shared_ptr<compute::Volume>> Open(const std::string&,
                                                        const compute::OpenOptions&) override {
    return volume_;
  }
  absl::StatusOr<compute::VolumeEntry> Find(const std::string&) override { return unused_; }
  absl::Status Create(const std::string&, const compute::CreateOptions&) override {
    return unused_;
  }
  absl::StatusOr<compute::ClonedVolume> Clone(const compute::CloneSpec&) override {
    return unused_;
  }
  absl::StatusOr<int> DropOrphanClones() override { return unused_; }
  absl::StatusOr<std::vector<compute::VolumeEntry>> List() override { return unused_; }
  absl::Status Drop(const std::string&, bool) override { return unused_; }

  const std::shared_ptr<compute::Volume> volume_;
  const absl::Status unused_ = absl::UnimplementedError("a replayer only opens its volume");
};

Lsn FirstCompleteStateAfterPromotion(uint64_t racing_commits) {
  const auto volume = std::make_shared<RacedMirror>(racing_commits);
  OneVolumeSite site(volume);
  const auto replayer =
      Replayer::Open(site, volume->Status().manifest, {.abandon_copy = true}).value();
  EXPECT_EQ(replayer->MarkFork(), absl::OkStatus());
  EXPECT_EQ(replayer->BecomePrimary(1), absl::OkStatus());
  EXPECT_TRUE(volume->Status().manifest.replication.is_primary());
  return volume->Status().manifest.replication.complete_from;
}

TEST(Replayer, PromotionKeepsTheCompleteRange) {
  EXPECT_EQ(FirstCompleteStateAfterPromotion(0), kCompleteFrom);
}

TEST(Replayer, PromotionExcludesTheCommitsOfARacingReplayer) {
  EXPECT_EQ(FirstCompleteStateAfterPromotion(3), Lsn(kCompleteTo.value() + 4));
}

}  // namespace
}  // namespace hexad::mirror
