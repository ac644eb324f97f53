// The node's gRPC server: one completion queue, drained by one thread.
//
// Everything that gRPC does in this process goes through that queue: Log streams, unary calls, and
// the calls to peers. Another thread in a completion queue, or gRPC's callback API, would take
// turns with the loop thread at polling the sockets, and each message that it picked up would have
// to be handed over: measured, that adds 0.2 ms to a commit of 0.7 ms. So there is none.
#pragma once

#include <grpcpp/alarm.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "process/completion.h"
#include "proto/channel.h"
#include "proto/peer_version.h"
#include "proto/receiver.h"
#include "proto/release.h"
#include "quorum/base/instant.h"
#include "storage-node/core/node_core.h"
#include "storage-node/io/caller_list.h"
#include "storage-node/io/incoming_call.h"
#include "storage-node/io/log_stream.h"
#include "storage-node/io/unary_call.h"

namespace hexad::storage_node {

inline constexpr char kLogMethod[] = "/hexad.v1.SegmentService/Log";

struct RpcServerOptions {
  std::string listen = "127.0.0.1:0";  // host:port; port 0 = one that is free
  int max_streams = 256;               // Log streams at a time
  int max_unary_calls = 1024;          // unary calls at a time
  size_t memory_bytes = 256 << 20;     // gRPC's buffers over all connections
  const proto::tls::Credentials* credentials = nullptr;
  uint32_t level = proto::ThisRelease().min_level;  // callers must speak it
};

class RpcServer : private LogStream::Owner {
 public:
  // All called on the loop thread.
  class Handler {
   public:
    virtual ~Handler() = default;
    // True: ReadNext() reads this stream on. False: it stays parked until ResumeReading().
    virtual bool OnFrame(ConnId conn, std::vector<quorum::SegmentRequest> requests,
                         size_t bytes) = 0;
    virtual void OnStreamClosed(ConnId conn) = 0;
    virtual void OnCall(UnaryCall& call) = 0;
    // Calls that name another receiver never reach the handler.
    virtual proto::Receiver Identity() const = 0;
  };

  // UNAVAILABLE if the address cannot be had.
  static absl::StatusOr<std::unique_ptr<RpcServer>> Listen(const RpcServerOptions& options,
                                                           Handler& handler);
  // REQUIRES: Drain() has said false.
  ~RpcServer() override;

  int port() const { return port_; }
  // Any thread.
  std::vector<proto::Caller> Callers() { return callers_.List(CallerList::Clock::now()); }
  // Any thread. Also ends the streams of callers that do not speak it.
  void SetLevel(uint32_t level);
  // For operations of the loop thread's own, whose tags are Completions.
  grpc::CompletionQueue& queue() { return *queue_; }

  // Loop thread: waits until something happens, at most `wait`, then handles up to `max_events`
  // that are ready. False once the server has shut down and nothing is left.
  bool Drain(Duration wait, int max_events);

  // Loop thread: the streams that were drained, and may read on, do so. False: there are none.
  bool ReadNext();
  bool may_read_next() const { return !read_next_.empty(); }

  // Any thread: an answer for a stream's outbox (dropped if the stream is gone), and sending them.
  void Queue(ConnId conn, quorum::SegmentAnswer answer);
  void Flush();
  // Any thread: parked streams read on.
  void ResumeReading();

  // Not the loop thread, which must go on draining: refuses what is new, ends every stream, and
  // closes every connection. Then nothing but Quit() and answers may be started from other threads.
  void Shutdown();
  // After Shutdown(): lets Drain() come to its end, once every call has been answered.
  void Quit();

 private:
  RpcServer(const RpcServerOptions& options, Handler& handler);
  void OnFrame(ConnId id, std::vector<quorum::SegmentRequest> requests, size_t bytes) override;
  void OnGone(ConnId id) override;
  void Accept();
  void OnAccepted(bool ok);
  void OnQuit(bool ok);
  void OnUnaryEnded();
  // Shuts the queue down when no call can start another operation in it: gRPC aborts for that.
  void MaybeShutQueueDown();
  void StartStream(std::unique_ptr<IncomingCall> call, const proto::PeerRelease& peer);
  void Refuse(std::unique_ptr<IncomingCall> call, absl::Status status);

  const RpcServerOptions options_;
  Handler& handler_;
  int port_ = 0;
  CallerList callers_;
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<IncomingCall> accepting_;
  process::CompletionOf<RpcServer> accepted_{this, &RpcServer::OnAccepted};
  process::CompletionOf<RpcServer> quit_{this, &RpcServer::OnQuit};
  grpc::Alarm quit_alarm_;
  std::atomic<bool> stopping_{false};
  std::atomic<uint32_t> level_;
  int unary_calls_ = 0;    // of the loop thread
  bool quitting_ = false;  // of the loop thread
  uint64_t last_conn_ = 0;
  std::vector<ConnId> read_next_;  // of the loop thread

  absl::Mutex mutex_;
  std::map<ConnId, std::shared_ptr<LogStream>> streams_ ABSL_GUARDED_BY(mutex_);
  std::map<ConnId, proto::PeerRelease> releases_ ABSL_GUARDED_BY(mutex_);  // of streams_
  // With something in their outbox that nobody has flushed.
  std::vector<std::shared_ptr<LogStream>> unsent_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
