#include "compute/sql/session/server.h"

#include <spdlog/spdlog.h>
#include <sqlite3.h>

#include <algorithm>
#include <asio.hpp>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/runners/runners.h"
#include "compute/sql/session/connection.h"
#include "compute/sql/session/databases.h"
#include "compute/sql/session/value_memory.h"
#include "process/memory_limit.h"
#include "process/users/own_filter.h"
#include "process/users/refusal_reply.h"
#include "topology/address.h"

namespace hexad::compute::sql {
namespace {

using asio::ip::tcp;

constexpr int kMostRunners = 8;

absl::StatusOr<tcp::endpoint> EndpointOf(const std::string& listen) {
  const auto parsed = topology::ParseListenAddress(listen).value_or(topology::HostPort());
  asio::error_code error;
  const auto address = asio::ip::make_address(parsed.BareHost(), error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", listen, "\" is no address for SQL: it is host:port, as 127.0.0.1:5433"));
  }
  return tcp::endpoint(address, static_cast<uint16_t>(parsed.port));
}

class AsioServer : public Server {
 public:
  AsioServer(const ServerOptions& options, FindVolume find)
      : databases_(std::move(find), options.replicas),
        connections_(options),
        runners_(StartRunners(options)),
        acceptor_(asio::make_strand(runners_.front()->io())) {}
  ~AsioServer() override { Stop(); }

  absl::Status Listen(const tcp::endpoint& at) {
    asio::error_code error;
    acceptor_.open(at.protocol(), error);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind(at, error);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    if (error) {
      return absl::UnavailableError(absl::StrCat("cannot listen on ", connections_.options().listen,
                                                 " for SQL: ", error.message(),
                                                 ". Choose another port"));
    }
    if (auto status = RegisterVfs(kVfsName, databases_); !status.ok()) return status;
    Accept();
    return absl::OkStatus();
  }

  int port() const override { return acceptor_.local_endpoint().port(); }
  size_t connections() const override { return connections_.size(); }
  void EndSessions() override { connections_.CloseAll(); }
  void Tidy() override { databases_.Tidy(); }

 private:
  // The other half is for whoever sends the log, and on one machine for storage nodes and clients.
  // (On two cores a second one gave clients that read nothing, and took 8 % from those that write.)
  static std::vector<std::unique_ptr<Runners>> StartRunners(const ServerOptions& options) {
    int count = options.runners;
    const auto cores = static_cast<int>(std::thread::hardware_concurrency());
    if (count == 0) count = std::clamp(cores / 2, 1, kMostRunners);
    std::vector<std::unique_ptr<Runners>> runners;
    while (count-- > 0) runners.push_back(std::make_unique<Runners>(options.threads));
    return runners;
  }

  void Accept() {
    Runners& fewest = **std::ranges::min_element(
        runners_, {}, [](const auto& runners) { return runners->seats_taken(); });
    acceptor_.async_accept(
        asio::make_strand(fewest.io()),
        [this, seat = fewest.TakeSeat()](const asio::error_code& error, Socket socket) {
          if (error == asio::error::operation_aborted) return;
          if (!acceptor_.is_open()) return;  // closed since: see Stop
          if (error) {
            // Out of descriptors, most likely: those that are there go on.
            spdlog::warn("a SQL client was not accepted: {}", error.message());
            return AcceptLater();
          }
          if (const auto user = process::RefusedClient(socket.native_handle())) {
            asio::error_code ignored;  // it is open
            process::SendRefusal(process::UniqueFd(socket.release(ignored)),
                                 process::ClientProtocol::kPostgres, *user);
            return Accept();
          }
          std::make_shared<Connection>(std::move(socket), seat, connections_)->Start();
          Accept();
        });
  }
  void AcceptLater() {
    pause_.expires_after(std::chrono::milliseconds(100));
    pause_.async_wait([this](const asio::error_code& error) {
      if (!error) Accept();
    });
  }

  void Stop() {
    asio::post(acceptor_.get_executor(), [this] {
      asio::error_code ignored;  // it is closed either way
      acceptor_.close(ignored);
      pause_.cancel();
      connections_.CloseAll();  // nobody comes after them
    });
    for (const auto& runners : runners_) runners->Join();  // first the acceptor's
  }

  Databases databases_;
  Connections connections_;
  const std::vector<std::unique_ptr<Runners>> runners_;
  tcp::acceptor acceptor_;
  asio::steady_timer pause_{acceptor_.get_executor()};
};

constexpr int kLookasideBytes = 256;
constexpr int kLookasideSlots = 32;

}  // namespace

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const ServerOptions& options,
                                                      FindVolume find) {
  const auto at = EndpointOf(options.listen);
  if (!at.ok()) return at.status();
  if (options.passwords == nullptr && !at->address().is_loopback()) {
    return absl::InvalidArgumentError(
        absl::StrCat("SQL on ", options.listen,
                     " would let in whoever reaches it: give a password file, or listen on "
                     "127.0.0.1"));
  }
  sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);  // one lock less that all connections share
  // What a connection takes before it needs it, times the thousand that may be idle: twenty pages
  // and 48 KB by default. MISUSE (SQLite runs already, in a test) changes nothing but that.
  sqlite3_config(SQLITE_CONFIG_PAGECACHE, nullptr, 0, 0);
  sqlite3_config(SQLITE_CONFIG_LOOKASIDE, kLookasideBytes, kLookasideSlots);
  LimitLargeBlocks(options.large_values == 0 ? process::MemoryLimit() / 2 : options.large_values);
  auto server = std::make_unique<AsioServer>(options, std::move(find));
  if (auto status = server->Listen(*at); !status.ok()) return status;
  return server;
}

}  // namespace hexad::compute::sql
