// What a compute keeps after large transactions: its page cache, and little more.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>
#include <thread>

#include "launcher/record_json.h"
#include "tests/cluster/scratch_cluster.h"
#include "tests/unit/pq_client.h"

namespace hexad::cluster_test {
namespace {

constexpr int64_t kCacheMegabytes = 128;
constexpr int64_t kBaseMegabytes = 48;  // connections, the log that is kept for nodes, the program
constexpr std::chrono::seconds kPatience{60};

int64_t ResidentMegabytes(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("RssAnon:")) return std::atoll(line.c_str() + 8) / 1024;
  }
  return 0;
}

// The SQLSTATE of a COPY of 400 MB into table a, in one transaction.
std::string CopyTooMuch(unit::PqClient& client) {
  PQclear(PQexec(client.raw(), "copy a from stdin"));
  for (int n = 100'000; n < 500'000; ++n) {
    const std::string row = std::to_string(n) + "\t" + std::string(992, 'x') + "\n";
    if (PQputCopyData(client.raw(), row.data(), static_cast<int>(row.size())) != 1) break;
  }
  PQputCopyEnd(client.raw(), nullptr);
  const unit::PqAnswer answer = client.Taken(PQgetResult(client.raw()));
  while (PGresult* rest = PQgetResult(client.raw())) PQclear(rest);
  return answer.sqlstate;
}

TEST(ComputeMemory, IsAboutItsCacheAMinuteAfterLargeTransactions) {
  ScratchCluster cluster;
  const auto compute = cluster.launcher().dir().Remembered("compute");
  ASSERT_TRUE(compute.has_value());
  unit::PqClient client(cluster.sql_port(), "main");
  for (const std::string table : {"a", "b", "c"}) {
    ASSERT_EQ(client.Ask("create table " + table + " (n int primary key, x text)").sqlstate, "");
    ASSERT_EQ(client
                  .Ask("insert into " + table +
                       " select n, repeat(md5(n::text), 30) from generate_series(1, 50000) n")
                  .sqlstate,
              "");
  }
  EXPECT_EQ(CopyTooMuch(client), "54000");
  EXPECT_EQ(client.Ask("select count(*) from a").Text(), "50000");
  const int64_t most = ResidentMegabytes(compute->pid);
  ASSERT_GT(most, kCacheMegabytes) << "the cache is full";
  const auto end = std::chrono::steady_clock::now() + kPatience;
  int64_t kept = most;
  while (kept > kCacheMegabytes + kBaseMegabytes && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    kept = ResidentMegabytes(compute->pid);
  }
  std::cout << most << " MiB after the last commit, then " << kept << " MiB\n";
  EXPECT_LE(kept, kCacheMegabytes + kBaseMegabytes);
}

}  // namespace
}  // namespace hexad::cluster_test
