// The process's one gRPC thread: it polls every connection and completes every call and stream.
//
// Whoever polls gRPC's sockets may come by a message for anybody in the process and has to hand it
// over: a wake-up, a context switch, and a fight for who polls next. gRPC's callback API starts two
// such threads and a server of blocking methods two more; a commit, with its six acks, then cost
// fifty context switches. So log streams, page reads and all other calls of a compute share one
// completion queue, and nobody else polls.
#pragma once

#include <grpcpp/completion_queue.h>

#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "process/completion.h"

namespace hexad::compute {

// For operations whose tags are process::Completions, from any thread. Completions run on the one
// thread, which must not be blocked. It lives as long as the process, as gRPC's own threads do.
grpc::CompletionQueue& CallQueue();

// Runs `begin`, which begins an operation on CallQueue() with `tag`. If that ends within the call, as
// a write does that the socket takes, its verdict is returned and `tag` is not completed. This spares
// the thread a wake-up, which would take the processor from the caller.
std::optional<bool> EndsAtOnce(const process::Completion& tag, absl::FunctionRef<void()> begin);

// A server of this process: the thread polls its queue (ServerBuilder::AddCompletionQueue), and its
// blocking methods' threads poll nothing. REQUIRES: before the first call of this process.
void ServeWithCallThread(std::unique_ptr<grpc::ServerCompletionQueue> queue);

}  // namespace hexad::compute
