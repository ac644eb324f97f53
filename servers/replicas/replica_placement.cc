#include "servers/replicas/replica_placement.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace hexad::servers {

int PlaceReplica(std::vector<ServerReport> hosts, const std::string& host, int replicas) {
  const auto current = [replicas](const ServerReport& one) {
    return one.replica && one.replica->index <= replicas ? one.replica->index : 0;
  };
  std::ranges::sort(hosts, {}, [&](const ServerReport& one) {
    const bool is_broken = !one.is_fit() || one.phase == ServerPhase::kFailed;
    return std::tuple(is_broken, one.is_active(), current(one) == 0, one.name);
  });
  hosts.resize(std::min<size_t>(hosts.size(), replicas));
  std::set<int> taken = {0};
  std::vector<std::string> without;
  for (const ServerReport& one : hosts) {
    if (!taken.insert(current(one)).second) {
      without.push_back(one.name);
    } else if (one.name == host) {
      return current(one);
    }
  }
  int index = 0;
  for (const std::string& name : without) {
    while (!taken.insert(index).second) ++index;
    if (name == host) return index;
  }
  return 0;
}

int PlaceScaledReplica(std::vector<ServerReport> hosts, const std::string& host, int wanted) {
  std::erase_if(hosts, [wanted](const ServerReport& one) {
    return one.replica && one.replica->index > wanted;
  });
  for (ServerReport& one : hosts) {
    if (one.is_active() && one.replica && one.replica->epoch == one.epoch)
      one.phase = ServerPhase::kStandby;
  }
  return PlaceReplica(std::move(hosts), host, wanted);
}

}  // namespace hexad::servers
