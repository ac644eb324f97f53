#include "compute/host/lease_host.h"

#include <utility>

namespace hexad::compute {

LeaseHost::LeaseHost(std::shared_ptr<const ClusterNodes> nodes, std::string volume,
                     LeaseOptions options, std::shared_ptr<StorageLinks> volume_links)
    : nodes_(std::move(nodes)),
      shares_links_(options.renewal == LeaseRenewal::kOnDemand),
      links_(shares_links_ ? std::move(volume_links) : std::make_shared<StorageLinks>(nodes_)),
      holder_(std::move(volume), options) {}

void LeaseHost::Start() {
  if (!shares_links_) links_->Start(weak_from_this());
}

void LeaseHost::End(absl::Status reason, const std::shared_ptr<Event>& streams_ended) {
  Step(EndLease{std::move(reason)});
  const auto ended = [streams_ended] {
    if (streams_ended != nullptr) streams_ended->Set();
  };
  if (shares_links_) return ended();
  links_->Stop(ended);
}

LeaseState LeaseHost::Step(const LeaseHolder::Input& input) {
  LeaseHolder::Effects effects;
  LeaseState after;
  {
    const absl::MutexLock lock(&mutex_);
    const LeaseState before = holder_.state();
    const Instant now = LeaseClockNow();
    holder_.Step(input, now, effects);
    after = holder_.state();
    if (after != before) NotifyListener();
    ArmTimer(now);
  }
  for (quorum::Send& send : effects.sends) {
    StorageLink* const link = links_->To(send.node);
    if (link == nullptr) continue;  // the same as a node that is down
    link->Enqueue(std::move(send.request));
    link->Flush();
  }
  callbacks_.Drain();
  for (const auto& callback : effects.callbacks) callback();
  return after;
}

void LeaseHost::NotifyListener() {
  if (listener_ == nullptr) return;
  callbacks_.Push([listener = listener_, current = holder_.state()] { listener(current); });
}

// The timer has another clock. If it fires too early, Step arms it again.
void LeaseHost::ArmTimer(Instant now) {
  const Instant next = holder_.NextDeadline();
  if (next == Instant::Never() || (!armed_.empty() && *armed_.begin() <= next)) return;
  armed_.insert(next);
  nodes_->timer->At(nodes_->port->Now() + (next - now), [weak = weak_from_this(), next] {
    if (const auto host = weak.lock()) host->OnDeadline(next);
  });
}

void LeaseHost::OnDeadline(Instant armed) {
  {
    const absl::MutexLock lock(&mutex_);
    armed_.erase(armed);
  }
  Step(LeaseTick{});
}

LeaseState LeaseHost::state() const {
  const absl::MutexLock lock(&mutex_);
  return holder_.state();
}

bool LeaseHost::IsValid() {
  const Instant deadline = Step(UseLease{}).deadline;
  return LeaseClockNow() < deadline;
}

void LeaseHost::Confirm(Duration timeout, ConfirmCallback done) {
  Step(ConfirmLease{timeout, std::move(done)});
}

absl::Status LeaseHost::Await(Duration timeout) {
  if (IsValid()) return absl::OkStatus();
  const auto answered = nodes_->port->NewEvent();
  const auto result = std::make_shared<absl::Status>();
  Confirm(timeout, [answered, result](const absl::Status& status) {
    *result = status;
    answered->Set();
  });
  answered->WaitUntil(Instant::Never());
  return *result;
}

void LeaseHost::Listen(Listener listener) {
  {
    const absl::MutexLock lock(&mutex_);
    listener_ = std::move(listener);
    NotifyListener();
  }
  callbacks_.Drain();
}

void LeaseHost::OnLinkUp(StorageLink& link, Incarnation incarnation) {
  link.Accept();
  Step(quorum::NodeUp{link.node(), incarnation});
}

void LeaseHost::OnLinkDown(StorageLink& link) { Step(quorum::NodeDown{link.node()}); }

void LeaseHost::OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) {
  for (auto& answer : answers) Step(quorum::NodeAnswered{link.node(), std::move(answer)});
}

}  // namespace hexad::compute
