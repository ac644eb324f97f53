#include "files/mount/service/mount_server.h"

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/host/compute_metrics.h"
#include "compute/host/volume_state.h"
#include "compute/host/volume_watch.h"
#include "compute/io/call_thread.h"
#include "compute/io/clocks.h"
#include "files/mount/service/flush.h"
#include "proto/caller.h"
#include "proto/channel.h"
#include "proto/mount.grpc.pb.h"
#include "proto/status.h"
#include "proto/tls/program_tls.h"
#include "topology/address.h"

namespace hexad::compute::files {

struct MountServer::Handlers final : v1::MountService::Service {
  grpc::Status Describe(grpc::ServerContext*, const v1::MountRequest* request,
                        v1::MountDescription* answer) override {
    if (request->mount() != id) return Admit(request->mount());
    answer->set_directory(directory);
    answer->set_metrics(metrics_address);
    if (!attached) return grpc::Status::OK;
    const VolumeStatus status = volume->Status();
    Tell(status, answer->mutable_volume());
    watch.AddTo(status, *answer->mutable_volume());
    return grpc::Status::OK;
  }

  grpc::Status RecentCommits(grpc::ServerContext*, const v1::MountCommitsRequest* request,
                             v1::RecentCommitsAnswer* answer) override {
    if (grpc::Status admitted = Admit(request->mount()); !admitted.ok()) return admitted;
    watch.ReportCommits(*volume, request->commits(), answer);
    return grpc::Status::OK;
  }

  grpc::Status Flush(grpc::ServerContext* context, const v1::MountRequest* request,
                     v1::MountFlushAnswer* answer) override {
    constexpr std::chrono::milliseconds kCheckInterval{50};
    if (grpc::Status admitted = Admit(request->mount()); !admitted.ok()) return admitted;
    std::future<absl::Status> flushed = StartFlush(*mounted, device);
    while (flushed.wait_for(kCheckInterval) != std::future_status::ready) {
      if (context->IsCancelled()) return grpc::Status::CANCELLED;
    }
    answer->set_vdl(volume->vdl().value());
    return proto::ToGrpc(flushed.get());
  }

  grpc::Status SetRetention(grpc::ServerContext*, const v1::MountRetentionRequest* request,
                            v1::SetRetentionAnswer*) override {
    if (grpc::Status admitted = Admit(request->mount()); !admitted.ok()) return admitted;
    const quorum::Retention retention{request->window_ms(), request->log_bytes()};
    const absl::Status valid = retention.Check();
    return proto::ToGrpc(valid.ok() ? volume->SetRetention(retention) : valid);
  }

  grpc::Status PauseExpiry(grpc::ServerContext*, const v1::MountRequest* request,
                           v1::SetRetentionAnswer*) override {
    constexpr Duration kLongestServerStop = Duration::Seconds(300);
    if (grpc::Status admitted = Admit(request->mount()); !admitted.ok()) return admitted;
    volume->PauseExpiry(kLongestServerStop);
    return grpc::Status::OK;
  }

  grpc::Status Admit(uint64_t mount) const {
    if (mount != id) return {grpc::StatusCode::NOT_FOUND, "another mount has this address"};
    if (!attached) return {grpc::StatusCode::UNAVAILABLE, "the volume is not open yet"};
    return grpc::Status::OK;
  }

  VolumesByName Volumes() const {
    VolumesByName open;
    if (attached) open.emplace(name, volume);
    return open;
  }

  void SampleUntilStopped() {
    constexpr std::chrono::milliseconds kSampleInterval{200};
    do {
      watch.Look(Volumes(), MonotonicNow(), WallClockNow());
    } while (stopped.wait_for(kSampleInterval) != std::future_status::ready);
  }

  // Constant while the server runs.
  std::string name;
  std::string directory;
  std::string metrics_address;

  // Constant once `attached` is set.
  std::shared_ptr<Volume> volume;
  MountedFiles* mounted = nullptr;

  std::atomic<bool> attached = false;
  std::atomic<uint64_t> id = 0;
  std::atomic<dev_t> device = 0;
  VolumeWatch watch;
  std::unique_ptr<metrics::MetricsServer> metrics_server;
  std::unique_ptr<ComputeMetrics> exporter;
  grpc::ServerBuilder builder;
  std::unique_ptr<grpc::Server> server;
  std::promise<void> stop;
  std::future<void> stopped = stop.get_future();
  std::jthread sampler;
};

MountServer::MountServer() : service_(std::make_unique<Handlers>()) {
  ServeWithCallThread(service_->builder.AddCompletionQueue());
}

MountServer::~MountServer() {
  service_->stop.set_value();
  if (service_->server != nullptr) service_->server->Shutdown(std::chrono::system_clock::now());
}

absl::Status MountServer::Start(const std::string& volume, const std::string& directory,
                                const MountAddresses& addresses, const std::string& tls_dir) {
  const auto listen = topology::ParseListenAddress(addresses.listen);
  if (!listen.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--listen '", addresses.listen, "' is not HOST:PORT"));
  }
  const auto tls = proto::tls::StartTls(tls_dir, proto::tls::Role::kWriter, addresses.listen);
  if (!tls.ok()) return tls.status();
  Handlers& service = *service_;
  service.name = volume;
  service.directory = directory;
  auto metrics_server = metrics::MetricsServer::Start(addresses.metrics);
  if (!metrics_server.ok()) return metrics_server.status();
  service.metrics_server = *std::move(metrics_server);
  service.exporter = std::make_unique<ComputeMetrics>(*service.metrics_server,
                                                      [&service] { return service.Volumes(); });
  proto::tls::ExportCertificateExpiry(*tls, *service.metrics_server);
  if (const auto metrics = topology::ParseListenAddress(addresses.metrics)) {
    service.metrics_address = absl::StrCat(metrics->host, ":", service.metrics_server->port());
  }

  int port = 0;
  proto::AddListener(service.builder, addresses.listen, *tls, &port);
  proto::SetServerLimits(service.builder);
  service.builder.RegisterService(&service);
  service.server = service.builder.BuildAndStart();
  if (service.server == nullptr)
    return absl::UnavailableError("cannot listen on " + addresses.listen);
  const std::string& host = addresses.advertise.empty() ? listen->host : addresses.advertise;
  service.id = proto::AnnounceCaller(
      {.kind = proto::kMountCaller, .volume = volume, .address = absl::StrCat(host, ":", port)});
  return absl::OkStatus();
}

void MountServer::Attach(std::shared_ptr<Volume> volume, MountedFiles& files) {
  if (service_->server == nullptr) return;  // a read-only mount
  service_->volume = std::move(volume);
  service_->mounted = &files;
  service_->attached = true;
  service_->sampler = std::jthread([service = service_.get()] { service->SampleUntilStopped(); });
}

void MountServer::set_device(dev_t device) { service_->device = device; }

}  // namespace hexad::compute::files
