#include "servers/hosts/host_ports.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "servers/engines/engine.h"

namespace hexad::servers {
namespace {

constexpr int kFirstInternalPortOnHosts = 7600;
constexpr int kReaderPortOffset = 100;

// 0 if the range is full.
int NextUnusedPort(const PortRange& range, uint64_t offset, const std::set<int>& used,
                   const RetiredPorts& retired) {
  int best = 0;
  const uint64_t count = range.last - range.first + 1;
  for (uint64_t i = 0; i < count; ++i) {
    const int port = range.first + static_cast<int>((offset % count + i) % count);
    if (used.contains(port)) continue;
    if (retired.Recency(port) == 0) return port;
    if (best == 0 || retired.Recency(port) < retired.Recency(best)) best = port;
  }
  return best;
}

}  // namespace

absl::Status AssignHostPorts(const std::string& volume, control::ServerSpec& spec,
                             const std::map<std::string, control::ServerSpec>& all,
                             const ClonePorts& clones) {
  std::set<int> used = spec.Ports();
  std::set<int> running;
  for (const auto& [name, other] : all) {
    if (name == volume) continue;
    used.merge(other.Ports());
    if (!other.stopped) running.merge(other.Ports());
    if (!running.contains(spec.port)) continue;
    return process::Failed(
        absl::StatusCode::kFailedPrecondition,
        {absl::StrCat("port ", spec.port, " belongs to the server of volume ", name), "",
         "choose another one: " + process::Command({spec.engine, volume, "--port", "PORT"})});
  }
  const bool is_clone = spec.clone_id != 0;
  const PortRange range = is_clone ? clones.range : PortRange{1024, UINT16_MAX};
  clones.retired.GiveBack(
      volume, spec, [&](int port) { return range.Contains(port) && used.insert(port).second; });
  const auto assign = [&](int& port, int preferred) {
    if (port == 0)
      port = NextUnusedPort(range, is_clone ? clones.random : preferred - range.first, used,
                            clones.retired);
    used.insert(port);
    return port != 0;
  };
  bool has_all = assign(spec.port, FindEngine(spec.engine)->host_port);
  control::EndpointSpec& endpoint = spec.endpoint;
  const bool has_replicas = endpoint.replicas > 0;
  for (const auto& [port, is_needed] :
       {std::pair(&endpoint.reader_port, has_replicas), std::pair(&spec.mount_port, is_clone),
        std::pair(&endpoint.server_port, endpoint.exists()),
        std::pair(&endpoint.pooled_port, endpoint.pool),
        std::pair(&endpoint.pooled_reader_port, endpoint.pool && has_replicas),
        std::pair(&endpoint.replica_port, has_replicas),
        std::pair(&spec.shard.bus_port, spec.shard.exists())}) {
    if (!is_needed && *port == 0) continue;
    if (*port == spec.port || running.contains(*port) || !range.Contains(*port)) *port = 0;
    has_all &= assign(*port, port == &endpoint.reader_port
                                 ? std::max(spec.port + kReaderPortOffset, range.first)
                                 : kFirstInternalPortOnHosts);
  }
  if (has_all) return absl::OkStatus();
  return process::Refused(
      {"no port is left for volume " + volume,
       absl::StrCat("other servers have ", range.first, " to ", range.last,
                    ", and stopped ones keep theirs"),
       absl::StrCat(process::Command({"volume", "drop", "CLONE"}), ", or widen the range: ",
                    process::Command({"init", "--clone-ports", "FIRST-LAST"}))});
}

bool SharesPort(const std::string& volume, const control::ServerSpec& spec,
                const std::map<std::string, control::ServerSpec>& all) {
  const std::set<int> own = spec.Ports();
  return std::ranges::any_of(all, [&](const auto& other) {
    return other.first != volume && !other.second.stopped &&
           std::ranges::any_of(other.second.Ports(),
                               [&own](int port) { return own.contains(port); });
  });
}

}  // namespace hexad::servers
