#include "cli/sqlite/read_lease.h"

#include <grpcpp/channel.h>

#include "control/admin_client.h"

namespace hexad::cli {
namespace {

constexpr std::chrono::milliseconds kLasts = 5 * ReadLease::kRenewEvery;
constexpr std::chrono::seconds kTimeout{1};

}  // namespace

ReadLease::ReadLease(const control::Cluster& cluster, const std::string& volume, Lsn read_point)
    : compute_(v1::ComputeService::NewStub(cluster.ToCompute(cluster.client().Writer()))) {
  request_.set_volume(volume);
  request_.set_read_point(read_point.value());
  request_.set_ttl_ms(kLasts.count());
}

void ReadLease::Keep() {
  const auto now = std::chrono::steady_clock::now();
  if (now < renew_at_) return;
  renew_at_ = now + kRenewEvery;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kTimeout);
  v1::PinReadPointAnswer answer;
  compute_->PinReadPoint(&context, request_, &answer);
}

}  // namespace hexad::cli
