#include "compute/io/storage_links.h"

#include <atomic>
#include <utility>

namespace hexad::compute {

void StorageLinks::Start(const std::weak_ptr<LinkListener>& listener) {
  {
    const absl::MutexLock lock(&mutex_);
    listener_ = listener;
    started_ = true;
  }
  for (const auto& [id, channel] : nodes_->directory->Known()) Connect(channel);
}

void StorageLinks::Connect(const std::shared_ptr<NodeChannel>& channel) {
  std::shared_ptr<StorageLink> link;
  std::shared_ptr<StorageLink> old;
  {
    const absl::MutexLock lock(&mutex_);
    if (stopped_) return;
    Entry& entry = current_[channel->node()];
    if (entry.channel == channel || (entry.link != nullptr && entry.link->counters().up)) return;
    link = all_.emplace_back(
        std::make_shared<StorageLink>(channel, nodes_->id, nodes_->timer, listener_));
    old = std::exchange(entry, {channel, link}).link;
  }
  if (old != nullptr) old->Stop([] {});
  link->Start();
}

StorageLink* StorageLinks::To(const NodeId& node) {
  {
    const absl::MutexLock lock(&mutex_);
    if (const auto known = current_.find(node); known != current_.end()) {
      return known->second.link.get();
    }
  }
  Want(node);
  return nullptr;
}

void StorageLinks::Want(const NodeId& node) {
  {
    const absl::MutexLock lock(&mutex_);
    if (!started_ || stopped_ || !searched_.insert(node).second) return;
  }
  SearchAt(nodes_->port->Now(), node);
}

void StorageLinks::SearchAt(Instant when, const NodeId& node) {
  nodes_->timer->At(when, [weak = weak_from_this(), node] {
    if (const auto links = weak.lock()) links->Search(node);
  });
}

void StorageLinks::Search(const NodeId& node) {
  const auto channel = nodes_->ChannelOf(node);
  if (channel.ok()) Connect(*channel);
  {
    const absl::MutexLock lock(&mutex_);
    if (channel.ok() || stopped_) {
      searched_.erase(node);
      return;
    }
  }
  SearchAt(nodes_->port->Now() + Duration::Seconds(1), node);
}

void StorageLinks::Stop(std::function<void()> ended) {
  std::vector<std::shared_ptr<StorageLink>> links;
  {
    const absl::MutexLock lock(&mutex_);
    stopped_ = true;
    links = all_;
  }
  const auto one_ended = [left = std::make_shared<std::atomic<size_t>>(links.size() + 1),
                          ended = std::move(ended)] {
    if (left->fetch_sub(1) == 1) ended();
  };
  for (const auto& link : links) link->Stop(one_ended);
  one_ended();
}

StorageLink::Counters StorageLinks::counters() const {
  const absl::MutexLock lock(&mutex_);
  StorageLink::Counters sum;
  for (const auto& link : all_) {
    const StorageLink::Counters counters = link->counters();
    sum.bytes_sent += counters.bytes_sent;
    sum.bytes_received += counters.bytes_received;
    sum.unsent_bytes += counters.unsent_bytes;
    sum.unanswered += counters.unanswered;
  }
  return sum;
}

}  // namespace hexad::compute
