#include "cli/console/volumes/workload.h"

#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "absl/time/time.h"
#include "cli/console/json_values.h"
#include "process/messages/explain.h"

namespace hexad::console {

Workload::Workload(Connect connect, Options options)
    : connect_(std::move(connect)),
      options_(std::move(options)),
      end_(options_.now() + options_.limit) {}

void Workload::Run(std::vector<Client> clients) {
  while (true) {
    std::vector<std::thread> threads;
    threads.reserve(clients.size());
    for (const Client& client : clients) threads.emplace_back([&] { RunClient(client); });
    for (std::thread& thread : threads) thread.join();
    clients.clear();
    if (!Wait(options_.retry_delay)) return;
    auto connected = connect_();
    if (!connected.ok()) {
      Record(connected.status());
      continue;
    }
    clients = *std::move(connected);
    const absl::MutexLock lock(&mutex_);
    connected_ = true;
  }
}

void Workload::RunClient(const Client& client) {
  while (Wait(options_.pause) && IsConnected()) Record(client());
}

void Workload::Record(const absl::Status& outcome) {
  const absl::MutexLock lock(&mutex_);
  if (outcome.ok()) {
    ++commits_;
    if (connected_) error_.clear();
    return;
  }
  ++errors_;
  connected_ = false;
  error_ = process::ProblemOf(outcome).what;
}

bool Workload::Wait(std::chrono::milliseconds delay) const {
  return !stop_.Await(delay) && options_.now() < end_;
}

void Workload::Stop() { stop_.Raise(); }

bool Workload::IsRunning() const {
  const absl::MutexLock lock(&mutex_);
  return !stop_.is_raised() && options_.now() < end_;
}

bool Workload::IsConnected() const {
  const absl::MutexLock lock(&mutex_);
  return connected_;
}

nlohmann::ordered_json Workload::Progress() const {
  const absl::MutexLock lock(&mutex_);
  return {{"commits", commits_},
          {"errors", errors_},
          {"error", NullIfEmpty(error_)},
          {"left_s", std::chrono::ceil<std::chrono::seconds>(end_ - options_.now()).count()}};
}

}  // namespace hexad::console
