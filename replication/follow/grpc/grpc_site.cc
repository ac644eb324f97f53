#include "replication/follow/grpc/grpc_site.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/host/cluster_client.h"
#include "compute/io/clocks.h"
#include "compute/io/storage_links.h"
#include "process/status_macros.h"

namespace hexad::follow {
namespace {

using compute::ClusterNodes;
using compute::StorageLink;

constexpr Duration kCloseTimeout = Duration::Seconds(2);

class GrpcLogReader final : public LogReader,
                            public compute::LinkListener,
                            public std::enable_shared_from_this<GrpcLogReader> {
 public:
  GrpcLogReader(std::shared_ptr<const ClusterNodes> nodes, Follower core)
      : LogReader(*nodes->port, std::move(core)), nodes_(std::move(nodes)) {}

  void Start() {
    Step(FollowerTick{});
    links_->Start(weak_from_this());
  }
  void Close() {
    const auto ended = nodes_->port->NewEvent();
    links_->Stop([ended] { ended->Set(); });
    ended->WaitUntil(nodes_->port->Now() + kCloseTimeout);
  }

  void OnLinkUp(StorageLink& link, Incarnation incarnation) override {
    link.Accept();
    Step(quorum::NodeUp{link.node(), incarnation});
  }
  void OnLinkDown(StorageLink& link) override { Step(quorum::NodeDown{link.node()}); }
  void OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) override {
    for (auto& answer : answers) Step(quorum::NodeAnswered{link.node(), std::move(answer)});
  }

 private:
  void Carry(Follower::Effects sends, Instant deadline) override {
    const absl::MutexLock lock(&carry_mutex_);
    for (quorum::Send& send : sends) {
      StorageLink* const link = links_->To(send.node);
      if (link == nullptr) continue;  // as good as down
      link->Enqueue(std::move(send.request));
      unflushed_.insert(link);
    }
    if (deadline == Instant::Never() || (!armed_.empty() && *armed_.begin() <= deadline)) return;
    armed_.insert(deadline);
    nodes_->timer->At(deadline, [weak = weak_from_this(), deadline] {
      if (const auto reader = weak.lock()) reader->OnDeadline(deadline);
    });
  }

  void Flush() override {
    std::set<StorageLink*> links;
    {
      const absl::MutexLock lock(&carry_mutex_);
      links.swap(unflushed_);
    }
    for (StorageLink* const link : links) link->Flush();
  }

  void OnDeadline(Instant armed) {
    {
      const absl::MutexLock lock(&carry_mutex_);
      armed_.erase(armed);
    }
    Step(FollowerTick{});
  }

  const std::shared_ptr<const ClusterNodes> nodes_;
  const std::shared_ptr<compute::StorageLinks> links_ =
      std::make_shared<compute::StorageLinks>(nodes_);
  absl::Mutex carry_mutex_;
  std::set<StorageLink*> unflushed_ ABSL_GUARDED_BY(carry_mutex_);
  std::set<Instant> armed_ ABSL_GUARDED_BY(carry_mutex_);  // when the timer will call
};

class GrpcSite final : public Site {
 public:
  GrpcSite(std::shared_ptr<const ClusterNodes> nodes, std::stop_token stop)
      : nodes_(std::move(nodes)), cluster_(nodes_), stop_(std::move(stop)) {}

  compute::Cluster& cluster() override { return cluster_; }
  compute::BlockingPort& port() override { return *nodes_->port; }
  CommitTime WallClock() override { return compute::WallClockNow(); }
  uint64_t Random() override { return compute::RandomNumber(); }
  std::stop_token stop_token() const override { return stop_; }

  std::optional<CommitTime> BacktrackTimeOf(const std::string& volume, const Jump& jump) override {
    if (jump.epoch_number == 0) return std::nullopt;
    const auto entry = FindTimeline(*this, volume, jump.to.timeline);
    if (!entry.ok() || !entry->backtrack_times.contains(jump.epoch_number)) return std::nullopt;
    return entry->backtrack_times.at(jump.epoch_number);
  }

  std::shared_ptr<LogReader> Follow(const compute::VolumeEntry& volume,
                                    const FollowerOptions& options) override {
    nodes_->directory->Refresh();
    const auto reader = std::make_shared<GrpcLogReader>(
        nodes_, Follower(volume.NamedManifest(), options, Random()));
    reader->Start();
    // The consumer's handle closes it: its streams and timers hold it only while they run.
    return {reader.get(), [reader](LogReader*) { reader->Close(); }};
  }

 private:
  const std::shared_ptr<const ClusterNodes> nodes_;
  compute::ClusterClient cluster_;
  const std::stop_token stop_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Site>> ConnectSite(const topology::Topology& topology,
                                                  Duration timeout, std::stop_token stop) {
  ASSIGN_OR_RETURN(auto nodes, compute::ConnectNodes(topology, timeout));
  return std::make_unique<GrpcSite>(std::move(nodes), std::move(stop));
}

}  // namespace hexad::follow
