// Where connections between Hexad's processes begin: every gRPC channel is made here, and every
// server takes its limits from here, so that both ends agree on them.
//
// - Never through an HTTP proxy: nodes and compute are reached directly, whatever http_proxy says.
// - A message has at most kMaxMessageBytes in either direction.
// - A peer that vanished without a word (a machine or its network, not a process) is found out by
//   gRPC's keepalive.
// - A caller names its version with each call (peer_version.h).
// - With credentials both ends use mutual TLS (tls/credentials.h); null means plaintext.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/server_builder.h>

#include <functional>
#include <memory>
#include <string>

#include "proto/tls/roles.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::proto {

namespace tls {
class Credentials;
}

// How long one attempt to connect may take. The calls that wait for it then fail, whatever their
// deadline. With TLS it is always long: each repeated handshake would waste CPU time.
enum class ConnectTimeout {
  kShort,  // for a caller that retries, and must notice a peer's return quickly
  kLong,   // for a caller that asks once, and would report a busy peer as unreachable
};

// A channel with a connection of its own to host:port. It connects at the first call, and again
// whenever the connection is lost, within a quarter of a second of the peer's return.
// `server_name` is what the peer's certificate must name (tls/roles.h).
std::shared_ptr<grpc::Channel> Connect(const std::string& address,
                                       const tls::Credentials* credentials = nullptr,
                                       const char* server_name = tls::kNodeServer,
                                       ConnectTimeout timeout = ConnectTimeout::kShort);

// The same to a storage node: every call names its receiver (receiver.h). `cluster` runs in the
// calling thread as each call starts. Without it, calls name only the node.
using CurrentCluster = std::function<ClusterId()>;
std::shared_ptr<grpc::Channel> ConnectToNode(const std::string& address, const NodeId& node,
                                             CurrentCluster cluster = nullptr,
                                             const tls::Credentials* credentials = nullptr,
                                             ConnectTimeout timeout = ConnectTimeout::kShort);

// Long-lived callers replace a channel of this age if its calls fail with UNAVAILABLE. gRPC backs off
// for up to two minutes after failed DNS lookups, and keeps a connection to the wrong node forever.
inline constexpr Duration kReplaceChannelAfter = Duration::Seconds(2);

// Sets `port` when the server is built; it stays 0 if the address cannot be had.
void AddListener(grpc::ServerBuilder& builder, const std::string& address,
                 const tls::Credentials* credentials, int* port);

// What each of our servers accepts. The port must be this process's alone.
void SetServerLimits(grpc::ServerBuilder& builder);

// The server pings a connection that says nothing, and drops it if no answer comes.
void DropSilentCallers(grpc::ServerBuilder& builder);

}  // namespace hexad::proto
