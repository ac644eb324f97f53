// The thread that runs the failover core. failover_test.cc tests the decisions.
#include "compute/server/succession.h"

#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdio>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "backtrack/live_writer.h"

namespace hexad::compute {
namespace {

v1::ComputeRole WriterOf(const std::vector<ServedVolume>& volumes) {
  v1::ComputeRole role;
  role.set_well(true);
  for (const ServedVolume& volume : volumes) {
    v1::ServedVolume* told = role.add_volumes();
    told->set_name(volume.name);
    told->set_timeline(volume.timeline.value());
    told->set_epoch_number(volume.epoch);
  }
  return role;
}

// Its one volume is never to be had: `found` is what its nodes say of it.
class HeldCluster : public Cluster {
 public:
  explicit HeldCluster(absl::StatusOr<VolumeEntry> found) : found_(std::move(found)) {}
  ClusterId id() const override { return ClusterId(1); }
  absl::StatusOr<VolumeEntry> Find(const std::string&) override { return found_; }
  absl::Status Create(const std::string&, const CreateOptions&) override { return held_; }
  absl::StatusOr<ClonedVolume> Clone(const CloneSpec&) override { return held_; }
  absl::StatusOr<int> DropOrphanClones() override { return held_; }
  absl::StatusOr<std::vector<VolumeEntry>> List() override { return held_; }
  absl::Status Drop(const std::string&, bool) override { return held_; }
  absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string&, const OpenOptions&) override {
    return held_;
  }

 private:
  const absl::StatusOr<VolumeEntry> found_;
  const absl::Status held_ = backtrack::LiveWriterError("held");
};

// Fails every Open with `error`, and records the first few takeover attempts.
class RecordingCluster final : public HeldCluster {
 public:
  explicit RecordingCluster(absl::Status error)
      : HeldCluster(VolumeEntry()), error_(std::move(error)) {}
  absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string& name,
                                               const OpenOptions& options) override {
    if (!options.automatic || enough_.HasBeenNotified()) return error_;
    opened_ += name;
    if (opened_.size() == 4) enough_.Notify();
    return error_;
  }
  std::string AwaitOpened() {
    return enough_.WaitForNotificationWithTimeout(absl::Minutes(1)) ? opened_ : "too few";
  }

 private:
  const absl::Status error_;
  std::string opened_;
  absl::Notification enough_;
};

std::string VolumesTriedAfter(const absl::Status& error) {
  const std::string file = absl::StrCat(testing::TempDir(), "/succession-alone-", getpid());
  std::ofstream(file) << "standby 127.0.0.1:1\n";
  auto cluster = std::make_unique<RecordingCluster>(error);
  RecordingCluster& recording = *cluster;
  OpenVolumes volumes(std::move(cluster));
  volumes.StandBy();
  Succession standby({"standby", file, {"a", "b"}}, volumes);
  standby.Start([] {});
  std::string tried = recording.AwaitOpened();
  std::remove(file.c_str());
  return tried;
}

TEST(Succession, OnlyThePayloadOfALiveWriterKeepsAStandbyFromOtherVolumes) {
  EXPECT_EQ(VolumesTriedAfter(backtrack::LiveWriterError("any text")), "aaaa");
  EXPECT_EQ(VolumesTriedAfter(absl::UnavailableError("another writer: it was heard")), "abab");
}

// Answers each call at once, as if its volumes changed all the time, and counts the watches.
// The first call fails, as it does when connecting takes too long.
class UnwellWriter final : public v1::ComputeService::Service {
 public:
  grpc::Status Role(grpc::ServerContext*, const v1::RoleRequest* request,
                    v1::ComputeRole* role) override {
    if (!called_.exchange(true)) return {grpc::StatusCode::DEADLINE_EXCEEDED, "too slow"};
    *role = WriterOf({{"a", TimelineId(1), 1}});
    role->set_cluster(1);
    role->set_well(false);
    const absl::MutexLock lock(&mutex_);  // a call that timed out may still be running
    if (request->wait_ms() == 0 || enough_.HasBeenNotified()) return grpc::Status::OK;
    if (++watches_ == kWatches) enough_.Notify();
    return grpc::Status::OK;
  }

  bool AwaitWatches() { return enough_.WaitForNotificationWithTimeout(absl::Minutes(1)); }

 private:
  static constexpr size_t kWatches = 20;
  std::atomic<bool> called_ = false;
  absl::Mutex mutex_;
  size_t watches_ = 0;
  absl::Notification enough_;
};

// Every writer is unwell in its first half second.
TEST(Succession, AStandbyKeepsWatchingAWriterThatIsUnwell) {
  VolumeEntry entry;
  entry.timeline = TimelineId(1);
  const absl::StatusOr<VolumeEntry> no_nodes = absl::UnavailableError("no node answers");
  for (const absl::StatusOr<VolumeEntry>& found : {absl::StatusOr<VolumeEntry>(entry), no_nodes}) {
    UnwellWriter writer;
    int port = 0;
    const auto server =
        grpc::ServerBuilder()
            .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port)
            .RegisterService(&writer)
            .BuildAndStart();
    const std::string file = absl::StrCat(testing::TempDir(), "/succession-writer-", port);
    std::ofstream(file) << "writer 127.0.0.1:" << port << "\n";
    OpenVolumes volumes(std::make_unique<HeldCluster>(found));
    volumes.StandBy();
    Succession standby({"standby", file, {"a"}}, volumes);
    standby.Start([] {});
    EXPECT_TRUE(writer.AwaitWatches()) << found.status();
    const v1::ComputeRole told = standby.Tell({}).value();
    EXPECT_TRUE(told.standby());
    ASSERT_EQ(told.volumes_size(), 1);
    EXPECT_EQ(told.volumes(0).name(), "a");
    std::remove(file.c_str());
  }
}

}  // namespace
}  // namespace hexad::compute
