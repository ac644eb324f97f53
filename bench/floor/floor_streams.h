// The floor's writer: one stream to each node, on the callback API. Boxcars hold one letter, over and over.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

namespace hexad::floor {

inline constexpr size_t kFullFrameBytes = 1 << 20;  // as in proto/frame_codec.cc

// Boxcars are numbered from 1.
struct FloorProgress {
  uint64_t durable = 0;     // on four of six
  uint64_t everywhere = 0;  // on all
  bool has_quorum = true;   // false: too many streams have ended
};

// Thread-safe.
class FloorStreams {
 public:
  // Returns the number of the last boxcar to send. Called for each answer and each stream that
  // ends, one call at a time.
  using Wanted = std::function<uint64_t(const FloorProgress&)>;

  FloorStreams(const std::vector<std::string>& addresses, size_t boxcar_bytes, Wanted wanted);
  ~FloorStreams();  // waits for the streams to end

  // UNAVAILABLE if a node cannot be reached.
  absl::Status Connect();
  // Calls `wanted`, and sends what is new. Only after Connect.
  void Send();
  // For all that are sent from now on.
  void SetBoxcarBytes(size_t bytes);

 private:
  class Stream;

  void SendLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HaveEnded() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return running_ == 0; }

  const Wanted wanted_;
  absl::Mutex mutex_;
  std::vector<std::unique_ptr<Stream>> streams_;  // their state is guarded by mutex_ as well
  std::shared_ptr<const std::string> boxcar_;     // and so is this, which they read
  size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t issued_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::floor
