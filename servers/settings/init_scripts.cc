#include "servers/settings/init_scripts.h"

#include "absl/strings/str_cat.h"
#include "compute/io/register_client.h"
#include "process/json/fields.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

constexpr Duration kInitScriptsTimeout = Duration::Seconds(3);

void InitScriptsFields(process::JsonValue json, InitScripts& scripts) {
  json.Field("inherited", scripts.inherited);
  json.Field("own", scripts.own);
  json.OmittedIf(scripts.volume_id == compute::VolumeId(), "volume_id", scripts.volume_id);
}

std::string InitScriptsKey(const std::string& volume) { return "init/" + volume; }

compute::VolumeId OwnerOfInitScripts(const std::string& value) {
  return process::ReadJson(value, InitScripts(), InitScriptsFields)
      .value_or(InitScripts())
      .volume_id;
}

}  // namespace

std::vector<std::string> InitScripts::All() const {
  std::vector<std::string> all = inherited;
  if (!own.empty()) all.push_back(own);
  return all;
}

absl::Status CheckInitScripts(const InitScripts& scripts) {
  const std::string value =
      process::WriteJson(InitScripts{scripts.inherited, scripts.own, compute::VolumeId(UINT64_MAX)},
                         InitScriptsFields);
  if (scripts.own.size() > kMaxInitSqlBytes || value.size() > quorum::kMaxRegisterValueBytes) {
    return process::WrongUsage(
        {"the file of --init-sql is too large",
         absl::StrCat("the limit is ", kMaxInitSqlBytes,
                      " bytes, and 64 KiB with those of the branch's ancestors"),
         "define a procedure in the parent, and call that"});
  }
  ASSIGN_OR_RETURN(const InitScripts stored,
                   process::ReadJson(value, InitScripts(), InitScriptsFields));
  if (stored.own == scripts.own && scripts.own.find('\0') == std::string::npos)
    return absl::OkStatus();
  return process::WrongUsage({"the file of --init-sql is not UTF-8 text",
                              "it may be UTF-16, Latin-1 or compressed",
                              "convert it, for example with iconv -f UTF-16 -t UTF-8"});
}

absl::StatusOr<InitScripts> ReadInitScripts(const control::Connections& cluster,
                                            const std::string& volume,
                                            const control::ServerSpec& spec) {
  if (!spec.has_init_sql) return InitScripts();
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const std::string value, compute::RegisterClient(nodes).Peek(
                                                InitScriptsKey(volume), kInitScriptsTimeout));
  auto scripts = process::ReadJson(value, InitScripts(), InitScriptsFields);
  if (scripts.ok()) return scripts;
  return process::Failed(absl::StatusCode::kDataLoss,
                         {"the --init-sql of volume " + volume + " is lost",
                          "its data may not be masked", "drop the branch, and clone it again"});
}

absl::Status WriteInitScripts(const control::Connections& cluster, const std::string& volume,
                              const InitScripts& scripts) {
  RETURN_IF_ERROR(CheckInitScripts(scripts));
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  const auto replace = [&](const std::string& old) -> absl::StatusOr<std::string> {
    const compute::VolumeId owner = OwnerOfInitScripts(old);
    if (owner == compute::VolumeId() || owner == scripts.volume_id)
      return process::WriteJson(scripts, InitScriptsFields);
    return absl::AbortedError("another command has changed volume " + volume);
  };
  return compute::RegisterClient(nodes)
      .Change(InitScriptsKey(volume), kInitScriptsTimeout, replace)
      .status();
}

absl::StatusOr<std::optional<compute::VolumeId>> ReadInitScriptsOwner(
    const control::Connections& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const std::string value, compute::RegisterClient(nodes).Peek(
                                                InitScriptsKey(volume), kInitScriptsTimeout));
  return value.empty() ? std::nullopt : std::optional(OwnerOfInitScripts(value));
}

absl::Status RemoveInitScripts(const control::Connections& cluster, const std::string& volume,
                               compute::VolumeId owner) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  const auto clear = [owner](const std::string& old) {
    return OwnerOfInitScripts(old) == owner ? std::string() : old;
  };
  return compute::RegisterClient(nodes)
      .Change(InitScriptsKey(volume), kInitScriptsTimeout, clear)
      .status();
}

}  // namespace hexad::servers
