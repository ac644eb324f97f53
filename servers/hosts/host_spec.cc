#include "servers/hosts/host_spec.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "process/status_macros.h"
#include "servers/commands/saved_server.h"
#include "servers/engines/secret_store.h"

namespace hexad::servers {
namespace {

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
    return process::WrongUsage(
        {absl::StrCat("cannot save the ", engine.title, " option ", option.name, " on hosts"),
         "it appears to contain a password, and every client of the cluster can read saved options",
         "set it in the server's own configuration (docs/guides/databases.md, Settings)"});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<control::ServerSpec> PlanServerOnHosts(
    const control::ServerSpec& old, const ServerRequest& request,
    const std::map<std::string, control::ServerSpec>& all, const ClonePorts& clones) {
  auto started = SpecToStart(old, request);
  if (!started.ok()) return started;
  control::ServerSpec spec = *std::move(started);
  ASSIGN_OR_RETURN(const auto engine, EngineOf({.volume = request.volume, .spec = spec}));
  ASSIGN_OR_RETURN(auto options, MergeOptions(*engine, old.options, request.options));
  RETURN_IF_ERROR(CheckOptionsArePublic(*engine, options));
  spec.options = std::move(options);
  const bool is_clone = spec.clone_id != 0;
  const auto others = std::ranges::count_if(all, [&request](const auto& one) {
    return one.first != request.volume && one.second.clone_id != 0 && !one.second.stopped;
  });
  if (is_clone && std::cmp_greater_equal(others, kMaxServedClones)) {
    return process::Refused(
        {"cannot serve volume " + request.volume,
         absl::StrCat("the hosts serve ", others, " clones, which is the limit"),
         process::Command({spec.engine, "CLONE", "--stop"})});
  }
  spec.port = request.port.value_or(is_clone && !clones.range.Contains(old.port) ? 0 : old.port);
  RETURN_IF_ERROR(AssignHostPorts(request.volume, spec, all, clones));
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

}  // namespace hexad::servers
