// Clients whose commit has just become durable, and whose next request waits for a busy server. They
// are a line like that for the writer's place, though it stands in sockets (decision 0013).
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"

namespace hexad::compute {

// Thread-safe.
class ExpectedWriters : public std::enable_shared_from_this<ExpectedWriters> {
  struct Leave {
    std::shared_ptr<ExpectedWriters> owner;
    void operator()(ExpectedWriters* writers) const { writers->Left(); }
  };

 public:
  // Fewer are served before a boxcar would be back, so they are not told of. Once a line is told
  // of, that goes on until it is nearly over.
  static constexpr size_t kShortestLine = 16;
  static constexpr size_t kEndOfLine = 4;

  explicit ExpectedWriters(std::weak_ptr<Volume> volume) : volume_(std::move(volume)) {}

  // One client is expected for as long as this lives.
  using Ticket = std::unique_ptr<ExpectedWriters, Leave>;
  Ticket Expect();

  // For Mtr::set_behind, with so many waiting for the writer's place. If the clients that it counts
  // on leave without a commit, the volume is told that the line stands.
  size_t Behind(size_t waiting);

 private:
  void Left();

  const std::weak_ptr<Volume> volume_;
  absl::Mutex mutex_;
  size_t count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool promised_ ABSL_GUARDED_BY(mutex_) = false;  // by the last commit
};

}  // namespace hexad::compute
