#include "bench/floor/floor_streams.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/client_callback.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "bench/floor/floor_frame.h"
#include "quorum/base/check.h"

namespace hexad::floor {
namespace {

constexpr size_t kMostNodes = 6;
constexpr size_t kWriteQuorum = 4;
constexpr size_t kCopiedBoxcarBytes = 1024;  // as in proto/frame_codec.cc
constexpr std::chrono::seconds kConnectTimeout{10};

std::shared_ptr<grpc::Channel> OwnChannel(const std::string& address, int index) {
  grpc::ChannelArguments arguments;
  arguments.SetInt("hexad.floor.node", index);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

// The boxcars after `sent`, up to `issued` or a full frame. Advances `sent`.
grpc::ByteBuffer NextFrame(const std::shared_ptr<const std::string>& boxcar, uint64_t issued,
                           uint64_t& sent) {
  std::vector<grpc::Slice> slices;
  std::string heads;
  size_t bytes = 0;
  while (sent < issued && bytes < kFullFrameBytes) {
    AppendLe<uint64_t>(heads, ++sent);
    AppendLe<uint32_t>(heads, static_cast<uint32_t>(boxcar->size()));
    bytes += boxcar->size();
    if (boxcar->size() <= kCopiedBoxcarBytes) {
      heads += *boxcar;
      continue;
    }
    slices.emplace_back(std::exchange(heads, {}));
    slices.emplace_back(
        const_cast<char*>(boxcar->data()), boxcar->size(),
        [](void* owner) { delete static_cast<std::shared_ptr<const std::string>*>(owner); },
        new std::shared_ptr<const std::string>(boxcar));
  }
  if (!heads.empty()) slices.emplace_back(heads);
  return {slices.data(), slices.size()};
}

}  // namespace

class FloorStreams::Stream : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Stream(FloorStreams& all, const std::string& address, int index)
      : all_(all), channel_(OwnChannel(address, index)), stub_(channel_) {}

  bool Connect() {
    return channel_->WaitForConnected(std::chrono::system_clock::now() + kConnectTimeout);
  }

  void Start() {
    stub_.PrepareBidiStreamingCall(&context_, kLogMethod, {}, this);
    AddHold();
    StartCall();
    StartRead(&received_);
  }

  void Cancel() { context_.TryCancel(); }
  uint64_t durable() const { return durable_; }
  bool ended() const { return ended_; }

  void Pump(uint64_t issued) {
    if (writing_ || ended_ || sent_ == issued) return;
    frame_ = NextFrame(all_.boxcar_, issued, sent_);
    writing_ = true;
    StartWrite(&frame_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return End();
    const absl::MutexLock lock(&all_.mutex_);
    const grpc::Slice slice = Flat(received_);
    ByteReader reader(ViewOf(slice));
    durable_ = std::max(durable_, reader.Int<uint64_t>());
    all_.SendLocked();
    StartRead(&received_);  // after the next boxcar: a pending Read costs a packet of its own
  }

  void OnWriteDone(bool ok) override {
    const absl::MutexLock lock(&all_.mutex_);
    writing_ = false;
    if (ok) Pump(all_.issued_);
  }

  void OnDone(const grpc::Status&) override {
    const absl::MutexLock lock(&all_.mutex_);
    --all_.running_;
  }

 private:
  void End() {
    {
      const absl::MutexLock lock(&all_.mutex_);
      ended_ = true;
      all_.SendLocked();
    }
    RemoveHold();
  }

  FloorStreams& all_;
  std::shared_ptr<grpc::Channel> channel_;
  grpc::GenericStub stub_;
  grpc::ClientContext context_;
  grpc::ByteBuffer received_;
  grpc::ByteBuffer frame_;
  bool writing_ = false;
  bool ended_ = false;
  uint64_t sent_ = 0;
  uint64_t durable_ = 0;
};

FloorStreams::FloorStreams(const std::vector<std::string>& addresses, size_t boxcar_bytes,
                           Wanted wanted)
    : wanted_(std::move(wanted)) {
  SetBoxcarBytes(boxcar_bytes);
  INVARIANT(!addresses.empty() && addresses.size() <= kMostNodes);
  for (const std::string& address : addresses) {
    streams_.push_back(std::make_unique<Stream>(*this, address, static_cast<int>(streams_.size())));
  }
}

FloorStreams::~FloorStreams() {
  for (const auto& stream : streams_) stream->Cancel();
  const absl::MutexLock lock(&mutex_, absl::Condition(this, &FloorStreams::HaveEnded));
}

absl::Status FloorStreams::Connect() {
  if (!std::ranges::all_of(streams_, &Stream::Connect)) {
    return absl::UnavailableError("a node of the floor cannot be reached");
  }
  {
    const absl::MutexLock lock(&mutex_);
    running_ = streams_.size();
  }
  for (const auto& stream : streams_) stream->Start();
  return absl::OkStatus();
}

void FloorStreams::Send() {
  const absl::MutexLock lock(&mutex_);
  SendLocked();
}

void FloorStreams::SetBoxcarBytes(size_t bytes) {
  const absl::MutexLock lock(&mutex_);
  boxcar_ = std::make_shared<const std::string>(bytes, 'b');
}

void FloorStreams::SendLocked() {
  std::array<uint64_t, kMostNodes> durable{};
  std::ranges::transform(streams_, durable.begin(), &Stream::durable);
  std::ranges::sort(durable, std::greater<>());
  const size_t quorum = std::min(kWriteQuorum, streams_.size());
  const auto ended = static_cast<size_t>(std::ranges::count_if(streams_, &Stream::ended));
  issued_ = wanted_({.durable = durable[quorum - 1],
                     .everywhere = durable[streams_.size() - 1],
                     .has_quorum = streams_.size() - ended >= quorum});
  for (const auto& stream : streams_) stream->Pump(issued_);
}

}  // namespace hexad::floor
