#include "compute/io/call_thread.h"

#include <grpc/grpc.h>
#include <grpcpp/alarm.h>
#include <pthread.h>

#include <thread>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

void Complete(grpc::CompletionQueue* queue) {
  pthread_setname_np(pthread_self(), "hexad-calls");
  void* tag = nullptr;
  bool ok = false;
  while (queue->Next(&tag, &ok)) static_cast<process::Completion*>(tag)->Complete(ok);
}

// The first call decides. The queue is never shut down: operations may end until the process does.
grpc::CompletionQueue& QueueOfProcess(std::unique_ptr<grpc::CompletionQueue> first) {
  static grpc::CompletionQueue* const queue = [&] {
    auto* chosen = first != nullptr ? first.release() : new grpc::CompletionQueue();
    std::thread([chosen] { Complete(chosen); }).detach();
    return chosen;
  }();
  return *queue;
}

// Takes a completion that another thread has come by to the call thread.
class Forwarded final : public process::Completion {
 public:
  static void Post(process::Completion& tag, bool ok) {
    auto* forwarded = new Forwarded(tag, ok);
    const absl::MutexLock lock(&forwarded->setting_);
    forwarded->alarm_.Set(&CallQueue(), gpr_inf_past(GPR_CLOCK_MONOTONIC),
                          static_cast<process::Completion*>(forwarded));
  }

  void Complete(bool) override {
    const std::unique_ptr<Forwarded> self(this);
    {
      const absl::MutexLock set_has_returned(&setting_);
    }
    tag_.Complete(ok_);
  }

 private:
  Forwarded(process::Completion& tag, bool ok) : tag_(tag), ok_(ok) {}

  process::Completion& tag_;
  const bool ok_;
  absl::Mutex setting_;
  grpc::Alarm alarm_;
};

}  // namespace

grpc::CompletionQueue& CallQueue() { return QueueOfProcess(nullptr); }

// As CompletionQueue::DoThenAsyncNext, but without polling if nothing has ended. gRPC keeps the first
// completion that this thread comes by, whoever began its operation.
std::optional<bool> EndsAtOnce(const process::Completion& tag, absl::FunctionRef<void()> begin) {
  grpc_completion_queue* const queue = CallQueue().cq();
  grpc_completion_queue_thread_local_cache_init(queue);
  begin();
  void* ended = nullptr;
  int success = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue, &ended, &success) == 0) {
    return std::nullopt;
  }
  bool ok = success == 1;
  if (!static_cast<grpc::internal::CompletionQueueTag*>(ended)->FinalizeResult(&ended, &ok)) {
    return std::nullopt;
  }
  auto* const completion = static_cast<process::Completion*>(ended);
  if (completion == &tag) return ok;
  Forwarded::Post(*completion, ok);
  return std::nullopt;
}

void ServeWithCallThread(std::unique_ptr<grpc::ServerCompletionQueue> queue) {
  const grpc::CompletionQueue* const own = queue.get();
  INVARIANT(&QueueOfProcess(std::move(queue)) == own);
}

}  // namespace hexad::compute
