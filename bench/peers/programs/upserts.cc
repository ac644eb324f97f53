#include "bench/peers/programs/upserts.h"

#include <functional>
#include <optional>
#include <random>
#include <utility>
#include <vector>

namespace hexad::peers {
namespace {

constexpr size_t kValueBytes = 100;

// Keeps every client busy until `next_key` has no more keys.
absl::StatusOr<Latencies> Drive(Store& store, int clients,
                                const std::function<std::optional<int>()>& next_key) {
  std::minstd_rand random(std::random_device{}());
  std::uniform_int_distribution<int> letters('a', 'z');
  std::vector<Clock::time_point> began(static_cast<size_t>(clients));
  std::string value(kValueBytes, ' ');
  int under_way = 0;
  const auto begin = [&](int client) {
    const std::optional<int> key = next_key();
    if (!key) return;
    for (char& letter : value) letter = static_cast<char>(letters(random));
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

}  // namespace

absl::StatusOr<UpsertFigures> RunUpserts(Store& store, const UpsertLoad& load) {
  std::minstd_rand random(std::random_device{}());
  std::uniform_int_distribution<int> keys(1, load.keys);
  const Clock::time_point began = Clock::now();
  auto latencies = Drive(store, load.clients, [&]() -> std::optional<int> {
    if (Clock::now() - began >= load.duration) return std::nullopt;
    return keys(random);
  });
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
