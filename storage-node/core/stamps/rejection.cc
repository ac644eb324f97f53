#include "storage-node/core/stamps/rejection.h"

#include <string>
#include <variant>

namespace hexad::storage_node {
namespace {

struct Reject {
  using Response = std::optional<NodeEffect>;
  const absl::Status& reason;

  // Callers of every version stop counting a disk that gives this reason.
  quorum::Refused Amnesiac(const quorum::Envelope& to) const {
    quorum::Refused refused;
    refused.from = to;
    refused.reason = quorum::RefusalReason::kAmnesiac;
    refused.message = std::string(reason.message());
    return refused;
  }

  Response operator()(const RequestReceived& in) const {
    return Reply{in.conn, Amnesiac(std::visit([](const auto& r) { return r.to; }, in.request))};
  }
  Response operator()(const ReadAsked& in) const {
    return CallRefused{in.call, Amnesiac(in.read.to)};
  }
  Response operator()(const GossipAsked& in) const {
    return CallRefused{in.call, Amnesiac(in.ask.to)};
  }
  Response operator()(const SummaryAsked& in) const { return SummaryDone{in.call, {}}; }
  Response operator()(const ScrubAsked& in) const {
    return CallRefused{in.call, Amnesiac(in.ask.to)};
  }
  Response operator()(const FillAsked& in) const {
    if (in.ask.salvage) return std::nullopt;
    return CallRefused{in.call, Amnesiac(in.ask.to)};
  }
  Response operator()(const RegisterAsked& in) const {
    return RegisterDone{in.call, reason, false, {}};
  }
  Response operator()(const DropSegmentsAsked& in) const {
    return DropSegmentsDone{in.call, reason};
  }
  Response operator()(const FormAsked& /*in*/) const { return std::nullopt; }  // changes nothing
  Response operator()(const ReformAsked& /*in*/) const { return std::nullopt; }
  Response operator()(const StampsReceived& /*in*/) const { return std::nullopt; }

  template <class Other>
  Response operator()([[maybe_unused]] const Other& in) const {
    if constexpr (requires { in.order; }) {
      return OrderDone{in.call, reason};
    } else {
      static_assert(!requires { in.call; }, "decide whether a quarantined node serves this call");
      return std::nullopt;
    }
  }
};

}  // namespace

std::optional<NodeEffect> RejectionOf(const NodeInput& input, const absl::Status& reason) {
  return std::visit(Reject{reason}, input);
}

}  // namespace hexad::storage_node
