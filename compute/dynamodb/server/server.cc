#include "compute/dynamodb/server/server.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "compute/dynamodb/http/listener.h"
#include "compute/dynamodb/server/job_thread.h"
#include "compute/dynamodb/server/service.h"
#include "compute/io/clocks.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// So many requests can wait for pages at once.
constexpr int kServerThreads = 64;

class AsioServer final : public Server, private Environment {
 public:
  AsioServer(compute::OpenVolumes& volumes, metrics::MetricsServer& metrics)
      : page_waits_(metrics.Counter("hexad_dynamodb_page_waits_total",
                                    "Times that a volume's write queue waited for pages")),
        volumes_(volumes, *this),
        service_(volumes_, *this, metrics),
        listener_(runners_.io(), std::bind_front(&Service::Handle, &service_),
                  compute::RandomNumber()) {}

  ~AsioServer() override {
    jobs_.reset();
    service_.StopRetrying();
    listener_.Stop();
    runners_.Join();
  }

  absl::Status Serve(const std::string& address) {
    ASSIGN_OR_RETURN(const int port, listener_.Listen(address));
    spdlog::info("DynamoDB on port {}", port);
    jobs_.emplace(volumes_);
    return absl::OkStatus();
  }

 private:
  void Post(Duration delay, std::function<void()> task) override {
    if (delay == Duration()) return asio::post(runners_.io(), std::move(task));
    const auto timer = std::make_shared<asio::steady_timer>(
        runners_.io(), std::chrono::milliseconds(delay.millis()));
    timer->async_wait(
        [timer, task = std::move(task)](const asio::error_code& /*never*/) { task(); });
  }
  uint64_t WallClockMs() override {
    return static_cast<uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                 std::chrono::milliseconds(1));
  }
  uint32_t NewTag() override { return ++tag_; }
  void CountPageWaits(size_t count) override { page_waits_.Increment(static_cast<double>(count)); }

  std::atomic<uint32_t> tag_ = static_cast<uint32_t>(compute::RandomNumber());
  prometheus::Counter& page_waits_;
  compute::Runners runners_{kServerThreads};
  TableVolumes volumes_;
  Service service_;
  HttpListener listener_;
  std::optional<JobThread> jobs_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const std::string& address,
                                                      compute::OpenVolumes& volumes,
                                                      metrics::MetricsServer& metrics) {
  auto server = std::make_unique<AsioServer>(volumes, metrics);
  RETURN_IF_ERROR(server->Serve(address));
  return server;
}

}  // namespace hexad::dynamodb
