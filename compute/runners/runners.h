// An io_context and its threads: one runs everything, the others wait until it would hold up the
// rest.
//
//   [waiting] --the baton is free--> [running] --Pass: a handler takes long--> [busy] --> [waiting]
//
// If all run at once, each event wakes one thread to handle it and another to wait for the next;
// for statements of some microseconds that is most of the cost. Handlers say when they may take
// longer (process::PassBaton): before they sleep for a page or a commit, and every few milliseconds
// of a statement. So one of these keeps one core busy; a server may have several.
#pragma once

#include <asio.hpp>
#include <memory>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/baton.h"

namespace hexad::compute {

// Named in full: asio's default executor hides its type, at the price of allocations for each handler.
using Strand = asio::strand<asio::io_context::executor_type>;
using Socket = asio::ip::tcp::socket::rebind_executor<Strand>::other;
using Timer = asio::steady_timer::rebind_executor<Strand>::other;

class Runners final : private process::Baton {
 public:
  explicit Runners(int threads);
  ~Runners() { Join(); }
  Runners(const Runners&) = delete;
  Runners& operator=(const Runners&) = delete;

  asio::io_context& io() { return io_; }
  // Returns when nothing is left to do; what is posted afterwards never runs. Idempotent.
  void Join();

  // Held by each client that is served here, so that the next one can go where there are fewest.
  using Seat = std::shared_ptr<const void>;
  Seat TakeSeat() const { return seat_; }
  long seats_taken() const { return seat_.use_count() - 1; }

 private:
  void Run();
  void Pass() override;

  const Seat seat_ = std::make_shared<char>();
  asio::io_context io_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  absl::Mutex mutex_;
  absl::CondVar free_;
  bool held_ ABSL_GUARDED_BY(mutex_) = false;  // the baton, by some thread
  bool over_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

}  // namespace hexad::compute
