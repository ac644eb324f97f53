// A server over volumes in memory, for the tests of the SQL endpoint.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "compute/sql/session/server.h"
#include "tests/unit/memory_volume.h"
#include "tests/unit/pq_client.h"

namespace hexad::unit {

// SQLite keeps one list of VFSs, so a process has one server; every test has a volume of its own.
class SqlEndpoint {
 public:
  static compute::sql::ServerOptions Defaults() {
    compute::sql::ServerOptions options;
    options.runners = 2;  // whatever machine this is
    options.threads = 4;
    options.max_connections = 200;
    options.place_timeout = Duration::Seconds(3);  // longer than a busy machine stalls
    return options;
  }
  // Who asks first says what it is like.
  static SqlEndpoint& The(const compute::sql::ServerOptions& options = Defaults()) {
    static auto* const endpoint = new SqlEndpoint(options);
    return *endpoint;
  }
  // A volume that is there and not open.
  static constexpr char kOpening[] = "opening";
  int port() const { return server_->port(); }
  compute::sql::Server& server() { return *server_; }
  std::shared_ptr<MemoryVolume> Make(const std::string& name) {
    const std::lock_guard lock(mutex_);
    return volumes_[name] = std::make_shared<MemoryVolume>(name);
  }

 private:
  explicit SqlEndpoint(const compute::sql::ServerOptions& options) {
    auto server = compute::sql::Server::Start(
        options, [this](const std::string& name) { return Find(name); });
    EXPECT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
  }
  absl::StatusOr<std::shared_ptr<compute::Volume>> Find(const std::string& name) {
    const std::lock_guard lock(mutex_);
    const auto found = volumes_.find(name);
    if (name == kOpening) return absl::UnavailableError("its nodes do not answer yet");
    if (found == volumes_.end()) return absl::NotFoundError("no such volume");
    return std::shared_ptr<compute::Volume>(found->second);
  }

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<MemoryVolume>> volumes_;
  std::unique_ptr<compute::sql::Server> server_;
};

// Cancels the statement that `answer` waits for. A request that overtakes its statement does nothing,
// so it is repeated.
inline PqAnswer Cancelled(PqClient& client, std::future<PqAnswer>& answer) {
  const std::unique_ptr<PGcancel, void (*)(PGcancel*)> cancel(PQgetCancel(client.raw()),
                                                              PQfreeCancel);
  std::array<char, 256> error{};
  do {
    EXPECT_EQ(PQcancel(cancel.get(), error.data(), error.size()), 1) << error.data();
  } while (answer.wait_for(std::chrono::seconds(1)) == std::future_status::timeout);
  return answer.get();
}

// Each test has a volume of its own, with its name.
class SqlEndpointTest : public ::testing::Test {
 protected:
  SqlEndpointTest()
      : name_(::testing::UnitTest::GetInstance()->current_test_info()->name()),
        volume_(SqlEndpoint::The().Make(name_)) {}

  std::unique_ptr<PqClient> Client(const std::string& database = "") {
    auto client =
        std::make_unique<PqClient>(SqlEndpoint::The().port(), database.empty() ? name_ : database);
    EXPECT_TRUE(client->connected()) << client->error();
    return client;
  }

  const std::string name_;
  const std::shared_ptr<MemoryVolume> volume_;
};

}  // namespace hexad::unit
