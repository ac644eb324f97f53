#include "compute/files/mount/service/mount_server.h"

#include <grpcpp/grpcpp.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/files/mount/service/flush.h"
#include "compute/io/call_thread.h"
#include "proto/channel.h"
#include "proto/mount.grpc.pb.h"
#include "proto/status.h"

namespace hexad::compute::files {

struct MountServer::Handlers final : v1::MountService::Service {
  grpc::Status Flush(grpc::ServerContext* context, const v1::MountFlushRequest* request,
                     v1::MountFlushAnswer* answer) override {
    constexpr std::chrono::milliseconds kCheckInterval{50};
    if (request->volume() != name) {
      return {grpc::StatusCode::NOT_FOUND, absl::StrCat("this is the mount of volume ", name)};
    }
    std::future<absl::Status> flushed = StartFlush(*mounted, device);
    while (flushed.wait_for(kCheckInterval) != std::future_status::ready) {
      if (context->IsCancelled()) return grpc::Status::CANCELLED;
    }
    answer->set_vdl(volume->vdl().value());
    return proto::ToGrpc(flushed.get());
  }

  // Constant while the server runs.
  std::string name;
  std::shared_ptr<Volume> volume;
  MountedFiles* mounted = nullptr;

  std::atomic<dev_t> device = 0;
  grpc::ServerBuilder builder;
  std::unique_ptr<grpc::Server> server;
};

MountServer::MountServer() : service_(std::make_unique<Handlers>()) {
  ServeWithCallThread(service_->builder.AddCompletionQueue());
}

MountServer::~MountServer() {
  if (service_->server != nullptr) service_->server->Shutdown(std::chrono::system_clock::now());
}

absl::Status MountServer::Start(std::shared_ptr<Volume> volume, MountedFiles& files,
                                const std::string& address_file) {
  service_->name = volume->Status().name;
  service_->volume = std::move(volume);
  service_->mounted = &files;
  int port = 0;
  grpc::ServerBuilder& builder = service_->builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  proto::SetServerLimits(builder);
  builder.RegisterService(service_.get());
  service_->server = builder.BuildAndStart();
  if (service_->server == nullptr) return absl::UnavailableError("cannot listen on 127.0.0.1");
  std::ofstream file(address_file);
  file << getpid() << " 127.0.0.1:" << port << '\n';
  file.close();
  if (file.fail()) return absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", address_file));
  return absl::OkStatus();
}

void MountServer::set_device(dev_t device) { service_->device = device; }

}  // namespace hexad::compute::files
