#include "control/servers/init_scripts.h"

#include "absl/strings/str_cat.h"
#include "compute/io/register_client.h"
#include "control/base/explain.h"
#include "control/json/fields.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

constexpr Duration kInitScriptsTimeout = Duration::Seconds(3);

void InitScriptsFields(JsonValue json, InitScripts& scripts) {
  json.Field("inherited", scripts.inherited);
  json.Field("own", scripts.own);
}

}  // namespace

std::vector<std::string> InitScripts::All() const {
  std::vector<std::string> all = inherited;
  if (!own.empty()) all.push_back(own);
  return all;
}

absl::Status CheckInitScripts(const InitScripts& scripts) {
  const std::string value = WriteJson(scripts, InitScriptsFields);
  if (scripts.own.size() > kMaxInitSqlBytes || value.size() > quorum::kMaxRegisterValueBytes) {
    return WrongUsage({"the file of --init-sql is too large",
                       absl::StrCat("the limit is ", kMaxInitSqlBytes,
                                    " bytes, and 64 KiB with those of the branch's ancestors"),
                       "define a procedure in the parent, and call that"});
  }
  ASSIGN_OR_RETURN(const InitScripts stored, ReadJson(value, InitScripts(), InitScriptsFields));
  if (stored.own == scripts.own && scripts.own.find('\0') == std::string::npos)
    return absl::OkStatus();
  return WrongUsage({"the file of --init-sql is not UTF-8 text",
                     "it may be UTF-16, Latin-1 or compressed",
                     "convert it, for example with iconv -f UTF-16 -t UTF-8"});
}

absl::StatusOr<InitScripts> ReadInitScripts(const Connections& cluster, const std::string& volume,
                                            const ServerSpec& spec) {
  if (!spec.has_init_sql) return InitScripts();
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const std::string value,
                   compute::RegisterClient(nodes).Peek("init/" + volume, kInitScriptsTimeout));
  auto scripts = ReadJson(value, InitScripts(), InitScriptsFields);
  if (scripts.ok()) return scripts;
  return Failed(absl::StatusCode::kDataLoss,
                {"the --init-sql of volume " + volume + " is lost", "its data may not be masked",
                 "drop the branch, and clone it again"});
}

absl::Status WriteInitScripts(const Connections& cluster, const std::string& volume,
                              const InitScripts& scripts) {
  RETURN_IF_ERROR(CheckInitScripts(scripts));
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  const auto replace = [&scripts](const std::string& /*old*/) {
    return scripts.All().empty() ? "" : WriteJson(scripts, InitScriptsFields);
  };
  return compute::RegisterClient(nodes)
      .Change("init/" + volume, kInitScriptsTimeout, replace)
      .status();
}

}  // namespace hexad::control
