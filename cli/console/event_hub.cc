#include "cli/console/event_hub.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"

namespace hexad::console {

// Texts of users may hold bytes that are not UTF-8. JSON has no line breaks of its own, so the data
// is one line.
std::string EventText(const std::string& name, int64_t at, const nlohmann::ordered_json& data) {
  constexpr auto kReplace = nlohmann::ordered_json::error_handler_t::replace;
  return absl::StrCat("event: ", name, "\nid: ", at,
                      "\ndata: ", data.dump(-1, ' ', false, kReplace), "\n\n");
}

void EventHub::ForgetGone() {
  std::erase_if(pages_, [](const Page& page) {
    const auto queue = page.queue.lock();
    return queue == nullptr || queue->closed();
  });
}

size_t EventHub::CountPages() {
  absl::MutexLock lock(&mutex_);
  ForgetGone();
  return pages_.size();
}

absl::StatusOr<EventHub::PagePtr> EventHub::Join(int64_t since, size_t pages_of_other_hubs) {
  absl::MutexLock lock(&mutex_);
  ForgetGone();
  if (pages_.size() + pages_of_other_hubs >= kMostPages) {
    return process::Failed(
        absl::StatusCode::kResourceExhausted,
        {absl::StrCat(kMostPages, " pages of this console are open"),
         "each holds a connection, and there are no more",
         absl::StrCat("close one, or start another console: ", process::Command({"console"}))});
  }
  auto page = std::make_shared<PageQueue>(since);
  if (closed_) page->Close();
  pages_.push_back({.queue = page});
  news_ = true;
  changed_.SignalAll();
  return page;
}

void EventHub::Publish(std::string event) {
  const auto shared = std::make_shared<const std::string>(std::move(event));
  absl::MutexLock lock(&mutex_);
  for (const Page& page : pages_) {
    const auto queue = page.queue.lock();
    if (queue != nullptr && page.greeted) queue->Push(shared);
  }
  ForgetGone();
}

bool EventHub::WaitForPages() {
  absl::MutexLock lock(&mutex_);
  ForgetGone();
  while (pages_.empty() && !closed_) changed_.Wait(&mutex_);
  return !closed_;
}

void EventHub::WaitForNews(std::chrono::steady_clock::time_point until) {
  absl::MutexLock lock(&mutex_);
  while (!news_ && !closed_ && changed_.WaitUntil(&mutex_, until)) {
  }
  news_ = false;
}

void EventHub::Wake() {
  absl::MutexLock lock(&mutex_);
  news_ = true;
  changed_.SignalAll();
}

std::vector<EventHub::PagePtr> EventHub::Newcomers() const {
  absl::MutexLock lock(&mutex_);
  std::vector<PagePtr> waiting;
  for (const Page& page : pages_) {
    if (page.greeted) continue;
    if (auto queue = page.queue.lock()) waiting.push_back(std::move(queue));
  }
  return waiting;
}

void EventHub::Greet(const PagePtr& page, std::string greeting) {
  page->Push(std::make_shared<const std::string>(std::move(greeting)));
  absl::MutexLock lock(&mutex_);
  for (Page& known : pages_) {
    if (known.queue.lock() == page) known.greeted = true;
  }
}

void EventHub::Close() {
  absl::MutexLock lock(&mutex_);
  closed_ = true;
  changed_.SignalAll();
  for (const Page& page : pages_) {
    if (const auto queue = page.queue.lock()) queue->Close();
  }
}

}  // namespace hexad::console
