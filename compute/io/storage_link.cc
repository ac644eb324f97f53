#include "compute/io/storage_link.h"

#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>

#include <algorithm>
#include <utility>

#include "compute/io/call_thread.h"
#include "compute/io/clocks.h"
#include "process/completion.h"
#include "proto/caller.h"
#include "proto/receiver.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// Another volume's commit may wait for a node to write one frame (storage-node/host/node_driver.h).
constexpr size_t kWriterFrameBytes = proto::kFullFrameBytes / 2;
constexpr char kLogMethod[] = "/hexad.v1.SegmentService/Log";
// A stream that has ended, or a refusal that nobody asked for, is seen twice so much later at most.
constexpr Duration kLookAtPause = Duration::Millis(20);

}  // namespace

// One attempt at the stream. Its completions come one at a time, on the process's gRPC thread; a
// write may begin and end on any. It keeps itself alive until nothing is under way any more.
//
//   Start --> OnStarted --> reading, and writing whenever there is something to send
//   a read fails --> Finish --> OnFinished, and the write that is under way has ended --> Gone
//
// A read that begins makes gRPC tell the node at once how much of the window is free: one more packet
// for each ack, which wakes the node. So while the node owes no answer the next read waits for the next
// write, whose packet tells that as well, or until LookAtPause ends that.
class StorageLink::Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(std::shared_ptr<StorageLink> link, std::shared_ptr<NodeChannel> channel,
         const proto::Receiver& receiver)
      : link_(std::move(link)), channel_(std::move(channel)), stub_(channel_->log_channel()) {
    context_.AddMetadata(proto::kReceiverKey, proto::EncodeReceiver(receiver));
    proto::AddCallerMetadata(context_);
  }

  // REQUIRES: link_->writing_ is set, until the stream has started.
  void Start() {
    self_ = shared_from_this();
    io_ = stub_.PrepareCall(&context_, kLogMethod, &CallQueue());
    io_->StartCall(&started_);
  }
  void Cancel() {
    context_.TryCancel();
    {
      const absl::MutexLock lock(&link_->mutex_);
      cancelled_ = true;
    }
    ReadOn();
  }
  void ProbeNode() {
    v1::DescribeRequest request;
    request.set_copies_suffice(true);  // the node need not list its directory
    const auto done = [weak = link_->weak_from_this()](const auto& description) {
      const auto link = weak.lock();
      if (link == nullptr || !description.ok()) return;
      if (description->node() != link->node_.value()) return;
      const absl::MutexLock lock(&link->mutex_);
      link->silence_.OnProbeResponse(MonotonicNow());
    };
    channel_->Describe(request, SilenceWatch::kNodeTimeout, done);
  }

  // REQUIRES: link_->writing_ is set, on behalf of this call; the link's mutex is not held; the
  // caller holds this stream.
  void WriteFirst() {
    if (!link_->NextFrame(sending_)) return GoIfOver();
    const auto ended = EndsAtOnce(written_, [this] { io_->Write(sending_, &written_); });
    ReadOn();
    if (ended.has_value()) OnWritten(*ended);
  }

 private:
  // What has collected meanwhile. The gRPC thread goes on after it: the caller has other links to write to.
  void WriteNext() {
    if (link_->NextFrame(sending_)) {
      const auto alive = shared_from_this();  // the write may end on another thread at once
      io_->Write(sending_, &written_);
      ReadOn();
    } else {
      GoIfOver();
    }
  }
  void OnStarted(bool ok) {
    if (ok) {
      io_->Read(&received_, &read_);
    } else {
      Close();
    }
    WriteNext();
  }
  void OnRead(bool ok) {
    if (!ok) return Close();
    answered_ = true;
    link_->Received(this, received_);
    received_.Clear();
    if (!PauseReading()) io_->Read(&received_, &read_);
  }
  // False: an answer is on its way.
  bool PauseReading() {
    const absl::MutexLock lock(&link_->mutex_);
    paused_ = !cancelled_ && link_->owed_.none();
    pause_is_new_ = true;
    if (paused_ && !std::exchange(pause_is_timed_, true)) LookAtPauseLater();
    return paused_;
  }
  // At the same instants for all links, so that they share the timer's wake-up.
  void LookAtPauseLater() {
    const int64_t period = kLookAtPause.nanos();
    const Instant next((MonotonicNow().nanos() / period + 1) * period);
    link_->timer_->At(next, [weak = weak_from_this()] {
      if (const auto stream = weak.lock()) stream->LookAtPause();
    });
  }
  // A pause ends at the second look: under load a write ends it before that.
  void LookAtPause() {
    {
      const absl::MutexLock lock(&link_->mutex_);
      if (paused_ && std::exchange(pause_is_new_, false)) return LookAtPauseLater();
      pause_is_timed_ = false;
    }
    ReadOn();
  }
  void ReadOn() {
    {
      const absl::MutexLock lock(&link_->mutex_);
      if (!std::exchange(paused_, false)) return;
    }
    io_->Read(&received_, &read_);
  }
  void OnWritten(bool ok) {
    sending_.Clear();
    if (!ok) Cancel();  // the read side ends next, and closes
    WriteNext();
  }
  // Nothing is read after this, and no write begins.
  void Close() {
    Cancel();
    {
      const absl::MutexLock lock(&link_->mutex_);
      link_->DropUnsent();
    }
    io_->Finish(&status_, &finished_);
  }
  void OnFinished(bool) {
    const auto alive = shared_from_this();  // a write that ends just now may let go of it
    {
      const absl::MutexLock lock(&link_->mutex_);
      over_ = true;
    }
    GoIfOver();
  }
  void GoIfOver() {
    std::shared_ptr<Stream> last;
    {
      const absl::MutexLock lock(&link_->mutex_);
      if (!over_ || link_->writing_) return;
      last.swap(self_);
    }
    if (last == nullptr) return;  // somebody else was here
    if (!answered_ && !link_->stopped()) channel_->NoteLogFailure();
    link_->Ended(this);
  }

  const std::shared_ptr<StorageLink> link_;
  const std::shared_ptr<NodeChannel> channel_;
  grpc::GenericStub stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> io_;
  grpc::ByteBuffer received_;
  grpc::ByteBuffer sending_;
  grpc::Status status_;
  bool answered_ = false;  // set on the gRPC thread, before `over_`
  process::CompletionOf<Stream> started_{this, &Stream::OnStarted};
  process::CompletionOf<Stream> read_{this, &Stream::OnRead};
  process::CompletionOf<Stream> written_{this, &Stream::OnWritten};
  process::CompletionOf<Stream> finished_{this, &Stream::OnFinished};
  std::shared_ptr<Stream> self_;  // guarded by link_->mutex_ once started
  bool over_ ABSL_GUARDED_BY(link_->mutex_) = false;
  bool cancelled_ ABSL_GUARDED_BY(link_->mutex_) = false;
  bool paused_ ABSL_GUARDED_BY(link_->mutex_) = false;        // no read is under way
  bool pause_is_new_ ABSL_GUARDED_BY(link_->mutex_) = false;  // nobody has looked at it yet
  bool pause_is_timed_ ABSL_GUARDED_BY(link_->mutex_) = false;
};

StorageLink::StorageLink(NodeId node, const ClusterNodes& nodes,
                         std::weak_ptr<LinkListener> listener)
    : node_(std::move(node)),
      directory_(nodes.directory),
      cluster_(nodes.id),
      timer_(nodes.timer),
      listener_(std::move(listener)),
      jitter_(RandomNumber()) {}

StorageLink::~StorageLink() = default;

void StorageLink::Start() { Connect(); }

void StorageLink::Stop(std::function<void()> ended) {
  std::shared_ptr<Stream> stream;
  {
    const absl::MutexLock lock(&mutex_);
    stopped_ = true;
    DropUnsent();
    stream = stream_;
    if (stream != nullptr) on_ended_ = std::move(ended);
  }
  if (stream != nullptr) return stream->Cancel();
  ended();
}

void StorageLink::DropUnsent() {
  accepting_ = false;
  unsent_.clear();
  counters_.unsent_bytes = 0;
}

bool StorageLink::stopped() const {
  const absl::MutexLock lock(&mutex_);
  return stopped_;
}

void StorageLink::Connect() {
  const auto found = directory_->Find(node_);
  if (!found.ok()) return Retry();
  (*found)->Describe({}, kDescribeTimeout,
                     [weak = weak_from_this(), channel = *found](const auto& description) {
                       if (const auto link = weak.lock()) link->Described(channel, description);
                     });
}

void StorageLink::Described(std::shared_ptr<NodeChannel> channel,
                            const absl::StatusOr<v1::NodeDescription>& description) {
  if (!description.ok()) return Retry();
  const proto::Receiver receiver{NodeId(description->node()), ClusterId(description->cluster()),
                                 Incarnation(description->incarnation())};
  if (const absl::Status reached = proto::CheckReceiver({node_, cluster_}, receiver);
      !reached.ok()) {
    channel->NoteLogFailure();
    return Retry(std::string(reached.message()));
  }
  if (receiver.cluster == ClusterId() || description->quarantined()) return Retry();
  // The stream has another connection than Describe, and may reach another disk.
  auto stream = std::make_shared<Stream>(shared_from_this(), std::move(channel), receiver);
  {
    const absl::MutexLock lock(&mutex_);
    if (stopped_) return;
    stream_ = stream;
    silence_ = {};
    owed_ = {};
    writing_ = true;  // until the stream has started
    counters_.misrouted.clear();
  }
  // Before Start, so that Up precedes every Answers and Down of this stream.
  if (const auto listener = listener_.lock()) {
    listener->OnLinkUp(*this, receiver.disk);
  }
  stream->Start();
  WatchSilence(stream);
}

void StorageLink::Retry(std::string misrouted) {
  const absl::MutexLock lock(&mutex_);
  counters_.misrouted = std::move(misrouted);
  if (stopped_) return;
  const auto half = static_cast<uint64_t>(back_off_.nanos() / 2);
  const Duration wait = Duration::Nanos(static_cast<int64_t>(half + jitter_.Below(half)));
  back_off_ = std::min(back_off_ * 2, kMaxBackOff);
  timer_->At(MonotonicNow() + wait, [weak = weak_from_this()] {
    if (const auto link = weak.lock()) link->Connect();
  });
}

void StorageLink::Accept() {
  const absl::MutexLock lock(&mutex_);
  accepting_ = stream_ != nullptr && !stopped_;
}

void StorageLink::Enqueue(quorum::SegmentRequest request) {
  std::shared_ptr<Stream> too_slow;
  {
    const absl::MutexLock lock(&mutex_);
    if (!accepting_) return;
    counters_.unsent_bytes += proto::RoughBytes(request);
    unsent_.push_back(std::move(request));
    if (counters_.unsent_bytes > kMaxUnsentBytes) too_slow = stream_;
  }
  if (too_slow != nullptr) too_slow->Cancel();
}

void StorageLink::Flush() {
  std::shared_ptr<Stream> stream;
  {
    const absl::MutexLock lock(&mutex_);
    if (writing_ || unsent_.empty() || stream_ == nullptr) return;
    writing_ = true;
    stream = stream_;
  }
  stream->WriteFirst();
}

bool StorageLink::NextFrame(grpc::ByteBuffer& frame) {
  std::vector<quorum::SegmentRequest> batch;
  {
    const absl::MutexLock lock(&mutex_);
    size_t bytes = 0;
    while (!unsent_.empty() && bytes < kWriterFrameBytes &&
           batch.size() < proto::kMaxFrameEntries) {
      bytes += proto::RoughBytes(unsent_.front());
      owed_.Sent(unsent_.front());
      batch.push_back(std::move(unsent_.front()));
      unsent_.pop_front();
    }
    counters_.unsent_bytes -= bytes;
    writing_ = !batch.empty();
    if (!writing_) return false;
    counters_.bytes_sent += bytes;
    if (!silence_.waiting()) silence_.OnSent(MonotonicNow());
  }
  frame = proto::EncodeWriterFrame(batch);
  return true;
}

void StorageLink::Received(Stream* stream, const grpc::ByteBuffer& frame) {
  auto answers = proto::DecodeNodeFrame(frame);
  {
    const absl::MutexLock lock(&mutex_);
    silence_.OnReceived();
    back_off_ = kMinBackOff;
    counters_.bytes_received += frame.Length();
    if (stopped_) return;
    if (answers.ok()) {
      for (const quorum::SegmentAnswer& answer : *answers) owed_.Received(answer);
    }
  }
  if (!answers.ok()) return stream->Cancel();  // a damaged frame: start over
  if (const auto listener = listener_.lock()) listener->OnAnswers(*this, *std::move(answers));
}

void StorageLink::Ended(Stream* stream) {
  std::function<void()> ended;
  {
    const absl::MutexLock lock(&mutex_);
    INVARIANT(stream_.get() == stream);
    stream_ = nullptr;
    writing_ = false;
    DropUnsent();
    ended = std::move(on_ended_);
  }
  if (const auto listener = listener_.lock()) listener->OnLinkDown(*this);
  Retry();
  if (ended) ended();
}

void StorageLink::WatchSilence(std::weak_ptr<Stream> watched) {
  timer_->At(MonotonicNow() + Duration::Seconds(1), [weak = weak_from_this(), watched] {
    const auto link = weak.lock();
    const auto stream = watched.lock();
    if (link == nullptr || stream == nullptr) return;
    auto action = SilenceWatch::Action::kWait;
    {
      const absl::MutexLock lock(&link->mutex_);
      if (link->stream_ != stream) return;
      action = link->silence_.Check(MonotonicNow());
    }
    if (action == SilenceWatch::Action::kReconnect) return stream->Cancel();
    if (action == SilenceWatch::Action::kProbe) stream->ProbeNode();
    link->WatchSilence(watched);
  });
}

StorageLink::Counters StorageLink::counters() const {
  const absl::MutexLock lock(&mutex_);
  Counters counters = counters_;
  counters.unanswered = stream_ != nullptr && (silence_.waiting() || !unsent_.empty()) ? 1 : 0;
  return counters;
}

}  // namespace hexad::compute
