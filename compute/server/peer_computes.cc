#include "compute/server/peer_computes.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/server/computes_file.h"
#include "proto/channel.h"
#include "proto/status.h"

namespace hexad::compute {
namespace {

constexpr Duration kPeerAnswers = Duration::Millis(250);
constexpr Duration kPeerWaits = Duration::Seconds(1);

PeerRole DecodeRole(const v1::ComputeRole& wire) {
  PeerRole role{wire.standby(), wire.well(), wire.reaches_nodes(), wire.taking_over(),
                wire.changes()};
  for (const v1::ServedVolume& volume : wire.volumes()) {
    role.volumes.push_back({volume.name(), TimelineId(volume.timeline()), volume.epoch_number(),
                            volume.kept(), volume.fenced()});
  }
  return role;
}

}  // namespace

PeerComputes::PeerComputes(std::string own_id, std::string file, ClusterId cluster,
                           const proto::tls::Credentials* credentials)
    : own_id_(std::move(own_id)),
      file_(std::move(file)),
      cluster_(cluster),
      credentials_(credentials) {
  // A healthy writer never contacts its peers, but should still warn of mistakes in the file.
  if (!file_.empty()) ReadFileAgain();
}

void PeerComputes::ReadFileAgain() {
  auto computes = ReadComputes(file_);
  if (std::exchange(file_trouble_, computes.status()) != computes.status() && !computes.ok()) {
    spdlog::warn("the list of computes stays as it was: {}", computes.status().ToString());
  }
  if (!computes.ok()) return;
  if (std::exchange(file_warnings_, computes->warnings) != computes->warnings) {
    for (const std::string& warning : file_warnings_) spdlog::warn("{}", warning);
  }
  auto& addresses = computes->addresses;
  addresses.erase(own_id_);
  std::erase_if(peers_, [&](const auto& peer) {
    const auto listed = addresses.find(peer.first);
    return listed == addresses.end() || listed->second != peer.second.address;
  });
  for (const auto& [id, address] : addresses) peers_[id].address = address;
}

absl::StatusOr<PeerRole> PeerComputes::Ask(Peer& peer, const v1::RoleRequest& request,
                                           Duration timeout, const std::stop_token& stop) {
  if (peer.stub == nullptr) {
    peer.stub = v1::ComputeService::NewStub(
        proto::Connect(peer.address, credentials_, proto::tls::kComputeServer));
  }
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() +
                       std::chrono::milliseconds(timeout.millis()));
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::ComputeRole role;
  if (const grpc::Status status = peer.stub->Role(&context, request, &role); !status.ok()) {
    peer.stub = nullptr;  // its channel would go on trying to connect
    return proto::FromGrpc(status);
  }
  if (ClusterId(role.cluster()) == cluster_) return DecodeRole(role);
  return absl::FailedPreconditionError(absl::StrCat(peer.address, " belongs to another cluster"));
}

PeerRoles PeerComputes::AskAll(const std::stop_token& stop) {
  ReadFileAgain();
  PeerRoles roles;
  for (auto& [id, peer] : peers_) {
    if (auto role = Ask(peer, {}, kPeerAnswers, stop); role.ok()) roles[id] = *std::move(role);
  }
  return roles;
}

absl::StatusOr<PeerRole> PeerComputes::Watch(const std::string& id, uint64_t known,
                                             const std::stop_token& stop) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return absl::NotFoundError(absl::StrCat(file_, " does not list ", id));
  v1::RoleRequest request;
  request.set_changes(known);
  request.set_wait_ms(static_cast<uint32_t>(kPeerWaits.millis()));
  return Ask(peer->second, request, kPeerWaits * 2, stop);
}

}  // namespace hexad::compute
