// The other computes of a cluster. A file lists all computes, a line "ID HOST:PORT" each. It is read
// before every round of questions, so computes may come and go.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/failover/core/roles.h"
#include "proto/channel.h"
#include "proto/compute.grpc.pb.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

// Blocking; one thread at a time.
class PeerComputes {
 public:
  PeerComputes(std::string own_id, std::string file, ClusterId cluster,
               const proto::tls::Credentials* credentials);

  // The roles of the peers that answer at once.
  PeerRoles AskAll(const std::stop_token& stop);
  // Returns when the peer's role differs from `known`, after a second, or when the peer is lost.
  absl::StatusOr<PeerRole> Watch(const std::string& id, uint64_t known,
                                 const std::stop_token& stop);

 private:
  struct Peer {
    std::string address;
    std::unique_ptr<v1::ComputeService::Stub> stub;  // none after a call that failed
  };

  void ReadFileAgain();
  absl::StatusOr<PeerRole> Ask(Peer& peer, const v1::RoleRequest& request, Duration timeout,
                               const std::stop_token& stop);

  const std::string own_id_;
  const std::string file_;
  const ClusterId cluster_;
  const proto::tls::Credentials* const credentials_;
  std::map<std::string, Peer> peers_;
  absl::Status file_trouble_;               // logged when it changes
  std::vector<std::string> file_warnings_;  // likewise
};

}  // namespace hexad::compute
