#include "servers/settings/retired_ports.h"

#include <algorithm>

#include "compute/io/register_client.h"
#include "process/json/fields.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

constexpr char kRetiredPortsKey[] = "retired-ports";
constexpr Duration kRetiredPortsTimeout = Duration::Seconds(10);  // many drops may compete

void RetiredPortsFields(process::JsonValue json, RetiredPorts& ports) {
  json.Field("entries", ports.entries,
             process::ListOf([](process::JsonValue one, RetiredPorts::Entry& entry) {
               one.Field("volume", entry.volume);
               one.Field("port", entry.port, process::Unsigned(UINT16_MAX));
               one.Field("reader_port", entry.reader_port, process::Unsigned(UINT16_MAX));
               one.Field("pooled_port", entry.pooled_port, process::Unsigned(UINT16_MAX));
             }));
}

RetiredPorts DecodeRetiredPorts(const std::string& value) {
  return process::ReadJson(value, RetiredPorts(), RetiredPortsFields).value_or(RetiredPorts());
}

}  // namespace

void RetiredPorts::Add(const std::string& volume, const control::ServerSpec& spec) {
  std::erase_if(entries,
                [&](const Entry& old) { return old.volume == volume || old.port == spec.port; });
  entries.push_back({volume, spec.port, spec.endpoint.reader_port, spec.endpoint.pooled_port});
  if (entries.size() > kMaxVolumes) entries.erase(entries.begin());
}

void RetiredPorts::GiveBack(const std::string& volume, control::ServerSpec& spec,
                            absl::FunctionRef<bool(int port)> is_available) const {
  const auto own = std::ranges::find(entries, volume, &Entry::volume);
  if (own == entries.end() || (spec.port != 0 && spec.port != own->port)) return;
  const auto give = [&](int& port, int earlier) {
    if (port == 0 && earlier != 0 && is_available(earlier)) port = earlier;
  };
  give(spec.port, own->port);
  give(spec.endpoint.reader_port, own->reader_port);
  give(spec.endpoint.pooled_port, own->pooled_port);
}

size_t RetiredPorts::Recency(int port) const {
  return entries.rend() -
         std::find_if(entries.rbegin(), entries.rend(), [port](const Entry& entry) {
           return port == entry.port || port == entry.reader_port || port == entry.pooled_port;
         });
}

absl::StatusOr<RetiredPorts> ReadRetiredPorts(const control::Connections& cluster) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const std::string value,
                   compute::RegisterClient(nodes).Peek(kRetiredPortsKey, kRetiredPortsTimeout));
  return DecodeRetiredPorts(value);
}

absl::Status RetirePorts(const control::Connections& cluster, const std::string& volume,
                         const control::ServerSpec& spec) {
  if (spec.port == 0) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  const auto add = [&](const std::string& value) {
    RetiredPorts ports = DecodeRetiredPorts(value);
    ports.Add(volume, spec);
    return process::WriteJson(ports, RetiredPortsFields);
  };
  return compute::RegisterClient(nodes)
      .Change(kRetiredPortsKey, kRetiredPortsTimeout, add)
      .status();
}

}  // namespace hexad::servers
