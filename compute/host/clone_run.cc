#include "compute/host/clone_run.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "compute/io/storage_links.h"

namespace hexad::compute {
namespace {

constexpr Duration kPatience = Duration::Seconds(1);  // beyond the core's own

class CloneRun : public LinkListener, public std::enable_shared_from_this<CloneRun> {
 public:
  CloneRun(std::shared_ptr<const ClusterNodes> nodes, backtrack::CloneOptions options)
      : nodes_(std::move(nodes)), core_(std::move(options)), ended_(nodes_->port->NewEvent()) {}

  void Start() {
    Step(backtrack::CloneStart{});
    links_->Start(weak_from_this());
  }
  CloneOutcome WaitUntil(Instant deadline) {
    ended_->WaitUntil(deadline);
    links_->Stop([] {});
    const absl::MutexLock lock(&mutex_);
    stopped_ = true;
    if (outcome_.has_value()) return *std::move(outcome_);
    return {absl::UnavailableError(absl::StrCat("no clone was made in time: ", core_.Describe())),
            std::nullopt, std::nullopt};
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
  void Step(const backtrack::CloneInput& input) {
    std::set<StorageLink*> to_flush;
    {
      const absl::MutexLock lock(&mutex_);
      if (stopped_ || outcome_.has_value()) return;
      std::vector<backtrack::CloneEffect> effects;
      core_.Step(input, nodes_->port->Now(), effects);
      for (auto& effect : effects) Take(effect, to_flush);
      ArmTimer();
    }
    for (StorageLink* link : to_flush) link->Flush();
  }

  void Take(backtrack::CloneEffect& effect, std::set<StorageLink*>& to_flush)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (auto* send = std::get_if<quorum::Send>(&effect)) {
      StorageLink* link = links_->To(send->node);
      if (link == nullptr) return;  // as good as down
      link->Enqueue(std::move(send->request));
      to_flush.insert(link);
    } else if (auto* cloned = std::get_if<backtrack::Cloned>(&effect)) {
      outcome_ = CloneOutcome{absl::OkStatus(), std::move(*cloned), std::nullopt};
      ended_->Set();
    } else {
      auto& failed = std::get<backtrack::CloneFailed>(effect);
      outcome_ = CloneOutcome{std::move(failed.status), std::nullopt, std::move(failed.remains)};
      ended_->Set();
    }
  }

  void ArmTimer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const Instant next = core_.NextDeadline();
    if (next == Instant::Never() || next >= armed_) return;
    armed_ = next;
    nodes_->timer->At(next, [weak = weak_from_this()] {
      const auto run = weak.lock();
      if (run == nullptr) return;
      {
        const absl::MutexLock lock(&run->mutex_);
        run->armed_ = Instant::Never();
      }
      run->Step(backtrack::CloneTick{});
    });
  }

  const std::shared_ptr<const ClusterNodes> nodes_;
  const std::shared_ptr<StorageLinks> links_ = std::make_shared<StorageLinks>(nodes_);
  absl::Mutex mutex_;
  backtrack::Clone core_ ABSL_GUARDED_BY(mutex_);
  Instant armed_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  std::optional<CloneOutcome> outcome_ ABSL_GUARDED_BY(mutex_);
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  const std::shared_ptr<Event> ended_;
};

}  // namespace

CloneOutcome RunClone(const std::shared_ptr<const ClusterNodes>& nodes,
                      backtrack::CloneOptions options) {
  const Instant deadline = nodes->port->Now() + options.give_up_after + kPatience;
  nodes->directory->Refresh();
  const auto run = std::make_shared<CloneRun>(nodes, std::move(options));
  run->Start();
  return run->WaitUntil(deadline);
}

}  // namespace hexad::compute
