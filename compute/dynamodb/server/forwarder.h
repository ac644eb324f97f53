// Sends the requests of a standby or replica to the writer, unchanged and at most once.
//
// While it is in use, it asks its candidates which one is the writer. A wrong guess is harmless: a
// compute that is not the writer refuses a forwarded request.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/wire/http_client.h"
#include "process/stop_signal.h"
#include "quorum/base/instant.h"

namespace hexad::dynamodb {

inline constexpr char kForwardedHeader[] = "x-hexad-forwarded";
inline constexpr char kWriterProbe[] = "OPTIONS";
inline constexpr int kNotTheWriter = 421;

// Thread-safe.
class Forwarder {
 public:
  // HOST:PORT. This compute should be among them if it can take over.
  using Candidates = std::function<absl::StatusOr<std::vector<std::string>>()>;

  Forwarder(Candidates candidates, std::string ca_file)
      : candidates_(std::move(candidates)),
        ca_file_(std::move(ca_file)),
        finder_([this] { FollowWriter(); }) {}
  ~Forwarder() { stop_.Raise(); }

  // Blocks. UNAVAILABLE: no writer has got it. UNKNOWN: one may have.
  absl::StatusOr<HttpResponse> Forward(HttpRequest request);
  // As of the last probe. UNAVAILABLE if there is none, also for a moment after a minute without use.
  absl::StatusOr<std::string> Writer();
  // The requests under way get a few more seconds.
  void Stop();

 private:
  void FollowWriter();
  absl::StatusOr<std::string> FindWriter(HttpClient& client, const std::string& last);
  bool GivesUpOn(const std::string& address);

  const Candidates candidates_;
  const std::string ca_file_;
  process::StopSignal stop_;
  absl::Mutex mutex_;
  absl::StatusOr<std::string> writer_ ABSL_GUARDED_BY(mutex_) =
      absl::UnavailableError("no writer is known yet");
  Instant needed_until_ ABSL_GUARDED_BY(mutex_);
  Instant give_up_at_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  std::vector<HttpClient> idle_ ABSL_GUARDED_BY(mutex_);
  size_t in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  std::jthread finder_;
};

}  // namespace hexad::dynamodb
