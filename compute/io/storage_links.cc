#include "compute/io/storage_links.h"

#include <atomic>
#include <utility>
#include <vector>

namespace hexad::compute {

void StorageLinks::Start(const std::weak_ptr<LinkListener>& listener) {
  {
    const absl::MutexLock lock(&mutex_);
    listener_ = listener;
    if (state_ == State::kNew) state_ = State::kRunning;
  }
  FollowDirectory();
}

void StorageLinks::FollowDirectory() {
  for (const auto& [id, channel] : nodes_->directory->Recent()) Add(id);
  const absl::MutexLock lock(&mutex_);
  if (state_ != State::kRunning) return;
  nodes_->timer->At(nodes_->port->Now() + NodeDirectory::kRefreshInterval,
                    [weak = weak_from_this()] {
                      if (const auto links = weak.lock()) links->FollowDirectory();
                    });
}

void StorageLinks::Add(const NodeId& node) {
  std::shared_ptr<StorageLink> link;
  {
    const absl::MutexLock lock(&mutex_);
    if (state_ != State::kRunning || links_.contains(node)) return;
    link = links_[node] = std::make_shared<StorageLink>(node, *nodes_, listener_);
  }
  link->Start();
}

StorageLink* StorageLinks::To(const NodeId& node) {
  const absl::MutexLock lock(&mutex_);
  if (const auto known = links_.find(node); known != links_.end()) return known->second.get();
  nodes_->timer->At(nodes_->port->Now(), [weak = weak_from_this(), node] {
    if (const auto links = weak.lock()) links->Add(node);
  });
  return nullptr;
}

void StorageLinks::Stop(std::function<void()> ended) {
  std::vector<std::shared_ptr<StorageLink>> links;
  {
    const absl::MutexLock lock(&mutex_);
    state_ = State::kStopped;
    for (const auto& [node, link] : links_) links.push_back(link);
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
  for (const auto& [node, link] : links_) {
    const StorageLink::Counters counters = link->counters();
    sum.bytes_sent += counters.bytes_sent;
    sum.bytes_received += counters.bytes_received;
    sum.unsent_bytes += counters.unsent_bytes;
    sum.unanswered += counters.unanswered;
  }
  return sum;
}

std::map<NodeId, std::string> StorageLinks::Misrouted() const {
  const absl::MutexLock lock(&mutex_);
  std::map<NodeId, std::string> misrouted;
  for (const auto& [node, link] : links_) {
    std::string message = link->counters().misrouted;
    if (!message.empty()) misrouted[node] = std::move(message);
  }
  return misrouted;
}

}  // namespace hexad::compute
