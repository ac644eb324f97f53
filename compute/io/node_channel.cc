#include "compute/io/node_channel.h"

#include <chrono>
#include <utility>

#include "compute/io/call_thread.h"
#include "compute/io/clocks.h"
#include "process/completion.h"
#include "proto/channel.h"
#include "proto/status.h"

namespace hexad::compute {
namespace {

// One call until its answer is here. Deletes itself then.
template <class Answer>
class PendingCall final : public process::Completion {
 public:
  PendingCall(Duration timeout, NodeChannel::Done<Answer> done) : done_(std::move(done)) {
    context_.set_deadline(std::chrono::system_clock::now() +
                          std::chrono::microseconds(timeout.micros()));
  }
  grpc::ClientContext* context() { return &context_; }
  void AwaitAnswer(std::unique_ptr<grpc::ClientAsyncResponseReader<Answer>> reader) {
    reader_ = std::move(reader);
    reader_->Finish(&answer_, &status_, this);
  }
  void Complete(bool) override {
    const std::unique_ptr<PendingCall> self(this);
    if (status_.ok()) {
      done_(std::move(answer_));
    } else {
      done_(proto::FromGrpc(status_));
    }
  }

 private:
  const NodeChannel::Done<Answer> done_;
  grpc::ClientContext context_;
  Answer answer_;
  grpc::Status status_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<Answer>> reader_;
};

template <class Answer>
bool Reached(const NodeId&, const absl::StatusOr<Answer>& answer) {
  return !absl::IsUnavailable(answer.status());
}

// Any node responds to Describe.
bool Reached(const NodeId& node, const absl::StatusOr<v1::NodeDescription>& answer) {
  return answer.ok() ? answer->node() == node.value() : !absl::IsUnavailable(answer.status());
}

}  // namespace

template <class Answer, class Start>
void NodeChannel::Call(Duration timeout, Done<Answer> done, const Start& start) {
  auto* call = new PendingCall<Answer>(
      timeout,
      [node = node_, failed = call_failed_, done = std::move(done)](absl::StatusOr<Answer> answer) {
        *failed = !Reached(node, answer);
        done(std::move(answer));
      });
  call->AwaitAnswer(start(call->context(), &CallQueue()));
}

NodeChannel::NodeChannel(NodeId node, AzId az, const std::string& address,
                         proto::CurrentCluster cluster, const proto::tls::Credentials* credentials)
    : node_(std::move(node)),
      az_(std::move(az)),
      address_(address),
      log_channel_(proto::Connect(address, credentials)),
      call_channel_(proto::ConnectToNode(address, node_, std::move(cluster), credentials)),
      nodes_(v1::NodeService::NewStub(call_channel_)),
      segments_(v1::SegmentService::NewStub(call_channel_)),
      created_(MonotonicNow()) {}

bool NodeChannel::NeedsReplacement() const {
  return failing() && MonotonicNow() - created_ >= proto::kReplaceChannelAfter;
}

void NodeChannel::Describe(const v1::DescribeRequest& ask, Duration timeout,
                           Done<v1::NodeDescription> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncDescribe(context, ask, queue);
  });
}

void NodeChannel::Form(const v1::FormRequest& ask, Duration timeout,
                       Done<v1::NodeDescription> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncForm(context, ask, queue);
  });
}

void NodeChannel::Install(const v1::InstallMembershipRequest& ask, Duration timeout,
                          Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncInstallMembership(context, ask, queue);
  });
}

void NodeChannel::ReadCopies(const v1::ReadCopiesRequest& ask, Duration timeout,
                             Done<v1::ReadCopiesAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncReadCopies(context, ask, queue);
  });
}

void NodeChannel::RebuildCopies(const v1::RebuildCopiesRequest& ask, Duration timeout,
                                Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncRebuildCopies(context, ask, queue);
  });
}

void NodeChannel::Discard(const v1::DiscardDiskRequest& ask, Duration timeout,
                          Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncDiscardDisk(context, ask, queue);
  });
}

void NodeChannel::RaiseFloor(const v1::RaiseFloorRequest& ask, Duration timeout,
                             Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncRaiseFloor(context, ask, queue);
  });
}

void NodeChannel::Expire(const v1::ExpireHistoryRequest& ask, Duration timeout,
                         Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncExpireHistory(context, ask, queue);
  });
}

void NodeChannel::Reform(const v1::ReformRequest& ask, Duration timeout,
                         Done<v1::OrderTaken> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncReform(context, ask, queue);
  });
}

void NodeChannel::Prepare(const v1::PrepareRegisterRequest& ask, Duration timeout,
                          Done<v1::RegisterAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncPrepareRegister(context, ask, queue);
  });
}

void NodeChannel::Accept(const v1::AcceptRegisterRequest& ask, Duration timeout,
                         Done<v1::RegisterAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncAcceptRegister(context, ask, queue);
  });
}

void NodeChannel::ReadRegisters(const v1::ReadRegistersRequest& ask, Duration timeout,
                                Done<v1::ReadRegistersAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncReadRegisters(context, ask, queue);
  });
}

void NodeChannel::DropSegments(const v1::DropSegmentsRequest& ask, Duration timeout,
                               Done<v1::DropSegmentsAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return nodes_->AsyncDropSegments(context, ask, queue);
  });
}

void NodeChannel::ReadPage(const v1::ReadPageRequest& ask, Duration timeout,
                           Done<v1::ReadPageAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return segments_->AsyncReadPage(context, ask, queue);
  });
}

void NodeChannel::Fill(const v1::FillAsk& ask, Duration timeout, Done<v1::FillPart> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return segments_->AsyncFill(context, ask, queue);
  });
}

void NodeChannel::ReadMany(const v1::ReadManyRequest& ask, Duration timeout,
                           Done<v1::ReadManyAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return segments_->AsyncReadMany(context, ask, queue);
  });
}

void NodeChannel::ReadRun(const v1::ReadRunRequest& ask, Duration timeout,
                          Done<v1::ReadRunAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return segments_->AsyncReadRun(context, ask, queue);
  });
}

void NodeChannel::ScanRun(const v1::ScanRunRequest& ask, Duration timeout,
                          Done<v1::ScanRunAnswer> done) {
  Call(timeout, std::move(done), [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    return segments_->AsyncScanRun(context, ask, queue);
  });
}

}  // namespace hexad::compute
