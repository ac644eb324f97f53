#include "launcher/servers/hosts/host_spec.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "launcher/engines/secret_store.h"
#include "launcher/servers/server_process.h"

namespace hexad::launcher {
namespace {

// Debian's own servers hold the usual ports.
int FirstPortOnHosts(const std::string& engine) {
  if (engine == "mariadb") return 7306;
  return engine == "redis" ? 7379 : 7432;
}

constexpr int kFirstInternalPortOnHosts = 7600;

bool HasInternalPort(const control::ServerSpec& spec, int port) {
  return spec.endpoint.server_port == port || spec.endpoint.pooled_port == port;
}

// In lower case, without spaces and quotes. Every engine's line begins with the name.
std::string FoldedOptionValue(const ServerOption& option) {
  const std::string& line = option.line;
  const size_t begin = line.find_first_not_of(" \t=", line.find_first_of(" \t="));
  if (begin == std::string::npos) return "";
  return absl::StrReplaceAll(absl::AsciiStrToLower(line.substr(begin)),
                             {{" ", ""}, {"'", ""}, {"\"", ""}});
}

// Narrower than SecretStore's test, because a match here refuses the option.
bool HoldsCredentials(const ServerOption& option) {
  const std::string value = FoldedOptionValue(option);
  if (value.empty()) return false;
  if (option.name.starts_with("user "))
    return value.find_first_of("><#!") != std::string::npos;  // Redis's ACL
  const auto is_suffix = [&](const char* end) { return option.name.ends_with(end); };
  if (std::ranges::any_of(
          std::array{"pass", "password", "passphrase", "pwd", "auth", "secret", "token"},
          is_suffix))
    return true;
  if (is_suffix("key") && !value.starts_with('/')) return true;
  const auto is_in_value = [&](const char* part) { return absl::StrContains(value, part); };
  return (is_in_value("://") && is_in_value("@")) ||
         std::ranges::any_of(std::array{"pass=", "password=", "--password",
                                        "pwd=", "secret=", "token=", "key=", "identifiedby"},
                             is_in_value);
}

absl::Status CheckOptionsArePublic(const Engine& engine, const std::vector<std::string>& words) {
  for (const ServerOption& option : engine.parse(words)) {
    if (!HoldsCredentials(option)) continue;
    return control::WrongUsage(
        {absl::StrCat("cannot save the ", engine.title, " option ", option.name, " on hosts"),
         "it appears to contain a password, and every client of the cluster can read saved options",
         "set it in the server's own configuration (docs/guides/databases.md, Settings)"});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<control::ServerSpec> PlanServerOnHosts(
    const control::ServerSpec& old, const ServerRequest& request,
    const std::map<std::string, control::ServerSpec>& all) {
  auto started = SpecToStart(old, request);
  if (!started.ok()) return started;
  control::ServerSpec spec = *std::move(started);
  const auto engine = EngineOf({.volume = request.volume, .spec = spec});
  if (!engine.ok()) return engine.status();
  auto options = MergeOptions(**engine, old.options, request.options);
  if (!options.ok()) return options.status();
  if (absl::Status safe = CheckOptionsArePublic(**engine, *options); !safe.ok()) return safe;
  spec.options = *std::move(options);

  const auto owner_of = [&](int port) {
    return std::ranges::find_if(all, [&](const auto& other) {
      return other.first != request.volume &&
             (other.second.port == port || HasInternalPort(other.second, port));
    });
  };
  spec.port = request.port.value_or(old.port);
  if (spec.port == 0) {
    spec.port = FirstPortOnHosts(spec.engine);
    while (owner_of(spec.port) != all.end()) ++spec.port;
  } else if (const auto owner = owner_of(spec.port); owner != all.end() && !owner->second.stopped) {
    return control::Failed(
        absl::StatusCode::kFailedPrecondition,
        {absl::StrCat("port ", spec.port, " belongs to the server of volume ", owner->first), "",
         "choose another one: " +
             control::Command({spec.engine, request.volume, "--port", "PORT"})});
  }
  control::EndpointSpec& endpoint = spec.endpoint;
  for (const auto& [port, is_needed] : {std::pair(&endpoint.server_port, endpoint.exists()),
                                        std::pair(&endpoint.pooled_port, endpoint.pool)}) {
    if (*port == spec.port) *port = 0;
    for (int next = kFirstInternalPortOnHosts; is_needed && *port == 0; ++next) {
      if (next != spec.port && !HasInternalPort(spec, next) && owner_of(next) == all.end()) {
        *port = next;
      }
    }
  }
  return spec;
}

std::vector<std::string> RemoveCredentials(const Engine& engine, std::vector<std::string>& words) {
  TakeReferences(words);
  std::vector<std::string> warnings;
  for (const ServerOption& option : engine.parse(std::exchange(words, {}))) {
    if (option.refusal.empty() && !HoldsCredentials(option)) {
      words.insert(words.end(), option.words.begin(), option.words.end());
    } else {
      warnings.push_back(absl::StrCat(
          "the option ", option.name, " is left out: ",
          !option.refusal.empty() ? option.refusal
                                  : "it may contain a password, and cannot be saved on hosts "
                                    "(docs/guides/databases.md, Settings)"));
    }
  }
  return warnings;
}

absl::Status CheckHostsKnowSettings(const control::ServerSpec& spec,
                                    const std::vector<control::Candidate>& candidates) {
  const Engine* engine = FindEngine(spec.engine);
  const bool has_rules =
      engine != nullptr &&
      std::ranges::count(engine->parse(spec.options), "hexad.hba", &ServerOption::name) > 0;
  for (const control::Candidate& candidate : candidates) {
    if (has_rules && !candidate.fitness) {
      return control::Refused({candidate.name + " would ignore hexad.hba",
                               "it runs an older release",
                               "upgrade that host (docs/guides/upgrades.md)"});
    }
    if (candidate.endpoint || !spec.endpoint.exists()) continue;
    return control::Refused(
        {candidate.name + " cannot run an endpoint",
         "its hexad serve is of an older release, which would ignore --pool and --pause-after",
         "upgrade that host (docs/guides/upgrades.md)"});
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
