#include "launcher/servers/endpoint/endpoint_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/plan_cluster.h"
#include "launcher/replicas/replica_files.h"
#include "launcher/servers/endpoint/dynamodb_route.h"
#include "launcher/servers/endpoint/local_endpoint.h"
#include "launcher/servers/endpoint/sql_readers.h"
#include "launcher/servers/server_ports.h"
#include "launcher/users/allowed_users.h"
#include "process/log_rotation.h"
#include "process/machine/file_lock.h"
#include "process/status_macros.h"
#include "process/users/own_filter.h"
#include "servers/endpoint/sockets.h"
#include "servers/endpoint_metrics.h"
#include "servers/replicas/replica_metrics.h"
#include "servers/server_process.h"
#include "servers/supervisor_times.h"

namespace hexad::launcher {
namespace {

void AddReplicaMetrics(const ClusterDir& dir, const std::string& volume,
                       metrics::MetricsServer::Families& families) {
  const auto server = LoadServer(dir, volume);
  if (!server.ok() || server->spec.stopped || IsPaused(dir, volume)) return;
  for (const control::ReplicaStatus& status : LoadReplicaStatuses(dir, *server))
    servers::AddReplicaSamples(volume, status, families);
}

constexpr int kEndpointTickMs = 250;
constexpr process::Millis kRescanInterval{5'000};  // commands tell it about their changes at once
constexpr process::Millis kShortestEndpointRun{2'000};

bool IsEndpointWanted(const ClusterDir& dir) {
  return access(RestartMarker(dir, kEndpoint).c_str(), F_OK) == 0;
}

class EndpointProcess {
 public:
  EndpointProcess(LocalCluster& local, endpoint::Forwarder& forwarder, int listener)
      : local_(local), forwarder_(forwarder), listener_(listener) {}

  absl::Status Run() {
    ServeMetrics();
    const process::Millis began = servers::MonotonicMillis();
    process::Millis rescan_at = began;
    absl::Status status;
    while (status.ok() && !local_.options().interrupted() && IsEndpointWanted(local_.dir())) {
      const std::vector<pollfd> polled = Await(rescan_at == began ? 0 : TickMs());
      const absl::MutexLock lock(&mutex_);
      if (servers::MonotonicMillis() >= rescan_at) {
        rescan_at = servers::MonotonicMillis() + kRescanInterval;
        status = Rescan();
      }
      ServeLinks(polled);
      for (auto& [volume, one] : endpoints_) one.Step();
      ConfirmDrains();
      std::erase_if(endpoints_, [](const auto& entry) { return entry.second.is_finished(); });
      const bool is_idle = endpoints_.empty() && !HasComputeRoutes();
      if (is_idle && servers::MonotonicMillis() - began >= kShortestEndpointRun) break;
    }
    unlink(endpoint::EndpointSocket(local_.dir().folder()).c_str());
    if (metrics_ != nullptr) metrics_->StopRefreshing();
    return status;
  }

 private:
  struct Link {
    endpoint::Socket socket;
    std::string volume = {};
    std::vector<std::pair<int, process::Millis>> drains =
        {};  // unconfirmed: the backend, and since when
  };

  int TickMs() const {
    const auto drains = [](const auto& link) { return !link.second.drains.empty(); };
    return std::ranges::any_of(links_, drains) ? static_cast<int>(servers::kTransitionTick.count())
                                               : kEndpointTickMs;
  }

  // If a response cannot be sent, the supervisor stops waiting by itself.
  void ConfirmDrains() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (auto& [id, link] : links_) {
      if (link.drains.empty()) continue;
      const auto owner = endpoints_.find(link.volume);
      const auto [index, since] = link.drains.front();
      if (owner != endpoints_.end() && !owner->second.FinishDrain(index, since)) continue;
      link.drains.erase(link.drains.begin());
      endpoint::SendLinkMessage(link.socket.fd(), endpoint::EncodeEndpointReport({}));
    }
  }

  void ServeMetrics() {
    const std::vector<int> blocks = ExtraPortBlocks(local_.dir().folder());
    const int port = blocks.empty() ? 0 : blocks.front() + kEndpointMetricsOffset;
    auto server = metrics::MetricsServer::Start(absl::StrCat("127.0.0.1:", port));
    if (!server.ok()) {
      return EndpointLog(absl::StrCat("serving no metrics: ", server.status().message()));
    }
    metrics_ = *std::move(server);
    metrics_->OnScrape([this] {
      metrics::MetricsServer::Families families;
      const absl::MutexLock lock(&mutex_);
      for (const auto& [volume, one] : endpoints_) {
        if (const auto state = one.state()) servers::AddEndpointMetrics(volume, *state, families);
        AddReplicaMetrics(local_.dir(), volume, families);
      }
      return families;
    });
  }

  // The first entries are those of links_, in its order.
  std::vector<pollfd> Await(int timeout_ms) const {
    std::vector<pollfd> polled;
    polled.reserve(links_.size() + 2);
    for (const auto& [id, link] : links_) polled.push_back({link.socket.fd(), POLLIN, 0});
    polled.push_back({can_accept_ ? listener_.fd() : -1, POLLIN, 0});
    polled.push_back({notified_.fd(), POLLIN, 0});
    poll(polled.data(), polled.size(), timeout_ms);  // after a signal, nothing is ready
    eventfd_t count = 0;
    eventfd_read(notified_.fd(), &count);
    return polled;
  }

  void ServeLinks(const std::vector<pollfd>& polled) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    size_t index = 0;
    for (auto at = links_.begin(); at != links_.end();) {
      if (polled[index++].revents == 0 || Respond(at->first, at->second)) {
        ++at;
        continue;
      }
      const auto owner = endpoints_.find(at->second.volume);
      if (owner != endpoints_.end()) owner->second.NoteLinkClosed(at->first);
      at = links_.erase(at);
    }
    can_accept_ = true;
    if (polled[index].revents == 0) return;
    endpoint::Socket socket(accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC));
    can_accept_ = socket.is_open();  // without descriptors, it waits for a tick
    if (can_accept_) links_.emplace(++last_link_, Link{std::move(socket)});
  }

  // False if the link has ended, or is to be closed.
  bool Respond(LocalEndpoint::LinkId id, Link& link) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    using Kind = endpoint::EndpointRequest::Kind;
    const auto message = endpoint::ReceiveLinkMessage(link.socket.fd());
    if (!message) return true;
    const auto request = endpoint::DecodeEndpointRequest(*message);
    if (!request) return false;
    const bool is_drain = request->kind == Kind::kDrain;
    if (request->kind == Kind::kQuery || is_drain || link.volume != request->volume) {
      Load(request->volume);
    }
    link.volume = request->volume;
    endpoint::EndpointReport report;
    if (const auto found = endpoints_.find(link.volume); found != endpoints_.end()) {
      LocalEndpoint& one = found->second;
      if (request->kind == Kind::kOffer) {
        one.Offer(id, request->offer);
      } else if (request->kind != Kind::kQuery) {
        one.Withdraw(id, request->offer.index);
      }
      report = one.Report();
    }
    if (is_drain) {
      link.drains.emplace_back(request->offer.index, servers::MonotonicMillis());
      return true;
    }
    if (link.volume == kCompute && sql_readers_ != nullptr) report = sql_readers_->Report();
    if (metrics_ != nullptr) report.metrics = absl::StrCat("127.0.0.1:", metrics_->port());
    return endpoint::SendLinkMessage(link.socket.fd(), endpoint::EncodeEndpointReport(report));
  }

  void Load(const std::string& volume) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (volume == kCompute) return LoadComputeRoutes();  // no server can have that name
    if (!CheckVolumeName(volume).ok()) return;
    const auto server = LoadServer(local_.dir(), volume);
    if (!server.ok() && !absl::IsNotFound(server.status())) return;  // status reports the damage
    const auto notify = [fd = notified_.fd()] { eventfd_write(fd, 1); };
    endpoints_.try_emplace(volume, local_, forwarder_, volume, notify)
        .first->second.Apply(server.ok() ? std::optional(server->spec) : std::nullopt);
  }

  // It opens nothing, because clients may hold all descriptors.
  bool IsInPlace() const {
    std::error_code gone;
    return std::filesystem::equivalent(absl::StrCat("/proc/self/fd/", folder_.fd()),
                                       local_.dir().folder(), gone);
  }

  bool HasComputeRoutes() const { return sql_readers_ != nullptr || dynamodb_ != nullptr; }

  void LoadComputeRoutes() {
    const auto dir = ClusterDir::Open(local_.dir().folder());
    if (!dir.ok()) return;  // Rescan reports it
    if (!dir->record().dynamodb.empty()) {
      if (dynamodb_ == nullptr) dynamodb_ = std::make_unique<DynamodbRoute>(*dir, forwarder_);
      dynamodb_->Apply(*dir);
    }
    if (dir->record().replicas.empty()) return sql_readers_.reset();
    if (sql_readers_ == nullptr) sql_readers_ = std::make_unique<SqlReaders>(*dir, forwarder_);
    sql_readers_->Apply(*dir);
  }

  absl::Status Rescan() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!IsInPlace()) {
      return process::Failed(
          absl::StatusCode::kNotFound,
          {local_.dir().shown() + " was moved or deleted", "", process::Command({"up"})});
    }
    // The old record will do, as when clients hold all descriptors.
    if (const absl::Status reloaded = local_.dir().Reload(); !reloaded.ok()) {
      EndpointLog(std::string(reloaded.message()));
    }
    if (const absl::Status rotated = process::RotateLog(local_.dir().log_file(kEndpoint));
        !rotated.ok()) {
      EndpointLog(std::string(rotated.message()));
    }
    if (HasComputeRoutes() || !local_.record().replicas.empty() ||
        !local_.record().dynamodb.empty())
      LoadComputeRoutes();
    const ProcessNames saved = ServerNames(local_.dir());
    std::set<std::string> volumes(saved.begin(), saved.end());
    for (const auto& [volume, one] : endpoints_) volumes.insert(volume);
    for (const std::string& volume : volumes) Load(volume);
    return absl::OkStatus();
  }

  LocalCluster& local_;
  endpoint::Forwarder& forwarder_;
  const endpoint::Socket folder_{open(local_.dir().folder().c_str(), O_PATH | O_CLOEXEC)};
  const endpoint::Socket notified_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  absl::Mutex mutex_;  // against scrapes
  std::map<std::string, LocalEndpoint> endpoints_ ABSL_GUARDED_BY(mutex_);
  const endpoint::Socket listener_;
  bool can_accept_ = true;
  std::map<LocalEndpoint::LinkId, Link> links_;
  LocalEndpoint::LinkId last_link_ = 0;
  std::unique_ptr<SqlReaders> sql_readers_;
  std::unique_ptr<DynamodbRoute> dynamodb_;
  std::unique_ptr<metrics::MetricsServer> metrics_;
};

}  // namespace

absl::Status RunEndpointProcess(LocalCluster& local) {
  const ClusterDir& dir = local.dir();
  process::FileLock lock(dir.folder() + "/pids/endpoint.lock");
  bool is_needless = false;
  absl::Status done = process::WaitUntil(
      {"the last endpoint process to exit", process::Millis(20'000), "",
       local.options().interrupted},
      [&] {
        is_needless = !IsEndpointWanted(dir) || endpoint::QueryEndpoint(dir.folder(), "");
        return is_needless ? absl::StatusOr<bool>(true) : lock.TryAcquire();
      });
  if (!done.ok() || is_needless) return done;
  const auto self = Inspect(getpid());
  if (!self) return absl::InternalError("cannot read /proc/self");
  if (done = dir.Remember(kEndpoint, self->identity); !done.ok()) return done;
  if (done = process::StartUserFilter(UsersDir(dir.folder())); !done.ok()) return done;
  ASSIGN_OR_RETURN(const auto forwarder, endpoint::Forwarder::Start());
  ASSIGN_OR_RETURN(const auto listener, endpoint::ListenForLinks(dir.folder()));
  EndpointLog(absl::StrCat("started, pid ", getpid()));
  return EndpointProcess(local, *forwarder, listener).Run();
}

}  // namespace hexad::launcher
