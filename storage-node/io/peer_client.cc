#include "storage-node/io/peer_client.h"

#include <optional>
#include <utility>

#include "proto/channel.h"
#include "proto/fill_codec.h"
#include "proto/read_codec.h"
#include "proto/scrub_codec.h"
#include "proto/stamp_codec.h"
#include "quorum/base/check.h"

namespace hexad::storage_node {

class PeerClient::Call {
 public:
  Call(PeerClient& client, NodeId peer, std::chrono::seconds patience = kPeerDeadline)
      : client_(client), peer_(std::move(peer)) {
    context_.set_deadline(std::chrono::system_clock::now() + patience);
  }
  virtual ~Call() = default;

  virtual void Start(v1::SegmentService::Stub& stub) = 0;
  virtual bool is_limited() const { return true; }  // by kMaxAsksPerPeer
  bool arrived() const { return status_.ok(); }
  bool unreachable() const { return status_.error_code() == grpc::StatusCode::UNAVAILABLE; }
  void Cancel() { context_.TryCancel(); }
  const NodeId& peer() const { return peer_; }

 protected:
  // A refusal is no fill: the core asks somebody else next time.
  virtual NodeInput TakeAnswer(bool arrived) = 0;
  void OnFinished(bool ok) { client_.Ended(this, TakeAnswer(ok && status_.ok())); }

  PeerClient& client_;
  const NodeId peer_;
  grpc::ClientContext context_;
  grpc::Status status_;
  process::CompletionOf<Call> finished_{this, &Call::OnFinished};
};

class PeerClient::GossipCall : public Call {
 public:
  GossipCall(PeerClient& client, AskPeer ask) : Call(client, ask.peer), ask_(std::move(ask)) {}

  void Start(v1::SegmentService::Stub& stub) override {
    v1::GossipAsk request;
    proto::ToWire(ask_.ask, &request);
    reader_ = stub.AsyncGossip(&context_, request, &client_.queue_);
    reader_->Finish(&fill_, &status_, &finished_);
  }

 private:
  NodeInput TakeAnswer(bool arrived) override {
    PeerAnswered answered{peer_, ask_.ask.to.pg, ask_.ask.to.timeline, std::nullopt};
    if (!arrived) return answered;
    auto answer = proto::FromWire(std::move(fill_));
    if (!answer.ok()) return answered;
    if (auto* fill = std::get_if<quorum::GossipFill>(&*answer)) answered.fill = std::move(*fill);
    if (auto* refused = std::get_if<quorum::Refused>(&*answer))
      answered.refused = std::move(*refused);
    return answered;
  }

  const AskPeer ask_;
  v1::GossipFill fill_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::GossipFill>> reader_;
};

class PeerClient::SummaryCall : public Call {
 public:
  SummaryCall(PeerClient& client, const AskSummary& ask) : Call(client, ask.peer) {
    request_.set_asker(ask.asker.value());
  }

  void Start(v1::SegmentService::Stub& stub) override {
    reader_ = stub.AsyncSummarize(&context_, request_, &client_.queue_);
    reader_->Finish(&response_, &status_, &finished_);
  }
  bool is_limited() const override { return false; }

 private:
  NodeInput TakeAnswer(bool arrived) override {
    SummaryAnswered answered{peer_, std::nullopt};
    if (!arrived) return answered;
    if (auto summary = proto::FromWire(response_); summary.ok())
      answered.summary = *std::move(summary);
    return answered;
  }

  v1::SummaryRequest request_;
  v1::GossipSummary response_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::GossipSummary>> reader_;
};

class PeerClient::ScrubCall : public Call {
 public:
  ScrubCall(PeerClient& client, ScrubPeer ask) : Call(client, ask.peer), ask_(std::move(ask)) {}

  void Start(v1::SegmentService::Stub& stub) override {
    v1::ScrubAsk request;
    proto::ToWire(ask_.ask, &request);
    reader_ = stub.AsyncScrub(&context_, request, &client_.queue_);
    reader_->Finish(&fill_, &status_, &finished_);
  }

 private:
  NodeInput TakeAnswer(bool arrived) override {
    Scrubbed scrubbed{ask_.question, peer_, std::nullopt};
    if (!arrived) return scrubbed;
    auto answer = proto::FromWire(std::move(fill_));
    if (!answer.ok()) return scrubbed;
    if (auto* fill = std::get_if<quorum::ScrubFill>(&*answer)) scrubbed.fill = std::move(*fill);
    return scrubbed;
  }

  const ScrubPeer ask_;
  v1::ScrubFill fill_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ScrubFill>> reader_;
};

class PeerClient::FillCall : public Call {
 public:
  FillCall(PeerClient& client, const AskFill& ask)
      : Call(client, ask.peer, kFillDeadline), question_(ask.question) {
    proto::ToWire(ask.ask, &request_);
  }

  void Start(v1::SegmentService::Stub& stub) override {
    reader_ = stub.AsyncFill(&context_, request_, &client_.queue_);
    reader_->Finish(&part_, &status_, &finished_);
  }
  bool is_limited() const override { return false; }

 private:
  NodeInput TakeAnswer(bool arrived) override {
    FillAnswered answered{question_, std::nullopt};
    if (!arrived) return answered;
    auto answer = proto::FromWire(std::move(part_));
    if (answer.ok()) answered.answer = *std::move(answer);
    return answered;
  }

  const uint64_t question_;
  v1::FillAsk request_;
  v1::FillPart part_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::FillPart>> reader_;
};

class PeerClient::StampCall : public Call {
 public:
  StampCall(PeerClient& client, const SendStamps& ask, LevelExchange& level)
      : Call(client, ask.peer), level_(level) {
    proto::ToWire(ask.message, &request_);
    request_.set_level(level.LevelForPeers());
  }

  void Start(v1::SegmentService::Stub& stub) override {
    reader_ = stub.AsyncExchangeStamps(&context_, request_, &client_.queue_);
    reader_->Finish(&response_, &status_, &finished_);
  }
  bool is_limited() const override { return false; }

 private:
  NodeInput TakeAnswer(bool arrived) override {
    StampsAnswered answered{peer_, std::nullopt};
    if (!arrived) return answered;
    level_.OnPeerLevel(ClusterId(response_.cluster()), response_.level());
    if (auto message = proto::FromWire(response_); message.ok())
      answered.message = *std::move(message);
    return answered;
  }

  LevelExchange& level_;
  v1::StampExchange request_;
  v1::StampExchange response_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::StampExchange>> reader_;
};

PeerClient::PeerClient(Addresses addresses, grpc::CompletionQueue& queue, Answered answered,
                       ReadAddresses read_again, proto::CurrentCluster cluster,
                       const proto::tls::Credentials* credentials)
    : queue_(queue),
      answered_(std::move(answered)),
      read_again_(std::move(read_again)),
      cluster_(std::move(cluster)),
      credentials_(credentials) {
  absl::MutexLock lock(&mutex_);
  TakeAddresses(std::move(addresses));
}

// A call that is under way keeps the channel of its stub alive.
void PeerClient::TakeAddresses(Addresses addresses) {
  for (auto& [node, address] : addresses) {
    Peer& peer = peers_[node];
    if (peer.address != address) peer.stub.reset();
    peer.address = std::move(address);
  }
}

void PeerClient::LookUp(const NodeId& peer) {
  const auto known = peers_.find(peer);
  if (read_again_ == nullptr || (known != peers_.end() && !known->second.silent)) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - read_at_ < std::chrono::seconds(1)) return;
  read_at_ = now;
  TakeAddresses(read_again_());
}

PeerClient::~PeerClient() {
  absl::MutexLock lock(&mutex_);
  INVARIANT(calls_.empty());
}

bool PeerClient::Ask(const AskPeer& ask) {
  return Start(ask.peer, std::make_unique<GossipCall>(*this, ask));
}

bool PeerClient::Ask(const AskSummary& ask) {
  return Start(ask.peer, std::make_unique<SummaryCall>(*this, ask));
}

bool PeerClient::Ask(const ScrubPeer& ask) {
  return Start(ask.peer, std::make_unique<ScrubCall>(*this, ask));
}

bool PeerClient::Ask(const AskFill& ask) {
  return Start(ask.peer, std::make_unique<FillCall>(*this, ask));
}

bool PeerClient::Ask(const SendStamps& ask, LevelExchange& level) {
  return Start(ask.peer, std::make_unique<StampCall>(*this, ask, level));
}

bool PeerClient::Start(const NodeId& peer_id, std::unique_ptr<Call> call) {
  absl::MutexLock lock(&mutex_);
  LookUp(peer_id);
  const auto found = peers_.find(peer_id);
  if (found == peers_.end()) return false;
  Peer& peer = found->second;
  if (call->is_limited() && peer.asks == kMaxAsksPerPeer) return false;
  if (peer.stub == nullptr) {
    peer.stub = v1::SegmentService::NewStub(
        proto::ConnectToNode(peer.address, peer_id, cluster_, credentials_));
    peer.connected_at = std::chrono::steady_clock::now();
  }
  Call& started = *call;
  calls_.emplace(&started, std::move(call));
  if (started.is_limited()) ++peer.asks;
  started.Start(*peer.stub);
  return true;
}

void PeerClient::Ended(Call* call, NodeInput answered) {
  {
    absl::MutexLock lock(&mutex_);
    Peer& peer = peers_.at(call->peer());
    if (call->is_limited()) --peer.asks;
    peer.silent = !call->arrived();
    const std::chrono::nanoseconds age = std::chrono::steady_clock::now() - peer.connected_at;
    if (call->unreachable() && age.count() >= proto::kReplaceChannelAfter.nanos())
      peer.stub.reset();
    calls_.erase(call);
  }
  answered_(std::move(answered));
}

void PeerClient::CancelAll() {
  absl::MutexLock lock(&mutex_);
  for (const auto& [call, owner] : calls_) call->Cancel();
}

}  // namespace hexad::storage_node
