// hexad-bench-peers: the client for etcd, dqlite and DynamoDB, and the probes of bench/peers/run.
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "bench/peers/programs/dqlite_client.h"
#include "bench/peers/programs/dynamodb_client.h"
#include "bench/peers/programs/etcd_client.h"
#include "bench/peers/programs/probes.h"
#include "bench/peers/programs/upserts.h"

namespace hexad::peers {
namespace {

using Words = std::vector<std::string>;

constexpr int kFillingClients = 64;
constexpr char kUsage[] = R"(usage (bench/peers/run calls this program; numbers are above 0):
  upsert SYSTEM ADDRESS KEYS CLIENTS SECONDS [RATE] prints upserts a second, p50 and p99 in ms
  get SYSTEM ADDRESS KEYS CLIENTS SECONDS           the same for DynamoDB's GetItem
  fill SYSTEM ADDRESS KEYS                          writes every key once
  dqlite-voter LEADER ID ADDRESS                    adds a voting member
  round-trip LISTEN VIA                             prints p50 and p99 in ms
  fsync FILE                                        prints p50 and p99 in ms)";

absl::Status Usage() { return absl::InvalidArgumentError(kUsage); }

bool Positive(const std::string& word, int& number) {
  return absl::SimpleAtoi(word, &number) && number > 0;
}

absl::StatusOr<std::unique_ptr<Store>> ConnectTo(const Words& words) {
  const std::string& system = words[1];
  const std::string& address = words[2];
  if (system.starts_with("dyna")) return ConnectToDynamodb(address, words[0] == "get");
  if (words[0] == "get") return Usage();
  if (system == "etcd") return ConnectToEtcd(address);
  if (system == "dqlite") return ConnectToDqlite(address);
  return Usage();
}

absl::Status Print(absl::StatusOr<Latencies> latencies) {
  if (!latencies.ok()) return latencies.status();
  std::printf("%.3f %.3f\n", latencies->PercentileMs(0.5), latencies->PercentileMs(0.99));
  return absl::OkStatus();
}

absl::Status Upsert(const Words& words) {
  UpsertLoad load;
  int seconds = 0;
  if (!Positive(words[3], load.keys) || !Positive(words[4], load.clients) ||
      !Positive(words[5], seconds) || (words.size() > 6 && !Positive(words[6], load.per_second))) {
    return Usage();
  }
  load.duration = std::chrono::seconds(seconds);
  const auto store = ConnectTo(words);
  if (!store.ok()) return store.status();
  const auto figures = RunUpserts(**store, load);
  if (!figures.ok()) return figures.status();
  std::printf("%.1f ", figures->per_second);
  return Print(figures->latencies);
}

absl::Status Fill(const Words& words) {
  int keys = 0;
  if (!Positive(words[3], keys)) return Usage();
  const auto store = ConnectTo(words);
  return store.ok() ? FillKeys(**store, kFillingClients, keys) : store.status();
}

absl::Status Run(const Words& words) {
  const auto is = [&](const char* verb, size_t arguments) {
    return words.size() == arguments + 1 && words[0] == verb;
  };
  if (is("upsert", 5) || is("upsert", 6) || is("get", 5)) return Upsert(words);
  if (is("fill", 3)) return Fill(words);
  if (int id = 0; is("dqlite-voter", 3) && Positive(words[2], id)) {
    return AddDqliteVoter(words[1], static_cast<uint64_t>(id), words[3]);
  }
  if (is("round-trip", 2)) return Print(TimeRoundTrips(words[1], words[2]));
  if (is("fsync", 1)) return Print(TimeSyncs(words[1]));
  return Usage();
}

}  // namespace
}  // namespace hexad::peers

int main(int argc, char** argv) {
  const absl::Status done = hexad::peers::Run({argv + 1, argv + argc});
  if (done.ok()) return 0;
  std::fprintf(stderr, "hexad-bench-peers: %s\n", std::string(done.message()).c_str());
  return absl::IsInvalidArgument(done) ? 2 : 1;
}
