#include "compute/io/page_calls.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "proto/read_codec.h"

namespace hexad::compute {
namespace {

using Asks = std::vector<PageReads::Ask>;

void AskOne(NodeChannel& node, const PageReads::Ask& ask, const PageAnswers& done) {
  v1::ReadPageRequest wire;
  proto::ToWire(ask.question, &wire);
  node.ReadPage(wire, PageReadCore::kAskDeadline,
                [read = ask.read, member = ask.member, done](auto answer) {
                  auto told = answer.ok() ? proto::FromWire(*std::move(answer))
                                          : absl::StatusOr<proto::ReadAnswer>(answer.status());
                  done({{read, {member, std::move(told)}}});
                });
}

void AllFailed(const Asks& asks, const absl::Status& why, const PageAnswers& done) {
  std::vector<PageAnswer> answers;
  for (const PageReads::Ask& ask : asks) answers.push_back({ask.read, {ask.member, why}});
  done(answers);
}

void AskTogether(const std::shared_ptr<NodeChannel>& node, Asks asks, const PageAnswers& done) {
  v1::ReadManyRequest wire;
  for (const PageReads::Ask& ask : asks) proto::ToWire(ask.question, wire.add_reads());
  node->ReadMany(
      wire, PageReadCore::kAskDeadline,
      [node, asks = std::move(asks), done](absl::StatusOr<v1::ReadManyAnswer> wire) {
        if (absl::IsUnimplemented(wire.status())) {  // a node of an earlier release
          for (const PageReads::Ask& ask : asks) AskOne(*node, ask, done);
          return;
        }
        if (!wire.ok()) return AllFailed(asks, wire.status(), done);
        if (static_cast<size_t>(wire->answers_size()) != asks.size()) {
          return AllFailed(asks, absl::InternalError("not one answer per page"), done);
        }
        std::vector<PageAnswer> answers;
        for (size_t i = 0; i < asks.size(); ++i) {
          auto* answer = wire->mutable_answers(static_cast<int>(i));
          answers.push_back({asks[i].read, {asks[i].member, proto::FromWire(std::move(*answer))}});
        }
        done(answers);
      });
}

}  // namespace

void AskForPages(const ClusterNodes& nodes, Asks asks, const PageAnswers& done) {
  const auto call_of = [](const PageReads::Ask& ask) { return std::tie(ask.is_warm_up, ask.node); };
  std::ranges::stable_sort(asks, {}, call_of);
  for (auto first = asks.begin(); first != asks.end();) {
    const auto other = std::find_if(
        first, asks.end(), [&](const auto& ask) { return call_of(ask) != call_of(*first); });
    const auto last = first + std::min<ptrdiff_t>(other - first, proto::kMaxPagesAtOnce);
    const auto channel = nodes.ChannelOf(first->node);
    if (!channel.ok()) {
      AllFailed({first, last}, channel.status(), done);
    } else if (last - first == 1) {
      AskOne(**channel, *first, done);
    } else {
      AskTogether(*channel, {first, last}, done);
    }
    first = last;
  }
}

}  // namespace hexad::compute
