// A lease of the compute's on a read point, renewed for as long as somebody reads there.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "control/cluster.h"
#include "proto/compute.grpc.pb.h"
#include "quorum/base/types.h"

namespace hexad::cli {

class ReadLease {
 public:
  static constexpr std::chrono::minutes kRenewEvery{1};

  ReadLease(const control::Cluster& cluster, const std::string& volume, Lsn read_point);
  // To be called at least so often; asks when it is time. Only who writes to a volume merges old
  // versions away: if that is not the compute, or nobody, there is no lease, and what the volume
  // retains anyway can be read.
  void Keep();

 private:
  const std::unique_ptr<v1::ComputeService::Stub> compute_;
  v1::PinReadPointRequest request_;
  std::chrono::steady_clock::time_point renew_at_;  // long ago: at once
};

}  // namespace hexad::cli
