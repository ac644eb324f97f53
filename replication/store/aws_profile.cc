#include "replication/store/aws_profile.h"

#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "process/status_macros.h"
#include "replication/store/secret_files.h"

namespace hexad::backup {
namespace {

// ECS gives only the path of its endpoint.
constexpr char kContainerOrigin[] = "http://169.254.170.2";

std::string Unquoted(absl::string_view value) {
  value = absl::StripAsciiWhitespace(value);
  if (value.size() >= 2 && value.front() == value.back() &&
      (value.front() == '"' || value.front() == '\'')) {
    value = value.substr(1, value.size() - 2);
  }
  return std::string(value);
}

std::string SettingName(absl::string_view typed) {
  std::string name = absl::AsciiStrToLower(
      absl::StripAsciiWhitespace(absl::StripPrefix(absl::StripAsciiWhitespace(typed), "export ")));
  return name == "aws_security_token" ? "aws_session_token" : name;
}

// The quotes of a command belong to its words.
bool IsCommand(const std::string& name) { return name == "credential_process"; }

absl::StatusOr<AwsProfile> ReadProfile(const std::string& path, const std::string& name) {
  if (path.empty()) return absl::NotFoundError("");
  ASSIGN_OR_RETURN(const auto file, ReadSecretFile(path));
  auto profile = ParseProfile(file.bytes, path, name);
  if (!profile.ok()) return profile;
  const bool has_secret = !profile->Get("aws_secret_access_key").empty() ||
                          !profile->Get("container_authorization_token").empty();
  if ((has_secret && !file.is_private) || file.is_open_to_all) {
    return absl::InvalidArgumentError("other users can access the credentials file " + path +
                                      "; give it mode 600 with chmod");
  }
  if (const std::string section = profile->Get("services"); !section.empty()) {
    auto services = ParseProfile(file.bytes, path, "services " + section);
    if (!services.ok()) return absl::InvalidArgumentError(services.status().message());
    profile->settings.merge(services->settings);
  }
  return profile;
}

void AddVariables(std::initializer_list<std::pair<const char*, const char*>> variables,
                  AwsProfile& profile) {
  for (const auto& [name, variable] : variables) {
    const std::string value = EnvironmentValue(variable);
    if (value.empty()) continue;
    // The runner has another working directory.
    std::error_code error;
    const std::string absolute = std::filesystem::absolute(value, error);
    profile.settings[name] = std::string_view(name).ends_with("_file") && !error ? absolute : value;
  }
}

}  // namespace

std::string AwsProfile::Get(const std::string& name) const {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second;
}

std::string AwsProfile::EndpointOf(const std::string& service) const {
  const std::string own = Get(service + ".endpoint_url");
  return own.empty() ? Get("endpoint_url") : own;
}

CredentialKind KindOf(const AwsProfile& profile) {
  const auto has = [&](const char* name) { return !profile.Get(name).empty(); };
  if (has("web_identity_token_file")) return CredentialKind::kWebIdentity;
  if (has("role_arn")) return CredentialKind::kAssumedRole;
  if (has("aws_access_key_id") || has("aws_secret_access_key")) return CredentialKind::kKey;
  if (has("credential_process")) return CredentialKind::kProcess;
  if (has("container_credentials_uri")) return CredentialKind::kContainer;
  if (profile.Get("credential_source") == "Ec2InstanceMetadata") {
    return CredentialKind::kInstanceRole;
  }
  return has("sso_session") || has("sso_start_url") ? CredentialKind::kSingleSignOn
                                                    : CredentialKind::kNone;
}

absl::StatusOr<AwsProfile> ParseProfile(std::string_view text, const std::string& path,
                                        const std::string& name) {
  ASSIGN_OR_RETURN(const auto lines, SecretLines(text, path));
  const std::string wanted = name.empty() ? "default" : name;
  AwsProfile profile{.where = absl::StrCat("profile [", wanted, "] of ", path)};
  std::string section = "default";
  std::string parent;  // with its dot: the last setting, if it has no value
  bool found = false;
  for (const auto& [where, line, is_indented] : lines) {
    if (line.starts_with('[') && line.ends_with(']')) {
      const absl::string_view title = absl::string_view(line).substr(1, line.size() - 2);
      section = Unquoted(absl::StripPrefix(absl::StripAsciiWhitespace(title), "profile "));
      found = found || section == wanted;
      parent.clear();
      continue;
    }
    const size_t separator = line.find_first_of("=:");
    if (separator == std::string::npos) {
      return absl::InvalidArgumentError(where + "expected [PROFILE] or NAME = VALUE");
    }
    if (section != wanted) continue;
    found = true;
    if (!is_indented) parent.clear();
    const std::string setting = parent + SettingName(line.substr(0, separator));
    const std::string typed(absl::StripAsciiWhitespace(line.substr(separator + 1)));
    if (typed.empty() && !is_indented) parent = setting + ".";
    const std::string value = IsCommand(setting) ? typed : Unquoted(typed);
    if (!value.empty() && profile.settings.try_emplace(setting, value).first->second != value) {
      return absl::InvalidArgumentError(where + "the profile sets this twice; remove one of them");
    }
  }
  if (found) return profile;
  return absl::NotFoundError(
      absl::StrCat(path, " has no profile [", wanted, "]; add it, or set AWS_PROFILE"));
}

std::string FormatProfile(const AwsProfile& profile) {
  std::string text = "[default]\n";
  for (const auto& [name, value] : profile.settings) {
    // Quoted, since a secret may itself start with a quote or '#'.
    const char* quote = IsCommand(name) ? "" : "\"";
    absl::StrAppend(&text, name, " = ", quote, value, quote, "\n");
  }
  return text;
}

absl::StatusOr<AwsProfile> LoadProfile(const std::string& credentials_file,
                                       const std::string& config_file, const std::string& name) {
  auto profile = ReadProfile(credentials_file, name);
  auto config = ReadProfile(config_file, name);
  if (!config.ok()) {
    return absl::IsNotFound(config.status()) && !credentials_file.empty() ? profile : config;
  }
  if (!profile.ok()) return absl::IsNotFound(profile.status()) ? config : profile;
  if (KindOf(*config) < KindOf(*profile)) profile->where = config->where;
  profile->settings.merge(config->settings);
  return profile;
}

AwsProfile ProfileOfKeyVariables() {
  AwsProfile profile{.where = "the environment"};
  AddVariables({{"aws_access_key_id", "AWS_ACCESS_KEY_ID"},
                {"aws_secret_access_key", "AWS_SECRET_ACCESS_KEY"}},
               profile);
  if (!profile.settings.empty())
    AddVariables({{"aws_session_token", "AWS_SESSION_TOKEN"}}, profile);
  return profile;
}

AwsProfile ProfileOfContainer() {
  AwsProfile profile{.where = "the environment"};
  AddVariables({{"container_credentials_uri", "AWS_CONTAINER_CREDENTIALS_FULL_URI"},
                {"container_authorization_token", "AWS_CONTAINER_AUTHORIZATION_TOKEN"},
                {"container_authorization_token_file", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"}},
               profile);
  const std::string path = EnvironmentValue("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (path.starts_with('/'))
    profile.settings["container_credentials_uri"] = kContainerOrigin + path;
  return profile;
}

AwsProfile ProfileOfEnvironment() {
  AwsProfile profile = ProfileOfKeyVariables();
  if (!profile.settings.empty()) return profile;
  if (EnvironmentValue("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) return ProfileOfContainer();
  AddVariables({{"web_identity_token_file", "AWS_WEB_IDENTITY_TOKEN_FILE"},
                {"role_arn", "AWS_ROLE_ARN"},
                {"role_session_name", "AWS_ROLE_SESSION_NAME"}},
               profile);
  return profile;
}

AwsProfile ProfileOfInstance() {
  AwsProfile profile{{{"credential_source", "Ec2InstanceMetadata"}}, "this machine"};
  AddVariables({{"ec2_metadata_service_endpoint", "AWS_EC2_METADATA_SERVICE_ENDPOINT"}}, profile);
  return profile;
}

std::string EnvironmentValue(const char* variable) {
  const char* value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): nothing sets any
  return value == nullptr ? "" : std::string(absl::StripAsciiWhitespace(value));
}

}  // namespace hexad::backup
