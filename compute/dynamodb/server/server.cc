#include "compute/dynamodb/server/server.h"

#include <sched.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <functional>
#include <future>
#include <optional>
#include <utility>

#include "compute/dynamodb/http/listener.h"
#include "compute/dynamodb/server/job_thread.h"
#include "compute/dynamodb/server/service.h"
#include "compute/dynamodb/server/tls_context.h"
#include "compute/host/cluster_client.h"
#include "compute/io/clocks.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/server/computes_file.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// So many requests can wait for pages or for the writer at once.
constexpr int kServerThreads = 128;

// A thread with this policy does not preempt the one that wakes it, so on busy cores it finds several
// requests at once. New threads inherit it.
std::unique_ptr<compute::Runners> StartBatchThreads() {
  const sched_param none{};
  if (sched_setscheduler(0, SCHED_BATCH, &none) != 0)
    spdlog::info("DynamoDB runs without SCHED_BATCH: {}", std::strerror(errno));
  return std::make_unique<compute::Runners>(kServerThreads);
}

absl::StatusOr<std::vector<std::string>> WriterCandidates(const ServerOptions& options) {
  if (!options.writers.empty()) return options.writers;
  if (options.computes_file.empty())
    return absl::NotFoundError("this replica has no --dynamodb-writer");
  ASSIGN_OR_RETURN(const compute::ComputesFile computes,
                   compute::ReadComputes(options.computes_file));
  const std::string port = options.address.substr(options.address.rfind(':'));
  std::vector<std::string> addresses;
  addresses.reserve(computes.addresses.size());
  for (const auto& [id, address] : computes.addresses)
    addresses.push_back(address.substr(0, address.rfind(':')) + port);
  return addresses;
}

class AsioServer final : public Server, private Environment {
 public:
  AsioServer(const ServerOptions& options, const VolumeSource& volumes,
             metrics::MetricsServer& metrics)
      : page_waits_(metrics.Counter("hexad_dynamodb_page_waits_total",
                                    "Times that a volume's write queue waited for pages")),
        traffic_(metrics),
        volumes_(volumes, *this, traffic_),
        cluster_(volumes.nodes),
        registers_(std::make_shared<compute::GrpcNodeCalls>(volumes.nodes)),
        forwarder_(std::bind_front(WriterCandidates, options),
                   options.tls_dir.empty() ? "" : options.tls_dir + "/ca.crt"),
        service_({site_parts_, authenticator_, forwarder_, [this] { return listener_.CheckTls(); }},
                 metrics),
        listener_(runners_->io(), std::bind_front(&Service::Handle, &service_),
                  compute::RandomNumber()) {}

  ~AsioServer() override {
    jobs_.reset();
    service_.StopRetrying();
    forwarder_.Stop();
    listener_.Stop();
    runners_->Join();
  }

  absl::Status Serve(const ServerOptions& options) {
    const bool has_keys = !options.keys_file.empty();
    if (has_keys) authenticator_.UseKeys(options.keys_file);
    if (!options.tls_dir.empty())
      RETURN_IF_ERROR(listener_.UseTls(TlsContextLoader(options.tls_dir)));
    ASSIGN_OR_RETURN(const int port, listener_.Listen(options.address, has_keys));
    spdlog::info("DynamoDB on port {}", port);
    jobs_.emplace(site_parts_);
    return absl::OkStatus();
  }

 private:
  void Post(Duration delay, std::function<void()> task) override {
    if (delay == Duration()) return asio::post(runners_->io(), std::move(task));
    const auto timer = std::make_shared<asio::steady_timer>(
        runners_->io(), std::chrono::milliseconds(delay.millis()));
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
  const std::unique_ptr<compute::Runners> runners_ =
      std::async(std::launch::async, StartBatchThreads).get();
  Traffic traffic_;
  TableVolumes volumes_;
  compute::ClusterClient cluster_;
  compute::RegisterClient registers_;
  IdleBranches idle_branches_;
  const VolumeSite::Parts site_parts_{volumes_, *this,      traffic_,
                                      cluster_, registers_, idle_branches_};
  Authenticator authenticator_{[this] { return ReadClusterSettings(registers_); }};
  Forwarder forwarder_;
  Service service_;
  HttpListener listener_;
  std::optional<JobThread> jobs_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const ServerOptions& options,
                                                      const VolumeSource& volumes,
                                                      metrics::MetricsServer& metrics) {
  if (options.address.empty()) return nullptr;
  auto server = std::make_unique<AsioServer>(options, volumes, metrics);
  RETURN_IF_ERROR(server->Serve(options));
  return server;
}

}  // namespace hexad::dynamodb
