// One storage node as this process reaches it: its channels, and the calls that are not a stream.
//
// The log has a connection of its own, so that a page read does not queue behind megabytes of redo.
// Channels reconnect by themselves, soon: a node that restarts is back within a few tens of
// milliseconds. Thread-safe. Callbacks come once, on the process's gRPC thread (call_thread.h).
#pragma once

#include <grpcpp/channel.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "proto/channel.h"
#include "proto/node.grpc.pb.h"
#include "proto/segment.grpc.pb.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

class NodeChannel {
 public:
  // `address`: "host:port". Does not connect yet.
  NodeChannel(NodeId node, AzId az, const std::string& address, proto::CurrentCluster cluster,
              const proto::tls::Credentials* credentials);

  const NodeId& node() const { return node_; }
  const AzId& az() const { return az_; }
  const std::string& address() const { return address_; }
  // A stream on it must name its receiver itself, including the disk.
  const std::shared_ptr<grpc::Channel>& log_channel() const { return log_channel_; }

  void NoteLogFailure() { log_failed_ = true; }
  // True if the last call, or any Log stream, did not reach the node.
  bool failing() const { return *call_failed_ || log_failed_; }
  bool NeedsReplacement() const;

  template <class Answer>
  using Done = std::function<void(absl::StatusOr<Answer>)>;

  void Describe(const v1::DescribeRequest& ask, Duration timeout, Done<v1::NodeDescription> done);
  void Form(const v1::FormRequest& ask, Duration timeout, Done<v1::NodeDescription> done);
  void Install(const v1::InstallMembershipRequest& ask, Duration timeout,
               Done<v1::OrderTaken> done);
  void ReadCopies(const v1::ReadCopiesRequest& ask, Duration timeout,
                  Done<v1::ReadCopiesAnswer> done);
  void RebuildCopies(const v1::RebuildCopiesRequest& ask, Duration timeout,
                     Done<v1::OrderTaken> done);
  void Discard(const v1::DiscardDiskRequest& ask, Duration timeout, Done<v1::OrderTaken> done);
  void RaiseFloor(const v1::RaiseFloorRequest& ask, Duration timeout, Done<v1::OrderTaken> done);
  void Expire(const v1::ExpireHistoryRequest& ask, Duration timeout, Done<v1::OrderTaken> done);
  void Reform(const v1::ReformRequest& ask, Duration timeout, Done<v1::OrderTaken> done);
  void Prepare(const v1::PrepareRegisterRequest& ask, Duration timeout,
               Done<v1::RegisterAnswer> done);
  void Accept(const v1::AcceptRegisterRequest& ask, Duration timeout,
              Done<v1::RegisterAnswer> done);
  void ReadRegisters(const v1::ReadRegistersRequest& ask, Duration timeout,
                     Done<v1::ReadRegistersAnswer> done);
  void DropSegments(const v1::DropSegmentsRequest& ask, Duration timeout,
                    Done<v1::DropSegmentsAnswer> done);
  void ReadPage(const v1::ReadPageRequest& ask, Duration timeout, Done<v1::ReadPageAnswer> done);
  void Fill(const v1::FillAsk& ask, Duration timeout, Done<v1::FillPart> done);
  void ReadMany(const v1::ReadManyRequest& ask, Duration timeout, Done<v1::ReadManyAnswer> done);
  void ReadRun(const v1::ReadRunRequest& ask, Duration timeout, Done<v1::ReadRunAnswer> done);
  void ScanRun(const v1::ScanRunRequest& ask, Duration timeout, Done<v1::ScanRunAnswer> done);

 private:
  // `start` is the stub's method: AsyncDescribe, ...
  template <class Answer, class Start>
  void Call(Duration timeout, Done<Answer> done, const Start& start);

  NodeId node_;
  AzId az_;
  std::string address_;
  std::shared_ptr<grpc::Channel> log_channel_;
  std::shared_ptr<grpc::Channel> call_channel_;
  std::unique_ptr<v1::NodeService::Stub> nodes_;
  std::unique_ptr<v1::SegmentService::Stub> segments_;
  const Instant created_;
  // Shared with pending calls, which may outlive this object.
  const std::shared_ptr<std::atomic<bool>> call_failed_ =
      std::make_shared<std::atomic<bool>>(false);
  std::atomic<bool> log_failed_ = false;
};

}  // namespace hexad::compute
