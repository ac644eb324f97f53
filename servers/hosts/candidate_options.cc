#include "servers/hosts/candidate_options.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "proto/tls/program_tls.h"
#include "topology/address.h"

namespace hexad::servers {

absl::Status CheckCandidateOptions(CandidateOptions& options) {
  constexpr size_t kMaxHostBytes = 253;
  const std::string help = "hexad serve --help";
  std::string& host = options.advertise;
  host = topology::HostPort{host, 0}.BareHost();
  const auto is_legal = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':';
  };
  if (host.empty() || host.size() > kMaxHostBytes || host.front() == '-' ||
      !std::ranges::all_of(host, is_legal)) {
    return process::WrongUsage({"--advertise is not a host name or IP address", "", help});
  }
  const auto metrics = topology::ParseListenAddress(options.metrics);
  if (!options.metrics.empty() && (!metrics || metrics->port + kMountMetricsOffset > UINT16_MAX)) {
    return process::WrongUsage({"--metrics is not HOST:PORT",
                                absl::StrCat("the mount also needs PORT + ", kMountMetricsOffset),
                                help});
  }
  if (!options.listen.empty() && !topology::ParseListenAddress(options.listen)) {
    return process::WrongUsage({"--listen is not HOST:PORT", "", help});
  }
  // Without secrets the server would have no password.
  if (options.secrets_dir.empty() || options.state_dir.empty()) {
    return process::WrongUsage({"--secrets and --state-dir must name directories", "", help});
  }
  std::error_code error;
  for (std::string* path :
       {&options.topology, &options.tls_dir, &options.secrets_dir, &options.state_dir}) {
    if (!path->empty() && !error) *path = std::filesystem::absolute(*path, error);
  }
  if (!error && std::filesystem::create_directories(options.state_dir, error)) {
    std::filesystem::permissions(options.state_dir, std::filesystem::perms::owner_all, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + options.state_dir);
  options.state_dir =
      std::filesystem::canonical(options.state_dir, error);  // as the mount table has it
  return absl::ErrnoToStatus(error.value(), "cannot resolve --state-dir");
}

absl::StatusOr<HostProcess> StartHostProcess(const CandidateOptions& options) {
  // This process serves no gRPC.
  RETURN_IF_ERROR(
      proto::tls::StartTls(options.tls_dir, proto::tls::Role::kWriter, "127.0.0.1:0").status());
  control::ClusterSpec cluster;
  cluster.source = options.topology;
  ASSIGN_OR_RETURN(cluster.topology, topology::LoadTopology(options.topology));
  cluster.topology.tls_dir = options.tls_dir;
  process::FileLock lock = ServeLock(options.state_dir);
  // A clone manager takes it for a moment, to see whether the candidate runs.
  const absl::Status locked = process::WaitUntil({"its lock", process::Millis(500), ""},
                                                 [&lock] { return lock.TryAcquire(); });
  if (absl::IsDeadlineExceeded(locked)) {
    return process::Refused(
        {"another hexad serve uses " + options.state_dir, "", "give each one its own --state-dir"});
  }
  RETURN_IF_ERROR(locked);
  return HostProcess{control::Connections(std::move(cluster)), std::move(lock)};
}

}  // namespace hexad::servers
