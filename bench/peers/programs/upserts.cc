#include "bench/peers/programs/upserts.h"

#include <functional>
#include <numeric>
#include <optional>
#include <random>
#include <utility>
#include <vector>

namespace hexad::peers {
namespace {

constexpr size_t kValueBytes = 100;

std::string RandomValue(std::minstd_rand& random) {
  std::uniform_int_distribution<int> letters('a', 'z');
  std::string value(kValueBytes, ' ');
  for (char& letter : value) letter = static_cast<char>(letters(random));
  return value;
}

// Keeps every client busy until `next_key` has no more keys.
absl::StatusOr<Latencies> Drive(Store& store, int clients,
                                const std::function<std::optional<int>()>& next_key) {
  std::minstd_rand random(std::random_device{}());
  std::vector<Clock::time_point> began(static_cast<size_t>(clients));
  int under_way = 0;
  const auto begin = [&](int client) {
    const std::optional<int> key = next_key();
    if (!key) return;
    const std::string value = RandomValue(random);
    began[static_cast<size_t>(client)] = Clock::now();
    store.Begin(client, *key, value);
    ++under_way;
  };
  for (int client = 0; client < clients; ++client) begin(client);
  Latencies latencies;
  for (; under_way > 0; --under_way) {
    const absl::StatusOr<int> client = store.AwaitOne();
    if (!client.ok()) return client.status();
    latencies.AddSince(began[static_cast<size_t>(*client)]);
    begin(*client);
  }
  return latencies;
}

// An arrival waits while all clients are busy.
absl::StatusOr<Latencies> DriveAtRate(Store& store, const UpsertLoad& load,
                                      const std::function<std::optional<int>()>& next_key) {
  std::minstd_rand random(std::random_device{}());
  std::exponential_distribution<double> gaps(load.per_second);
  std::vector<Clock::time_point> arrived(static_cast<size_t>(load.clients));
  std::vector<int> idle(arrived.size());
  std::iota(idle.begin(), idle.end(), 0);
  Latencies latencies;
  Clock::time_point arrival = Clock::now();
  for (std::optional<int> key = next_key(); key.has_value() || idle.size() < arrived.size();) {
    const bool may_begin = key.has_value() && !idle.empty();
    if (may_begin && Clock::now() >= arrival) {
      arrived[static_cast<size_t>(idle.back())] = arrival;
      store.Begin(idle.back(), *std::exchange(key, next_key()), RandomValue(random));
      idle.pop_back();
      arrival +=
          std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(gaps(random)));
      continue;
    }
    const auto answered = store.AwaitOneUntil(may_begin ? arrival : Clock::now() + load.duration);
    if (!answered.ok()) return answered.status();
    if (const std::optional<int> client = *answered) {
      latencies.AddSince(arrived[static_cast<size_t>(*client)]);
      idle.push_back(*client);
    }
  }
  return latencies;
}

}  // namespace

absl::StatusOr<UpsertFigures> RunUpserts(Store& store, const UpsertLoad& load) {
  std::minstd_rand random(std::random_device{}());
  std::uniform_int_distribution<int> keys(1, load.keys);
  const Clock::time_point began = Clock::now();
  const auto next_key = [&]() -> std::optional<int> {
    if (Clock::now() - began >= load.duration) return std::nullopt;
    return keys(random);
  };
  auto latencies = load.per_second == 0 ? Drive(store, load.clients, next_key)
                                        : DriveAtRate(store, load, next_key);
  if (!latencies.ok()) return latencies.status();
  if (latencies->count() == 0) return absl::DeadlineExceededError("no upsert began in time");
  const std::chrono::duration<double> took = Clock::now() - began;
  return UpsertFigures{.per_second = static_cast<double>(latencies->count()) / took.count(),
                       .latencies = *std::move(latencies)};
}

absl::Status FillKeys(Store& store, int clients, int keys) {
  int key = 0;
  const auto next_key = [&]() -> std::optional<int> {
    if (key == keys) return std::nullopt;
    return ++key;
  };
  return Drive(store, clients, next_key).status();
}

}  // namespace hexad::peers
