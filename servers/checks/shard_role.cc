#include "servers/checks/shard_role.h"

#include <filesystem>

#include "process/status_macros.h"
#include "servers/engines/secret_store.h"
#include "servers/replicas/host_login.h"
#include "servers/replicas/redis_session.h"
#include "topology/address.h"

namespace hexad::servers {

absl::StatusOr<PrimaryAccess> AccessToShard(const std::string& secrets_folder,
                                            const RunningServer& shard) {
  const PrimaryAccess access{
      .host = topology::ParseAddress(shard.address).value_or(topology::HostPort()).BareHost(),
      .port = shard.spec.port};
  if (!shard.password_file.empty())
    return WithHostLogin(access, std::filesystem::path(shard.password_file).parent_path());
  ASSIGN_OR_RETURN(
      const auto options,
      SecretStore(secrets_folder, shard.volume).Reveal(*FindEngine("redis"), shard.spec.options));
  return WithRedisPassword({.volume = shard.volume, .primary = access, .server_options = options});
}

std::optional<process::Problem> FindDemotedShard(const std::string& volume,
                                                 const absl::StatusOr<PrimaryAccess>& access) {
  if (!access.ok()) return std::nullopt;
  auto info = RedisSession(*access).ReadInfo("replication");
  if (!info.ok() || (*info)["role"] != "slave") return std::nullopt;
  return process::Problem{
      "shard " + volume + " is a Redis replica", "only a master can take slots",
      "send it CLUSTER RESET SOFT, then CLUSTER MEET with the address, port and bus port that "
      "CLUSTER NODES shows for another shard"};
}

ServerFindings InspectHostShard(const Serving& serving) {
  const auto demoted =
      FindDemotedShard(serving.volume, WithHostLogin({.port = serving.port}, serving.secrets_dir));
  ServerFindings findings;
  if (demoted) findings.problems.push_back(*demoted);
  return findings;
}

}  // namespace hexad::servers
