#include "servers/settings/clone_policy.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "quorum/sets/membership.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

bool ClonePolicy::IsOrigin(const std::string& volume) const {
  return std::ranges::count(origins, volume, &Origin::volume) > 0;
}

void PortRangeFields(process::JsonValue json, PortRange& ports) {
  json.Field("first", ports.first, process::Unsigned(UINT16_MAX));
  json.Field("last", ports.last, process::Unsigned(UINT16_MAX));
  json.RequireValid(ports.IsValid());
}

void EngineProgramsFields(process::JsonValue json, EnginePrograms& programs) {
  json.Field("engine", programs.engine);
  json.Field("directories", programs.directories);
}

void ClonePolicyFields(process::JsonValue json, ClonePolicy& policy) {
  json.Field("origins", policy.origins,
             process::ListOf([](process::JsonValue one, ClonePolicy::Origin& origin) {
               one.Field("volume", origin.volume);
               one.Field("engine", origin.engine);
             }));
  json.Field("ports", policy.ports, PortRangeFields);
  json.OmittedIfEmpty("programs", policy.programs, process::ListOf(EngineProgramsFields));
}

absl::StatusOr<ClonePolicy> LoadClonePolicy(const std::string& cluster_file) {
  const std::string path = std::filesystem::path(cluster_file).replace_filename("bundle.json");
  ASSIGN_OR_RETURN(const std::string text, process::ReadFile(path));
  auto policy =
      process::ReadJson(text, ClonePolicy(), [](process::JsonValue json, ClonePolicy& read) {
        json.Defaulted("clones", read, ClonePolicyFields);
      });
  if (policy.ok()) return policy;
  return process::Failed(absl::StatusCode::kDataLoss,
                         {path + " is damaged", std::string(policy.status().message()),
                          "install this host's bundle again"});
}

absl::Status CheckPermitted(const ClonePolicy& policy, const std::string& volume,
                            const control::ServerSpec& spec) {
  const std::string what = "cannot serve volume " + absl::CHexEscape(volume);
  if (!quorum::CheckVolumeName(volume).ok() || policy.IsOrigin(volume) || spec.clone_id == 0)
    return process::Refused({what, "it is not registered as a clone", ""});
  if (std::ranges::none_of(policy.origins, [&spec](const ClonePolicy::Origin& origin) {
        return origin.volume == spec.origin && origin.engine == spec.engine;
      })) {
    const std::string engine = absl::CHexEscape(spec.engine);
    return process::Refused({what,
                             absl::StrCat("it descends from ", absl::CHexEscape(spec.origin),
                                          ", on which the hosts do not serve ", engine),
                             EnableCandidateCommand(engine, volume)});
  }
  for (const int port : spec.Ports()) {
    if (policy.ports.Contains(port)) continue;
    return process::Refused({what,
                             absl::StrCat("port ", port, " is outside the clones' range, ",
                                          policy.ports.first, " to ", policy.ports.last),
                             process::Command({spec.engine, volume})});
  }
  return absl::OkStatus();
}

}  // namespace hexad::servers
