#include "compute/io/page_calls.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "compute/io/clocks.h"
#include "proto/read_codec.h"

namespace hexad::compute {
namespace {

using PageAsks = PageCalls::Asks;

std::vector<PageAnswer> AllFailed(const PageAsks& asks, const absl::Status& why) {
  std::vector<PageAnswer> answers;
  for (const PageReads::Ask& ask : asks) answers.push_back({ask.read, {ask.member, why}});
  return answers;
}

std::vector<PageAnswer> AnswersOf(const PageAsks& asks, absl::StatusOr<v1::ReadManyAnswer> wire) {
  if (!wire.ok()) return AllFailed(asks, wire.status());
  if (wire->answers_size() != std::ssize(asks)) {
    return AllFailed(asks, absl::InternalError("not one answer per page"));
  }
  std::vector<PageAnswer> answers;
  answers.reserve(asks.size());
  for (int i = 0; i < wire->answers_size(); ++i) {
    answers.push_back(
        {asks[i].read, {asks[i].member, proto::FromWire(std::move(*wire->mutable_answers(i)))}});
  }
  return answers;
}

Instant NewAskDeadline() { return MonotonicNow() + PageReadCore::kAskDeadline; }

}  // namespace

void PageCalls::Ask(const ClusterNodes& nodes, Asks asks) {
  const auto call_of = [](const PageReads::Ask& ask) { return std::tie(ask.is_run, ask.node); };
  std::ranges::stable_sort(asks, {}, call_of);
  for (auto first = asks.begin(); first != asks.end();) {
    const auto other = std::find_if(
        first, asks.end(), [&](const auto& ask) { return call_of(ask) != call_of(*first); });
    const auto last = first + std::min<ptrdiff_t>(other - first, proto::kMaxPagesAtOnce);
    Asks call(std::make_move_iterator(first), std::make_move_iterator(last));
    first = last;
    const auto channel = nodes.ChannelOf(call.front().node);
    if (!channel.ok()) {
      listener_(AllFailed(call, channel.status()));
    } else if (call.size() >= kShortestRun || call.front().is_run) {
      Send(*channel, std::move(call), NewAskDeadline(), [] {});
    } else {
      Enqueue(*channel, std::move(call));
    }
  }
}

void PageCalls::Enqueue(const Channel& channel, Asks asks) {
  absl::ReleasableMutexLock lock(&mutex_);
  Lane& lane = lanes_[asks.front().node];
  if (lane.in_flight < kCallsInFlight) {
    ++lane.in_flight;
    lock.Release();
    return SendInLane(channel, std::move(asks), NewAskDeadline());
  }
  Asks full;
  const Instant deadline = lane.deadline;
  if (lane.waiting.size() + asks.size() >= proto::kMaxPagesAtOnce) full.swap(lane.waiting);
  if (lane.waiting.empty()) lane.deadline = NewAskDeadline();
  std::ranges::move(asks, std::back_inserter(lane.waiting));
  lock.Release();
  if (!full.empty()) Send(channel, std::move(full), deadline, [] {});
}

void PageCalls::SendInLane(const Channel& channel, Asks asks, Instant deadline) {
  const NodeId node = asks.front().node;
  Send(channel, std::move(asks), deadline, [this, channel, node] {
    absl::ReleasableMutexLock lock(&mutex_);
    Lane& lane = lanes_.at(node);
    if (lane.waiting.empty()) {
      --lane.in_flight;
      return;
    }
    Asks next = std::exchange(lane.waiting, {});
    const Instant next_deadline = lane.deadline;
    lock.Release();
    SendInLane(channel, std::move(next), next_deadline);
  });
}

void PageCalls::Send(const Channel& channel, Asks asks, Instant deadline,
                     std::function<void()> then) {
  ++calls_;
  const Duration timeout = std::max(deadline - MonotonicNow(), Duration::Millis(1));
  if (asks.size() == 1) {
    v1::ReadPageRequest request;
    proto::ToWire(asks.front().question, &request);
    return channel->ReadPage(
        request, timeout,
        [self = shared_from_this(), read = asks.front().read, member = asks.front().member,
         then = std::move(then)](absl::StatusOr<v1::ReadPageAnswer> wire) {
          auto answer = wire.ok() ? proto::FromWire(*std::move(wire))
                                  : absl::StatusOr<proto::ReadAnswer>(wire.status());
          self->listener_({{read, {member, std::move(answer)}}});
          then();
        });
  }
  v1::ReadManyRequest request;
  for (const PageReads::Ask& ask : asks) proto::ToWire(ask.question, request.add_reads());
  channel->ReadMany(request, timeout,
                    [self = shared_from_this(), channel, asks = std::move(asks), deadline,
                     then = std::move(then)](absl::StatusOr<v1::ReadManyAnswer> wire) {
                      if (absl::IsUnimplemented(wire.status())) {  // a node of an earlier release
                        for (const auto& ask : asks) self->Send(channel, {ask}, deadline, [] {});
                      } else {
                        self->listener_(AnswersOf(asks, std::move(wire)));
                      }
                      then();
                    });
}

}  // namespace hexad::compute
