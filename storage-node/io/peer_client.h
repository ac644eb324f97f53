// Asks other storage nodes: the client's side of gossip, of the scrub and of a fill.
#pragma once

#include <grpcpp/completion_queue.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/completion.h"
#include "proto/channel.h"
#include "proto/segment.grpc.pb.h"
#include "quorum/messages.h"
#include "storage-node/core/node_core.h"
#include "storage-node/io/level_exchange.h"

namespace hexad::storage_node {

inline constexpr std::chrono::seconds kPeerDeadline{2};
inline constexpr std::chrono::seconds kFillDeadline{5};  // its source may rest, and serve others
inline constexpr int kMaxAsksPerPeer = 4;  // of gossip and scrub; fills bound their own

// Thread-safe. Connections are made when they are first needed.
class PeerClient {
 public:
  // Called on the loop thread, once for each question, never from inside Ask.
  using Answered = std::function<void(NodeInput)>;

  // Where each node of the cluster file listens now; empty if that cannot be told.
  using Addresses = std::map<NodeId, std::string>;
  using ReadAddresses = std::function<Addresses()>;

  // `read_again` is called, once a second at most, for a peer that is unknown or does not answer.
  PeerClient(Addresses addresses, grpc::CompletionQueue& queue, Answered answered,
             ReadAddresses read_again, proto::CurrentCluster cluster,
             const proto::tls::Credentials* credentials);
  ~PeerClient();

  // False, and no answer follows, if the peer is unknown or has kMaxAsksPerPeer unanswered.
  bool Ask(const AskPeer& ask);
  bool Ask(const AskSummary& ask);
  bool Ask(const ScrubPeer& ask);
  bool Ask(const AskFill& ask);
  bool Ask(const SendStamps& ask, LevelExchange& level);
  // Every Ask that is under way ends soon, without a fill. No more may follow.
  void CancelAll();

 private:
  class Call;
  class GossipCall;
  class SummaryCall;
  class ScrubCall;
  class FillCall;
  class StampCall;
  struct Peer {
    std::string address;
    std::unique_ptr<v1::SegmentService::Stub> stub;
    std::chrono::steady_clock::time_point connected_at;
    int asks = 0;
    bool silent = false;  // to the last question
  };
  bool Start(const NodeId& peer, std::unique_ptr<Call> call);
  void Ended(Call* call, NodeInput answered);
  void TakeAddresses(Addresses addresses) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LookUp(const NodeId& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  grpc::CompletionQueue& queue_;
  const Answered answered_;
  const ReadAddresses read_again_;
  const proto::CurrentCluster cluster_;
  const proto::tls::Credentials* const credentials_;
  absl::Mutex mutex_;
  std::chrono::steady_clock::time_point read_at_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, Peer> peers_ ABSL_GUARDED_BY(mutex_);
  std::map<Call*, std::unique_ptr<Call>> calls_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
