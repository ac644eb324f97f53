// One question to several nodes at once.
#pragma once

#include <grpcpp/client_context.h>

#include <chrono>
#include <functional>
#include <latch>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "process/wait.h"
#include "proto/status.h"

namespace hexad::control {

// One call's context, answer and outcome, kept in one place while it is under way.
template <class Answer>
struct Call {
  grpc::ClientContext context;
  Answer answer;
  absl::StatusOr<Answer> outcome = absl::UnavailableError("not asked");
};

// Starts a call on every asked node, and waits for all of them.
template <class Request, class Answer, class Start>
std::vector<absl::StatusOr<Answer>> AskAll(size_t nodes, const std::vector<bool>& asked,
                                           const Request& request, process::Millis timeout,
                                           Start start) {
  std::vector<Call<Answer>> calls(nodes);
  std::latch done(static_cast<ptrdiff_t>(nodes));
  for (size_t i = 0; i < nodes; ++i) {
    if (!asked[i]) {
      done.count_down();
      continue;
    }
    Call<Answer>& call = calls[i];
    call.context.set_deadline(std::chrono::system_clock::now() + timeout);
    start(i, &call.context, &request, &call.answer, [&call, &done](const grpc::Status& status) {
      if (status.ok()) {
        call.outcome = std::move(call.answer);
      } else {
        call.outcome = proto::FromGrpc(status);
      }
      done.count_down();
    });
  }
  done.wait();
  std::vector<absl::StatusOr<Answer>> outcomes;
  outcomes.reserve(nodes);
  for (Call<Answer>& call : calls) outcomes.push_back(std::move(call.outcome));
  return outcomes;
}

}  // namespace hexad::control
