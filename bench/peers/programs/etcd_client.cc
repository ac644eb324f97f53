#include "bench/peers/programs/etcd_client.h"

#include <grpcpp/generic/generic_stub.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "bench/peers/programs/loopback.h"
#include "proto/channel.h"
#include "quorum/base/check.h"

namespace hexad::peers {
namespace {

constexpr char kPut[] = "/etcdserverpb.KV/Put";
constexpr std::chrono::seconds kTimeout{10};

// A protobuf field of bytes whose length fits into one byte.
std::string BytesField(int number, const std::string& bytes) {
  INVARIANT(bytes.size() < 128);
  return std::string{static_cast<char>(number << 3 | 2), static_cast<char>(bytes.size())} + bytes;
}

class EtcdStore : public Store {
 public:
  explicit EtcdStore(const std::shared_ptr<grpc::Channel>& channel) : stub_(channel) {}

  ~EtcdStore() override {
    for (auto& [client, call] : calls_) call.context.TryCancel();
    while (!calls_.empty()) calls_.erase(NextAnswered().client);
    queue_.Shutdown();
  }

  void Begin(int client, int key, const std::string& value) override {
    // PutRequest: the key is field 1, the value field 2.
    const grpc::Slice request(BytesField(1, absl::StrCat("kv/", key)) + BytesField(2, value));
    Call& call = calls_[client];
    call.client = client;
    call.context.set_deadline(std::chrono::system_clock::now() + kTimeout);
    call.reader =
        stub_.PrepareUnaryCall(&call.context, kPut, grpc::ByteBuffer(&request, 1), &queue_);
    call.reader->StartCall();
    call.reader->Finish(&call.answer, &call.status, &call);
  }

  absl::StatusOr<int> AwaitOne() override { return End(NextAnswered()); }

  // gRPC rounds a deadline up to a millisecond, which would delay arrivals. So this polls.
  absl::StatusOr<std::optional<int>> AwaitOneUntil(Clock::time_point deadline) override {
    constexpr std::chrono::microseconds kPollEvery{50};
    void* tag = nullptr;
    bool finished = false;
    while (queue_.AsyncNext(&tag, &finished, gpr_time_0(GPR_CLOCK_MONOTONIC)) !=
           grpc::CompletionQueue::GOT_EVENT) {
      if (Clock::now() >= deadline) return std::optional<int>();
      std::this_thread::sleep_until(std::min(deadline, Clock::now() + kPollEvery));
    }
    return End(*static_cast<const Call*>(tag));
  }

 private:
  struct Call {
    int client = 0;
    grpc::ClientContext context;
    std::unique_ptr<grpc::GenericClientAsyncResponseReader> reader;
    grpc::ByteBuffer answer;
    grpc::Status status;
  };

  absl::StatusOr<int> End(const Call& call) {
    const int client = call.client;
    const grpc::Status status = call.status;
    calls_.erase(client);
    if (status.ok()) return client;
    return absl::Status(static_cast<absl::StatusCode>(status.error_code()),
                        absl::StrCat("a put failed: ", status.error_message()));
  }

  const Call& NextAnswered() {
    void* tag = nullptr;
    bool finished = false;
    const bool came = queue_.Next(&tag, &finished);
    INVARIANT(came && finished);
    return *static_cast<const Call*>(tag);
  }

  grpc::GenericStub stub_;
  grpc::CompletionQueue queue_;
  std::map<int, Call> calls_;  // under way, by client
};

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> ConnectToEtcd(const std::string& address) {
  if (absl::Status local = CheckLoopback(address); !local.ok()) return local;
  const auto channel = proto::Connect(address);
  if (!channel->WaitForConnected(std::chrono::system_clock::now() + kTimeout)) {
    return absl::UnavailableError(absl::StrCat("cannot connect to etcd at ", address));
  }
  return std::make_unique<EtcdStore>(channel);
}

}  // namespace hexad::peers
