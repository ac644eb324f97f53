// The events that go to all open pages. All get the same bytes, each through a queue of its own, so
// that a page that does not read holds nobody up.
//
// A page that joins first waits for its greeting, which the thread that watches the cluster writes.
// So one thread decides on the order of events, and the cluster is watched only while a page is
// open.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/page_queue.h"
#include "process/cond_var.h"

namespace hexad::console {

// As text/event-stream has it. `at` (Unix ms) is what a page names when it comes back.
std::string EventText(const std::string& name, int64_t at, const nlohmann::ordered_json& data);

class EventHub {
 public:
  static constexpr size_t kMostPages = 8;

  using PagePtr = std::shared_ptr<PageQueue>;

  // The page is open until the caller forgets it. RESOURCE_EXHAUSTED: too many are open.
  absl::StatusOr<PagePtr> Join(int64_t since, size_t pages_of_other_hubs = 0);
  size_t CountPages();
  // To every page that was greeted.
  void Publish(std::string event);

  // Waits until a page is open. False: the hub is closed.
  bool WaitForPages();
  // Waits until a page joins, Wake is called, or the time has come.
  void WaitForNews(std::chrono::steady_clock::time_point until);
  void Wake();
  // Pages that wait for their greeting.
  std::vector<PagePtr> Newcomers() const;
  // From now on the page gets what is published.
  void Greet(const PagePtr& page, std::string greeting);

  // Ends every stream.
  void Close();

 private:
  struct Page {
    std::weak_ptr<PageQueue> queue;
    bool greeted = false;
  };
  void ForgetGone() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable absl::Mutex mutex_;
  process::CondVar changed_;  // a page has joined, there is news, or the hub was closed
  std::vector<Page> pages_ ABSL_GUARDED_BY(mutex_);
  bool news_ ABSL_GUARDED_BY(mutex_) = false;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::console
