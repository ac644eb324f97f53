#include "compute/io/page_calls.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "compute/io/clocks.h"
#include "proto/read_codec.h"
#include "proto/run_codec.h"

namespace hexad::compute {
namespace {

using PageAsks = PageCalls::Asks;

constexpr uint32_t kMaxRunBytes = proto::kMaxPagesAtOnce * quorum::kMaxPageSize;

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

std::vector<PageAnswer> AnswersOf(const PageAsks& asks, absl::StatusOr<v1::ReadRunAnswer> wire) {
  if (!wire.ok()) return AllFailed(asks, wire.status());
  auto pages = proto::FromWire(*std::move(wire));
  if (!pages.ok()) return AllFailed(asks, pages.status());
  if (pages->size() != asks.size()) {
    return AllFailed(asks, absl::InternalError("not one answer per page"));
  }
  std::vector<PageAnswer> answers;
  answers.reserve(asks.size());
  for (size_t i = 0; i < asks.size(); ++i) {
    answers.push_back({asks[i].read, {asks[i].member, std::move((*pages)[i])}});
  }
  return answers;
}

Instant NewAskDeadline() { return MonotonicNow() + PageReadCore::kAskDeadline; }

}  // namespace

PageCalls::PageCalls(uint32_t page_size, Listener listener)
    : max_run_pages_(std::min<ptrdiff_t>(kMaxRunBytes / page_size, proto::kMaxRunPages)),
      listener_(std::move(listener)) {}

void PageCalls::Ask(const ClusterNodes& nodes, Asks asks) {
  // A sequential reader can start with the first call's pages. Others need all of them.
  const bool is_in_order =
      std::ranges::is_sorted(asks, {}, [](const PageReads::Ask& ask) { return ask.question.page; });
  const auto call_of = [](const PageReads::Ask& ask) { return std::tie(ask.is_run, ask.node); };
  if (!std::ranges::is_sorted(asks, {}, call_of)) std::ranges::stable_sort(asks, {}, call_of);
  for (auto first = asks.begin(); first != asks.end();) {
    const ptrdiff_t most = first->is_run || !is_in_order ? max_run_pages_ : proto::kMaxPagesAtOnce;
    const auto last =
        std::find_if(first, first + std::min(asks.end() - first, most), [&](const auto& ask) {
          return call_of(ask) != call_of(*first) ||
                 (ask.is_run && !proto::FitInOneRun(ask.question, first->question));
        });
    Asks call(std::make_move_iterator(first), std::make_move_iterator(last));
    first = last;
    const auto channel = nodes.ChannelOf(call.front().node);
    if (channel.ok()) {
      Dispatch(*channel, std::move(call));
    } else {
      listener_(AllFailed(call, channel.status()));
    }
  }
}

void PageCalls::Dispatch(const Channel& channel, Asks asks) {
  if (asks.size() < kShortestRun && !asks.front().is_run) return Enqueue(channel, std::move(asks));
  const bool is_one_run = std::ranges::all_of(asks, [&](const PageReads::Ask& ask) {
    return proto::FitInOneRun(ask.question, asks.front().question);
  });
  if (is_one_run) return SendRun(channel, std::move(asks));
  SendInParts(channel, asks, NewAskDeadline());
}

void PageCalls::SendRun(const Channel& channel, Asks asks) {
  ++calls_;
  v1::ReadRunRequest request;
  proto::ToWire(asks.front().question, request.mutable_read());
  for (const PageReads::Ask& ask : asks) request.add_pages(ask.question.page.value());
  channel->ReadRun(
      request, PageReadCore::kAskDeadline,
      [self = shared_from_this(), asks = std::move(asks)](absl::StatusOr<v1::ReadRunAnswer> wire) {
        self->listener_(AnswersOf(asks, std::move(wire)));
      });
}

void PageCalls::SendInParts(const Channel& channel, const Asks& asks, Instant deadline) {
  for (auto first = asks.begin(); first != asks.end();) {
    const auto last = first + std::min<ptrdiff_t>(asks.end() - first, proto::kMaxPagesAtOnce);
    Send(channel, {first, last}, deadline, [] {});
    first = last;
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
                    [self = shared_from_this(), asks = std::move(asks),
                     then = std::move(then)](absl::StatusOr<v1::ReadManyAnswer> wire) {
                      self->listener_(AnswersOf(asks, std::move(wire)));
                      then();
                    });
}

}  // namespace hexad::compute
