#include "storage-node/host/call_router.h"

#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/copy_codec.h"
#include "proto/node_codec.h"
#include "proto/parts_codec.h"
#include "proto/repair_codec.h"
#include "proto/stamp_codec.h"

namespace hexad::storage_node {
namespace {

constexpr int kMaxDroppedPgs = 1 << 16;
constexpr size_t kMaxRegistersBytes = 6 << 20;  // of one answer, below the largest message
constexpr size_t kRegisterOverheadBytes = 64;   // of an entry: ballots, tags and lengths

constexpr char kGossip[] = "/hexad.v1.SegmentService/Gossip";
constexpr char kScrub[] = "/hexad.v1.SegmentService/Scrub";

// False after it has answered a request that is none.
bool Parse(UnaryCall& call, google::protobuf::Message& request) {
  if (call.ParseRequest(request)) return true;
  call.Fail(absl::InvalidArgumentError(absl::StrCat("not a ", request.GetTypeName())));
  return false;
}

}  // namespace

CallRouter::CallRouter(NodeDriver& driver, NodeLevel& level, NodeMetrics& metrics,
                       Describe describe)
    : driver_(driver), level_(level), describe_(std::move(describe)), reads_(metrics) {}

const std::map<std::string, CallRouter::Method>& CallRouter::Methods() {
  static const auto* methods = new std::map<std::string, Method>{
      {kGossip, &CallRouter::Gossip},
      {"/hexad.v1.SegmentService/Summarize", &CallRouter::Summarize},
      {kScrub, &CallRouter::Scrub},
      {"/hexad.v1.NodeService/Describe", &CallRouter::DescribeNode},
      {"/hexad.v1.NodeService/Form", &CallRouter::Form},
      {"/hexad.v1.NodeService/PrepareRegister", &CallRouter::PrepareRegister},
      {"/hexad.v1.NodeService/AcceptRegister", &CallRouter::AcceptRegister},
      {"/hexad.v1.NodeService/ReadRegisters", &CallRouter::ReadRegisters},
      {"/hexad.v1.NodeService/ReadCopies", &CallRouter::ReadCopies},
      {"/hexad.v1.NodeService/RebuildCopies", &CallRouter::Order<v1::RebuildCopiesRequest>},
      {"/hexad.v1.NodeService/DropSegments", &CallRouter::DropSegments},
      {"/hexad.v1.SegmentService/Fill", &CallRouter::Fill},
      {"/hexad.v1.SegmentService/ExchangeStamps", &CallRouter::ExchangeStamps},
      {"/hexad.v1.NodeService/DiscardDisk", &CallRouter::Order<v1::DiscardDiskRequest>},
      {"/hexad.v1.NodeService/InstallMembership", &CallRouter::Order<v1::InstallMembershipRequest>},
      {"/hexad.v1.NodeService/RaiseFloor", &CallRouter::Order<v1::RaiseFloorRequest>},
      {"/hexad.v1.NodeService/ExpireHistory", &CallRouter::Order<v1::ExpireHistoryRequest>},
      {"/hexad.v1.NodeService/Reform", &CallRouter::Order<v1::ReformRequest>},
  };
  return *methods;
}

void CallRouter::Route(UnaryCall& call) {
  if (IsRead(call.method())) return (void)driver_.StepDrained(reads_.Start(call));
  if (call.method() == "/hexad.v1.NodeService/RaiseLevel") return level_.OnRaiseCall(call);
  const auto method = Methods().find(call.method());
  if (method == Methods().end()) {
    call.Fail(absl::UnimplementedError(absl::StrCat("no method ", call.method(), " here")));
    return;
  }
  (this->*method->second)(call);
}

// ---- waiting ------------------------------------------------------------------------------------

CallId CallRouter::Wait(Waiting waiting) {
  absl::MutexLock lock(&mutex_);
  const CallId id(++last_call_);
  waiting_.emplace(id, std::move(waiting));
  return id;
}

CallRouter::Waiting CallRouter::Take(CallId call) {
  absl::MutexLock lock(&mutex_);
  const auto found = waiting_.find(call);
  if (found == waiting_.end()) return {nullptr, Kind::kRead};
  const Waiting waiting = found->second;
  waiting_.erase(found);
  return waiting;
}

CallRouter::Kind CallRouter::KindOf(CallId call) {
  absl::MutexLock lock(&mutex_);
  const auto found = waiting_.find(call);
  return found == waiting_.end() ? Kind::kRead : found->second.kind;
}

template <class Asked>
void CallRouter::Ask(UnaryCall& call, Kind kind, Asked asked) {
  asked.call = Wait({&call, kind});
  const NodeInput inputs[] = {std::move(asked)};
  driver_.StepDrained(inputs);
}

// ---- methods ------------------------------------------------------------------------------------

void CallRouter::Gossip(UnaryCall& call) {
  v1::GossipAsk request;
  if (!Parse(call, request)) return;
  auto ask = proto::FromWire(request);
  if (!ask.ok()) return call.Fail(ask.status());
  Ask(call, Kind::kGossip, GossipAsked{{}, *std::move(ask)});
}

void CallRouter::Scrub(UnaryCall& call) {
  v1::ScrubAsk request;
  if (!Parse(call, request)) return;
  Ask(call, Kind::kScrub, ScrubAsked{{}, proto::FromWire(request)});
}

void CallRouter::Summarize(UnaryCall& call) {
  v1::SummaryRequest request;
  if (!Parse(call, request)) return;
  auto asker = proto::FromWire(request);
  if (!asker.ok()) return call.Fail(asker.status());
  Ask(call, Kind::kSummary, SummaryAsked{{}, *std::move(asker)});
}

void CallRouter::ExchangeStamps(UnaryCall& call) {
  v1::StampExchange request;
  if (!Parse(call, request)) return;
  auto message = proto::FromWire(request);
  if (!message.ok()) return call.Fail(message.status());
  level_.OnPeerLevel(message->cluster, request.level());
  Ask(call, Kind::kStamps, StampsReceived{{}, *std::move(message)});
}

void CallRouter::Fill(UnaryCall& call) {
  v1::FillAsk request;
  if (!Parse(call, request)) return;
  auto ask = proto::FromWire(request);
  if (!ask.ok()) return call.Fail(ask.status());
  Ask(call, Kind::kFill, FillAsked{{}, *std::move(ask)});
}

template <class Request>
void CallRouter::Order(UnaryCall& call) {
  Request request;
  if (!Parse(call, request)) return;
  auto order = proto::FromWire(request);
  if (!order.ok()) return call.Fail(order.status());
  Ask(call, Kind::kOrder, OrderAsked<typename decltype(order)::value_type>{{}, *std::move(order)});
}

template <class Wire>
void CallRouter::Sign(Wire& answer) const {
  driver_.Look([&](const NodeCore& core, Instant) {
    answer.set_incarnation(core.incarnation().value());
    answer.set_seat(core.seat().value());
    proto::ToWire(core.voters(), answer.mutable_voters());
  });
}

void CallRouter::DescribeNode(UnaryCall& call) {
  v1::DescribeRequest request;
  if (!Parse(call, request)) return;
  if (request.copies_suffice()) request.set_with_segments(false);
  AnswerDescription(call, request);
}

void CallRouter::AnswerDescription(UnaryCall& call, const v1::DescribeRequest& request) {
  describe_(request, [&call](absl::StatusOr<v1::NodeDescription> description) {
    if (description.ok()) {
      call.AnswerListing(*description);
    } else {
      call.Fail(description.status());
    }
  });
}

void CallRouter::Form(UnaryCall& call) {
  v1::FormRequest request;
  if (!Parse(call, request)) return;
  if (!request.joins() && call.role() != proto::tls::Role::kAdmin) {
    return call.Fail(absl::PermissionDeniedError("forming a new cluster needs role admin"));
  }
  auto roster = proto::RosterFromWire(request.roster());
  if (!roster.ok()) return call.Fail(roster.status());
  if (request.cluster() == 0) return call.Fail(absl::InvalidArgumentError("cluster 0 is none"));
  Ask(call, Kind::kForm,
      FormAsked{{}, ClusterId(request.cluster()), *std::move(roster), request.joins()});
}

void CallRouter::PrepareRegister(UnaryCall& call) {
  v1::PrepareRegisterRequest request;
  if (!Parse(call, request)) return;
  if (auto status = proto::CheckRegisterKey(request.key()); !status.ok()) return call.Fail(status);
  Ask(call, Kind::kRegister,
      RegisterAsked{{},
                    ClusterId(request.cluster()),
                    request.key(),
                    proto::FromWire(request.ballot()),
                    std::nullopt});
}

void CallRouter::AcceptRegister(UnaryCall& call) {
  v1::AcceptRegisterRequest request;
  if (!Parse(call, request)) return;
  if (auto status = proto::CheckRegisterKey(request.key()); !status.ok()) return call.Fail(status);
  if (auto status = proto::CheckRegisterValue(request.value()); !status.ok()) {
    return call.Fail(status);
  }
  Ask(call, Kind::kRegister,
      RegisterAsked{{},
                    ClusterId(request.cluster()),
                    request.key(),
                    proto::FromWire(request.ballot()),
                    request.value()});
}

void CallRouter::ReadRegisters(UnaryCall& call) {
  v1::ReadRegistersRequest request;
  if (!Parse(call, request)) return;
  const bool paged = request.most() != 0;
  const size_t most = paged ? request.most() : std::numeric_limits<size_t>::max() - 1;
  absl::Status votes;
  std::vector<std::pair<std::string, quorum::RegisterState>> registers;
  v1::ReadRegistersAnswer answer;
  driver_.Look([&](const NodeCore& core, Instant) {
    proto::ToWire(core.floors(), answer.mutable_floors());
    votes = core.CheckVoter(ClusterId(request.cluster()), request.salvage());
    registers = core.Registers(request.prefix(), request.after(), most + 1);
  });
  if (!votes.ok()) return call.Fail(votes);
  Sign(answer);
  size_t bytes = 0;
  for (const auto& [key, state] : registers) {
    bytes += key.size() + state.value.size() + kRegisterOverheadBytes;
    if (static_cast<size_t>(answer.entries_size()) == most || bytes > kMaxRegistersBytes) {
      answer.set_more(true);
      break;
    }
    v1::ReadRegistersAnswer::Entry* entry = answer.add_entries();
    entry->set_key(key);
    proto::ToWire(state, entry->mutable_state());
  }
  if (answer.more() && !paged) {
    return call.Fail(absl::ResourceExhaustedError(
        "too many registers for one message; name a longer prefix, or ask for pages"));
  }
  call.AnswerListing(answer);
}

void CallRouter::ReadCopies(UnaryCall& call) {
  v1::ReadCopiesRequest request;
  if (!Parse(call, request)) return;
  absl::StatusOr<quorum::CopiesPage> page;
  driver_.Look([&](const NodeCore& core, Instant now) {
    page = core.Copies({PgId(request.pg()), TimelineId(request.after())}, now);
  });
  if (!page.ok()) return call.Fail(page.status());
  v1::ReadCopiesAnswer answer;
  proto::ToWire(page->copies, answer.mutable_copies());
  answer.set_more(page->more);
  call.AnswerListing(answer);
}

void CallRouter::DropSegments(UnaryCall& call) {
  v1::DropSegmentsRequest request;
  if (!Parse(call, request)) return;
  if (request.pgs_size() > kMaxDroppedPgs) {
    return call.Fail(absl::InvalidArgumentError("too many PGs at once"));
  }
  if (request.timeline() == 0) return call.Fail(absl::InvalidArgumentError("which timeline?"));
  std::vector<PgId> pgs;
  for (uint64_t pg : request.pgs()) pgs.push_back(PgId(pg));
  Ask(call, Kind::kDrop,
      DropSegmentsAsked{
          {}, ClusterId(request.cluster()), TimelineId(request.timeline()), std::move(pgs)});
}

// ---- answers ------------------------------------------------------------------------------------

template <class Wire, class Outcome>
void CallRouter::AnswerAs(CallId call, const Outcome& answer) {
  const Waiting waiting = Take(call);
  if (waiting.call == nullptr) return;
  Wire wire;
  proto::ToWire(answer, &wire);
  waiting.call->Answer(wire);
}

void CallRouter::Answer(CallId call, const proto::GossipAnswer& answer) {
  AnswerAs<v1::GossipFill>(call, answer);
}

void CallRouter::Answer(CallId call, const proto::ScrubAnswer& answer) {
  AnswerAs<v1::ScrubFill>(call, answer);
}

void CallRouter::Answer(CallId call, const quorum::FillAnswer& answer) {
  AnswerAs<v1::FillPart>(call, answer);
}

void CallRouter::Done(const CallRefused& refused) {
  switch (KindOf(refused.call)) {
    case Kind::kGossip:
      return Answer(refused.call, proto::GossipAnswer(refused.refused));
    case Kind::kScrub:
      return Answer(refused.call, proto::ScrubAnswer(refused.refused));
    case Kind::kFill:
      return Answer(refused.call, quorum::FillAnswer(refused.refused));
    default:
      return Answer(refused.call, proto::ReadAnswer(refused.refused));
  }
}

void CallRouter::Done(const FormDone& done) {
  if (!done.status.ok()) return Fail(done.call, done.status);
  const Waiting waiting = Take(done.call);
  if (waiting.call != nullptr) AnswerDescription(*waiting.call, v1::DescribeRequest());
}

void CallRouter::Done(const RegisterDone& done) {
  if (!done.status.ok()) return Fail(done.call, done.status);
  const Waiting waiting = Take(done.call);
  if (waiting.call == nullptr) return;
  v1::RegisterAnswer wire;
  Sign(wire);
  wire.set_granted(done.granted);
  proto::ToWire(done.state, wire.mutable_state());
  waiting.call->Answer(wire);
}

void CallRouter::Done(const DropSegmentsDone& done) {
  if (!done.status.ok()) return Fail(done.call, done.status);
  const Waiting waiting = Take(done.call);
  if (waiting.call != nullptr) waiting.call->Answer(v1::DropSegmentsAnswer());
}

void CallRouter::Done(const OrderDone& done) {
  if (!done.status.ok()) return Fail(done.call, done.status);
  const Waiting waiting = Take(done.call);
  if (waiting.call != nullptr) waiting.call->Answer(v1::OrderTaken());
}

void CallRouter::Done(const SummaryDone& done) {
  AnswerAs<v1::GossipSummary>(done.call, done.summary);
}

void CallRouter::Done(const StampsDone& done) {
  const Waiting waiting = Take(done.call);
  if (waiting.call == nullptr) return;
  v1::StampExchange wire;
  proto::ToWire(done.message, &wire);
  wire.set_level(level_.LevelForPeers());
  waiting.call->Answer(wire);
}

void CallRouter::Fail(CallId call, const absl::Status& status) {
  const Waiting waiting = Take(call);
  if (waiting.call != nullptr) waiting.call->Fail(status);
}

void CallRouter::FailAll(const absl::Status& status) {
  std::map<CallId, Waiting> all;
  {
    absl::MutexLock lock(&mutex_);
    all.swap(waiting_);
  }
  for (const auto& [id, waiting] : all) waiting.call->Fail(status);
  reads_.FailAll(status);
}

}  // namespace hexad::storage_node
