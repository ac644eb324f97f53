#include "servers/hosts/peer_addresses.h"

#include <netdb.h>

#include <array>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "servers/endpoint/sockets.h"
#include "servers/engines/access_dir.h"
#include "servers/engines/probe.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {

absl::Status PeerAddresses::Step(const control::ShardSpec& shard, uint32_t epoch,
                                 const Serving& serving,
                                 const std::vector<proto::Caller>& callers) {
  constexpr process::Millis kRepeatAfter{20'000};
  absl::Status all;
  for (int index = 1; index <= shard.count; ++index) {
    const std::vector<ServerReport> hosts = CandidatesOf(callers, shard.VolumeOf(index));
    const ServerReport* peer = ActiveCandidateOf(hosts);
    if (index == shard.index || peer == nullptr) continue;
    Introduction& last = introduced_[index];
    const std::pair epochs(epoch, peer->epoch);
    if (last.epochs == epochs && MonotonicMillis() < last.repeat_at) continue;
    const absl::Status told = Introduce(serving, shard.VolumeOf(index), *peer);
    if (told.ok()) last = {epochs, MonotonicMillis() + kRepeatAfter};
    all.Update(told);
  }
  return all;
}

// For a node that it knows, CLUSTER MEET only updates the address.
absl::Status PeerAddresses::Introduce(const Serving& serving, const std::string& volume,
                                      const ServerReport& host) const {
  ASSIGN_OR_RETURN(const control::ServerSpec peer, control::ServerRegister(nodes_, volume).Read());
  ASSIGN_OR_RETURN(const auto addresses, endpoint::ResolveHostPort(host.Address(peer.port)));
  std::array<char, NI_MAXHOST> ip{};
  if (getnameinfo(reinterpret_cast<const sockaddr*>(&addresses.front().storage),
                  addresses.front().size, ip.data(), ip.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return absl::UnavailableError(host.name + " has no IP address");
  ASSIGN_OR_RETURN(const std::string token,
                   AccessDir(serving.recipe_dir, serving.user).ReadToken());
  const Engine& redis = *FindEngine("redis");
  const std::string response =
      ServerProbe(redis, serving)
          .ExchangeLast(absl::StrCat(redis.log_in(token), "CLUSTER MEET ", ip.data(), " ",
                                     peer.port, " ", peer.shard.bus_port, "\r\nQUIT\r\n"));
  if (response.starts_with("+OK\r\n+OK\r\n")) return absl::OkStatus();
  return absl::UnavailableError("it did not accept CLUSTER MEET for " + volume);
}

}  // namespace hexad::servers
