#include "storage-node/io/caller_list.h"

#include <algorithm>
#include <utility>

#include "proto/node.pb.h"

namespace hexad::storage_node {

void CallerList::OnCall(const std::string& metadata, std::optional<uint64_t> stream,
                        Clock::time_point now) {
  v1::Caller wire;
  if (!wire.ParseFromString(metadata) || wire.id() == 0) return;
  const absl::MutexLock lock(&mutex_);
  if (entries_.size() >= kMaxCallers && !entries_.contains(wire.id())) {
    const auto oldest = std::ranges::min_element(entries_, {}, [](const auto& known) {
      return std::pair(known.second.streams, known.second.seen);
    });
    if (oldest->second.streams > 0) return;
    entries_.erase(oldest);
  }
  Entry& entry = entries_[wire.id()];
  entry.caller = proto::CallerFromWire(wire);
  entry.seen = now;
  if (stream.has_value() && streams_.emplace(*stream, wire.id()).second) ++entry.streams;
}

void CallerList::OnStreamClosed(uint64_t stream, Clock::time_point now) {
  const absl::MutexLock lock(&mutex_);
  const auto closed = streams_.extract(stream);
  if (closed.empty()) return;
  Entry& entry = entries_.at(closed.mapped());
  --entry.streams;
  entry.seen = now;
}

void CallerList::Expire(Clock::time_point now) {
  std::map<std::string, Clock::time_point> last_mount;  // by volume
  for (const auto& [id, entry] : entries_) {
    if (entry.caller.kind != proto::kMountCaller || entry.streams > 0) continue;
    Clock::time_point& last = last_mount[entry.caller.volume];
    last = std::max(last, entry.seen);
  }
  std::erase_if(entries_, [&](const auto& known) {
    const Entry& entry = known.second;
    if (entry.streams > 0 || now - entry.seen < kKeepIdle) return false;
    return entry.caller.kind != proto::kMountCaller ||
           entry.seen < last_mount[entry.caller.volume] || now - entry.seen >= kKeepLastMount;
  });
}

std::vector<proto::Caller> CallerList::List(Clock::time_point now) {
  const absl::MutexLock lock(&mutex_);
  Expire(now);
  std::vector<proto::Caller> callers;
  for (const auto& [id, entry] : entries_) {
    proto::Caller& caller = callers.emplace_back(entry.caller);
    const int64_t idle = (now - entry.seen) / std::chrono::milliseconds(1);
    caller.connected = entry.streams > 0;
    caller.idle_ms = caller.connected || idle < 0 ? 0 : static_cast<uint64_t>(idle);
  }
  return callers;
}

}  // namespace hexad::storage_node
