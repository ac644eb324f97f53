#include "proto/channel.h"

#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/support/channel_arguments.h>
#include <grpcpp/support/client_interceptor.h>

#include <string_view>
#include <utility>
#include <vector>

#include "proto/caller.h"
#include "proto/frame_codec.h"
#include "proto/peer_version.h"
#include "proto/receiver.h"
#include "proto/tls/credentials.h"

namespace hexad::proto {
namespace {

// A ping when nothing came for so long, and so long for its answer. Then the connection is given up.
constexpr int kKeepaliveTimeMs = 3000;
constexpr int kKeepaliveTimeoutMs = 2000;
// The same from a storage node to its callers.
constexpr int kCallerSilentMs = 10'000;
constexpr int kCallerTimeoutMs = 5'000;

constexpr int kFirstRetryMs = 20;
constexpr int kLastRetryMs = 250;
constexpr int kShortAttemptMs = 500;
constexpr int kLongAttemptMs = 3000;
constexpr int kDnsIntervalMs = 1000;  // gRPC's default is 30 s

using InterceptorFactory = grpc::experimental::ClientInterceptorFactoryInterface;

// gRPC calls the factory before it sends a call's metadata. Returning no interceptor avoids a second
// pass through the completion queue for each operation.
class ReceiverMetadata final : public InterceptorFactory {
 public:
  ReceiverMetadata(NodeId node, CurrentCluster cluster)
      : node_(std::move(node)), cluster_(std::move(cluster)) {}

  grpc::experimental::Interceptor* CreateClientInterceptor(
      grpc::experimental::ClientRpcInfo* call) override {
    const Receiver receiver{node_, cluster_ == nullptr ? ClusterId() : cluster_()};
    call->client_context()->AddMetadata(kReceiverKey, EncodeReceiver(receiver));
    if (std::string_view(call->method()).starts_with("/hexad.v1.NodeService/")) {
      AddCallerMetadata(*call->client_context());  // page reads do not pay for it
    }
    return nullptr;
  }

 private:
  const NodeId node_;
  const CurrentCluster cluster_;
};

std::shared_ptr<grpc::ChannelCredentials> ClientCredentials(const tls::Credentials* credentials) {
  return credentials == nullptr ? grpc::InsecureChannelCredentials() : credentials->ForChannel();
}

grpc::ChannelArguments ClientArguments(const tls::Credentials* credentials, const char* server_name,
                                       ConnectTimeout timeout) {
  const bool is_long = credentials != nullptr || timeout == ConnectTimeout::kLong;
  grpc::ChannelArguments arguments;
  if (credentials != nullptr) arguments.SetSslTargetNameOverride(server_name);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // a connection of its own
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kFirstRetryMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kLastRetryMs);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, is_long ? kLongAttemptMs : kShortAttemptMs);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, kDnsIntervalMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetMaxReceiveMessageSize(kMaxMessageBytes);
  arguments.SetMaxSendMessageSize(kMaxMessageBytes);
  arguments.SetUserAgentPrefix(UserAgent());
  return arguments;
}

}  // namespace

std::shared_ptr<grpc::Channel> Connect(const std::string& address,
                                       const tls::Credentials* credentials, const char* server_name,
                                       ConnectTimeout timeout) {
  return grpc::CreateCustomChannel(address, ClientCredentials(credentials),
                                   ClientArguments(credentials, server_name, timeout));
}

std::shared_ptr<grpc::Channel> ConnectToNode(const std::string& address, const NodeId& node,
                                             CurrentCluster cluster,
                                             const tls::Credentials* credentials,
                                             ConnectTimeout timeout) {
  std::vector<std::unique_ptr<InterceptorFactory>> factories;
  factories.push_back(std::make_unique<ReceiverMetadata>(node, std::move(cluster)));
  return grpc::experimental::CreateCustomChannelWithInterceptors(
      address, ClientCredentials(credentials),
      ClientArguments(credentials, tls::kNodeServer, timeout), std::move(factories));
}

void AddListener(grpc::ServerBuilder& builder, const std::string& address,
                 const tls::Credentials* credentials, int* port) {
  builder.AddListeningPort(
      address,
      credentials == nullptr ? grpc::InsecureServerCredentials() : credentials->ForListener(),
      port);
}

void SetServerLimits(grpc::ServerBuilder& builder) {
  builder.SetMaxReceiveMessageSize(kMaxMessageBytes);
  builder.SetMaxSendMessageSize(kMaxMessageBytes);
  // Two processes on one port would each get some of the connections.
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  // Any number of our clients' pings; gRPC would close the connection after a few.
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 1000);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
}

void DropSilentCallers(grpc::ServerBuilder& builder) {
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kCallerSilentMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kCallerTimeoutMs);
}

}  // namespace hexad::proto
