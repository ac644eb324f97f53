#include "storage-node/io/rpc_server.h"

#include <grpcpp/resource_quota.h>
#include <grpcpp/server_builder.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/channel.h"
#include "proto/node.pb.h"
#include "proto/peer_version.h"
#include "proto/tls/credentials.h"
#include "quorum/base/checksum.h"

namespace hexad::storage_node {
namespace {

constexpr int kStreamsPerConnection = 1024;

absl::Status Stopping() { return absl::UnavailableError("this node is stopping"); }

// gRPC rounds a deadline up to the next millisecond, so "now" would be a sleep.
gpr_timespec DeadlineAfter(Duration wait) {
  if (wait <= Duration()) return gpr_time_0(GPR_CLOCK_MONOTONIC);
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(wait.nanos(), GPR_TIMESPAN));
}

proto::PeerRelease ReleaseOfCaller(const grpc::GenericServerContext& context) {
  const auto& metadata = context.client_metadata();
  const auto agent = metadata.find("user-agent");
  const std::string named =
      agent == metadata.end() ? "" : std::string(agent->second.data(), agent->second.size());
  return proto::ParseUserAgent(named);
}

// Other tools name no receiver. Describe is exempt, because it shows where an address leads. Form
// and Reform change the cluster, and check it themselves.
absl::Status CheckAddressee(const grpc::GenericServerContext& context,
                            const RpcServer::Handler& handler) {
  const std::string& method = context.method();
  const auto& metadata = context.client_metadata();
  const auto named = metadata.find(proto::kReceiverKey);
  if (named == metadata.end() || method == "/hexad.v1.NodeService/Describe")
    return absl::OkStatus();
  auto intended = proto::DecodeReceiver(std::string(named->second.data(), named->second.size()));
  if (!intended.ok()) return intended.status();
  if (method == "/hexad.v1.NodeService/Form" || method == "/hexad.v1.NodeService/Reform") {
    intended->cluster = ClusterId();
  }
  return proto::CheckReceiver(*intended, handler.Identity());
}

// Stands for all processes of one release on one host.
std::string UnannouncedCaller(const std::string& address, const proto::PeerRelease& peer) {
  const std::string host = address.substr(0, address.rfind(':'));  // "ipv4:10.0.0.1"
  v1::Caller wire;
  proto::CallerToWire({.kind = "client",
                       .id = Checksum(absl::StrCat(host, " ", peer.version)) | 1,
                       .host = host.substr(host.find(':') + 1),
                       .version = peer.version,
                       .max_level = peer.max_level},
                      &wire);
  return wire.SerializeAsString();
}

// A client that does not announce itself is listed only if it would hold up an upgrade.
// A reader's announcement is ignored: as a database server, it would attract clients and passwords.
void RecordCaller(const IncomingCall& call, const proto::PeerRelease& peer,
                  std::optional<uint64_t> stream, CallerList& callers) {
  const grpc::GenericServerContext& context = call.context;
  const auto& metadata = context.client_metadata();
  const auto named = metadata.find(proto::kCallerKey);
  if (named != metadata.end() && Includes(call.role, proto::tls::Role::kWriter)) {
    callers.OnCall(std::string(named->second.data(), named->second.size()), stream,
                   CallerList::Clock::now());
  } else if (peer.max_level < proto::ThisRelease().max_level &&
             (stream.has_value() || context.method().starts_with("/hexad.v1.NodeService/"))) {
    callers.OnCall(UnannouncedCaller(context.peer(), peer), stream, CallerList::Clock::now());
  }
}

}  // namespace

RpcServer::RpcServer(const RpcServerOptions& options, Handler& handler)
    : options_(options), handler_(handler), level_(options.level) {}

RpcServer::~RpcServer() = default;

absl::StatusOr<std::unique_ptr<RpcServer>> RpcServer::Listen(const RpcServerOptions& options,
                                                             Handler& handler) {
  std::unique_ptr<RpcServer> server(new RpcServer(options, handler));
  grpc::ResourceQuota quota("hexad-storage-node");
  quota.Resize(options.memory_bytes);
  grpc::ServerBuilder builder;
  proto::AddListener(builder, options.listen, options.credentials, &server->port_);
  builder.SetResourceQuota(quota);
  proto::SetServerLimits(builder);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsPerConnection);
  proto::DropSilentCallers(builder);
  builder.RegisterAsyncGenericService(&server->service_);
  server->queue_ = builder.AddCompletionQueue();
  server->server_ = builder.BuildAndStart();
  if (server->server_ == nullptr || server->port_ == 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", options.listen, "; is the port in use?"));
  }
  server->Accept();
  return server;
}

bool RpcServer::Drain(Duration wait, int max_events) {
  void* tag = nullptr;
  bool ok = false;
  auto status = queue_->AsyncNext(&tag, &ok, DeadlineAfter(wait));
  for (int events = 0; status == grpc::CompletionQueue::GOT_EVENT;) {
    static_cast<process::Completion*>(tag)->Complete(ok);
    if (++events == max_events) return true;
    status = queue_->AsyncNext(&tag, &ok, DeadlineAfter(Duration()));
  }
  return status != grpc::CompletionQueue::SHUTDOWN;
}

// ---- new calls ----------------------------------------------------------------------------------

void RpcServer::Accept() {
  accepting_ = std::make_unique<IncomingCall>();
  service_.RequestCall(&accepting_->context, &accepting_->io, queue_.get(), queue_.get(),
                       &accepted_);
}

void RpcServer::OnAccepted(bool ok) {
  std::unique_ptr<IncomingCall> call = std::move(accepting_);
  if (!ok) return MaybeShutQueueDown();  // the server shuts down
  Accept();
  if (stopping_) return Refuse(std::move(call), Stopping());
  if (options_.credentials != nullptr) {  // which have refused the methods that its role lacks
    call->role =
        proto::tls::RoleOfCaller(*call->context.auth_context()).value_or(proto::tls::Role::kNode);
  }
  const proto::PeerRelease peer = ReleaseOfCaller(call->context);
  uint32_t level = level_;
  // An empty node starts at its lowest level, which the next release no longer speaks. It must still
  // be able to join, and then learns the cluster's level from an exchange of stamps.
  if (peer.min_level > level &&
      (handler_.Identity().cluster == ClusterId() ||
       call->context.method() == "/hexad.v1.SegmentService/ExchangeStamps")) {
    level = std::min(peer.min_level, proto::ThisRelease().max_level);
  }
  absl::Status admitted = proto::CheckPeer(peer, level);
  if (admitted.ok()) admitted = CheckAddressee(call->context, handler_);
  if (!admitted.ok()) return Refuse(std::move(call), std::move(admitted));
  if (call->context.method() == kLogMethod) return StartStream(std::move(call), peer);
  if (unary_calls_ >= options_.max_unary_calls) {
    return Refuse(std::move(call), absl::ResourceExhaustedError("too many calls at once"));
  }
  RecordCaller(*call, peer, std::nullopt, callers_);
  ++unary_calls_;
  UnaryCall::Start(
      std::move(call), [this](UnaryCall& unary) { handler_.OnCall(unary); },
      [this] { OnUnaryEnded(); });
}

void RpcServer::Refuse(std::unique_ptr<IncomingCall> call, absl::Status status) {
  ++unary_calls_;
  UnaryCall::Start(
      std::move(call), [status = std::move(status)](UnaryCall& unary) { unary.Fail(status); },
      [this] { OnUnaryEnded(); });
}

void RpcServer::StartStream(std::unique_ptr<IncomingCall> call, const proto::PeerRelease& peer) {
  std::shared_ptr<LogStream> stream;
  {
    absl::MutexLock lock(&mutex_);
    if (streams_.size() < static_cast<size_t>(options_.max_streams)) {
      const ConnId id(++last_conn_);
      RecordCaller(*call, peer, id.value(), callers_);
      LogStream::Owner& owner = *this;
      stream = std::make_shared<LogStream>(id, std::move(call), owner);
      streams_.emplace(id, stream);
      releases_.emplace(id, peer);
    }
  }
  if (stream == nullptr) {
    return Refuse(std::move(call), absl::ResourceExhaustedError("too many Log streams"));
  }
  stream->Start();
  if (stopping_) stream->End(Stopping());  // Shutdown() may have looked before it was there
  if (auto spoken = proto::CheckPeer(peer, level_); !spoken.ok())
    stream->End(spoken);  // SetLevel too
}

void RpcServer::SetLevel(uint32_t level) {
  level_ = level;
  absl::MutexLock lock(&mutex_);
  for (const auto& [conn, peer] : releases_) {
    if (auto spoken = proto::CheckPeer(peer, level); !spoken.ok()) streams_.at(conn)->End(spoken);
  }
}

void RpcServer::OnFrame(ConnId id, std::vector<quorum::SegmentRequest> requests, size_t bytes) {
  if (handler_.OnFrame(id, std::move(requests), bytes)) read_next_.push_back(id);
}

bool RpcServer::ReadNext() {
  if (read_next_.empty()) return false;
  absl::MutexLock lock(&mutex_);
  for (ConnId conn : read_next_) {
    if (const auto stream = streams_.find(conn); stream != streams_.end()) {
      stream->second->ResumeReading();
    }
  }
  read_next_.clear();
  return true;
}

void RpcServer::OnGone(ConnId id) {
  handler_.OnStreamClosed(id);
  callers_.OnStreamClosed(id.value(), CallerList::Clock::now());
  {
    absl::MutexLock lock(&mutex_);
    streams_.erase(id);
    releases_.erase(id);
  }
  MaybeShutQueueDown();
}

// ---- answers ------------------------------------------------------------------------------------

void RpcServer::Queue(ConnId conn, quorum::SegmentAnswer answer) {
  absl::MutexLock lock(&mutex_);
  const auto stream = streams_.find(conn);
  if (stream == streams_.end()) return;
  if (stream->second->Queue(std::move(answer))) unsent_.push_back(stream->second);
}

void RpcServer::Flush() {
  std::vector<std::shared_ptr<LogStream>> streams;
  {
    absl::MutexLock lock(&mutex_);
    streams.swap(unsent_);
  }
  for (const auto& stream : streams) stream->Flush();
}

void RpcServer::ResumeReading() {
  absl::MutexLock lock(&mutex_);
  for (const auto& [conn, stream] : streams_) stream->ResumeReading();
}

// ---- the end ------------------------------------------------------------------------------------

void RpcServer::Shutdown() {
  stopping_ = true;
  {
    absl::MutexLock lock(&mutex_);
    for (const auto& [conn, stream] : streams_) stream->End(Stopping());
  }
  server_->Shutdown(std::chrono::system_clock::now());
}

void RpcServer::Quit() { quit_alarm_.Set(queue_.get(), gpr_time_0(GPR_CLOCK_MONOTONIC), &quit_); }

void RpcServer::OnQuit(bool) {
  quitting_ = true;
  MaybeShutQueueDown();
}

void RpcServer::OnUnaryEnded() {
  --unary_calls_;
  MaybeShutQueueDown();
}

// Closed connections do not end calls: one that is read or written at that moment still has to hear
// of it and to finish.
void RpcServer::MaybeShutQueueDown() {
  if (!quitting_ || accepting_ != nullptr || unary_calls_ > 0) return;
  {
    absl::MutexLock lock(&mutex_);
    if (!streams_.empty()) return;
  }
  quitting_ = false;  // once
  queue_->Shutdown();
}

}  // namespace hexad::storage_node
