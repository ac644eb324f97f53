// The running node: what ties core, disk, server and threads together. node_host.h is its outside.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "process/metrics/metrics_server.h"
#include "proto/node.pb.h"
#include "storage-node/core/node_core.h"
#include "storage-node/host/call_router.h"
#include "storage-node/host/fill_work.h"
#include "storage-node/host/node_driver.h"
#include "storage-node/host/node_host.h"
#include "storage-node/host/node_level.h"
#include "storage-node/host/node_metrics.h"
#include "storage-node/host/read_work.h"
#include "storage-node/host/scrub_work.h"
#include "storage-node/host/space_monitor.h"
#include "storage-node/host/work_threads.h"
#include "storage-node/io/listener_watch.h"
#include "storage-node/io/peer_client.h"
#include "storage-node/io/rpc_server.h"

namespace hexad::storage_node {

class RunningNode final : public NodeHost, private RpcServer::Handler, private NodeDriver::Outside {
 public:
  RunningNode(const NodeHostOptions& options, std::unique_ptr<SegmentStore> store,
              std::unique_ptr<metrics::MetricsServer> metrics);
  ~RunningNode() override { Stop(); }

  absl::Status Load();
  absl::Status Serve();

  int port() const override { return server_->port(); }
  int metrics_port() const override { return metrics_server_->port(); }
  Incarnation incarnation() const override { return disk_.incarnation; }
  void Stop() override;

 private:
  // Loop thread.
  void RunLoop();
  bool Receive(Duration wait);  // false: the server has shut down
  void WatchListener();
  bool OnFrame(ConnId conn, std::vector<quorum::SegmentRequest> requests, size_t bytes) override;
  void OnStreamClosed(ConnId conn) override;
  void OnCall(UnaryCall& call) override;
  proto::Receiver Identity() const override;  // any thread

  // What the core wants; any thread.
  void QueueReply(Reply reply) override;
  void SendReplies() override;
  void CarryOut(std::vector<NodeEffect> effects) override;
  void ReadNext() override;
  void ReadOn() override;
  void DiskRefuses(const absl::Status& cause) override;
  [[noreturn]] void FailStop(const absl::Status& status) override;

  void On(ServeGossip serve);
  void On(ServeFetch serve);
  void On(ServeFind serve);
  void On(AskPeer ask);
  void On(Coalesce coalesce);
  void On(ScrubPeer ask);
  void On(const AskFill& ask);
  void On(const AskSummary& ask);
  void On(const SendStamps& send);
  void On(const EraseDisk& erase) const;
  void On(const FormDone& done);

  // Work threads. AnswerOnStream: run(plan) is the answer, or why there is none.
  template <class Asked, class Run>
  void AnswerOnStream(Asked serve, Run run);
  void CarryOutGossip(const ServeGossip& serve);
  void CarryOutCoalesce(const Coalesce& coalesce);
  absl::StatusOr<quorum::LogPart> ReadLog(const LogPlan& plan);
  void Describe(const v1::DescribeRequest& request, CallRouter::Described described);
  void ShowMetrics();

  const NodeHostOptions options_;
  const std::unique_ptr<metrics::MetricsServer> metrics_server_;
  NodeMetrics metrics_;
  const std::unique_ptr<SegmentStore> store_;
  DiskIdentity disk_;  // as it was loaded
  SpaceMonitor space_{options_};
  std::unique_ptr<NodeCore> core_;
  std::unique_ptr<NodeDriver> driver_;
  std::unique_ptr<NodeLevel> level_;
  std::unique_ptr<CallRouter> router_;
  std::unique_ptr<RpcServer> server_;
  std::unique_ptr<PeerClient> peers_;
  std::unique_ptr<WorkThreads> work_;
  std::unique_ptr<WorkThreads> describer_;  // a search for damage must not delay reads
  std::unique_ptr<WorkThreads> coalescer_;
  std::unique_ptr<ReadWork> reads_;
  std::unique_ptr<ScrubWork> scrub_;
  std::unique_ptr<FillWork> fills_;
  std::unique_ptr<ListenerWatch> listener_watch_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> loop_turned_{false};               // since the listener's watch last asked
  std::chrono::steady_clock::time_point last_read_{};  // of the loop thread
  bool turn_has_frames_ = false;                       // of the loop thread
  std::thread loop_;
};

}  // namespace hexad::storage_node
