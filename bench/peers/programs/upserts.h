// The load of upsert.lua for systems that sysbench cannot speak to: each client writes 100 random
// letters under a random key, waits for the answer, and writes again. One thread runs all clients.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/peers/programs/latencies.h"

namespace hexad::peers {

// A system that takes upserts. Clients count from 0, and each has at most one upsert under way.
class Store {
 public:
  virtual ~Store() = default;
  virtual void Begin(int client, int key, const std::string& value) = 0;
  // Waits until an upsert is acknowledged and returns its client, or the error of one that failed.
  // REQUIRES: an upsert is under way.
  virtual absl::StatusOr<int> AwaitOne() = 0;
  // The same, but nothing at the deadline. Only an open loop needs it.
  virtual absl::StatusOr<std::optional<int>> AwaitOneUntil(Clock::time_point /*deadline*/) {
    return absl::UnimplementedError("this system's client has no open loop");
  }
};

struct UpsertLoad {
  int clients = 1;
  int keys = 1;  // from 1 to this
  std::chrono::seconds duration{1};
  // Not 0: an open loop with Poisson arrivals, as in sysbench and pgbench. A latency counts from the arrival.
  int per_second = 0;
};

struct UpsertFigures {
  double per_second = 0;
  Latencies latencies;
};

// The first upsert that fails ends the run with its error.
absl::StatusOr<UpsertFigures> RunUpserts(Store& store, const UpsertLoad& load);

// Writes every key once.
absl::Status FillKeys(Store& store, int clients, int keys);

}  // namespace hexad::peers
