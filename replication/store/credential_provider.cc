#include "replication/store/credential_provider.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "replication/store/amazon_endpoints.h"
#include "replication/store/credential_process.h"

namespace hexad::backup {
namespace {

// EC2 offers new credentials at least five minutes before the old ones expire.
constexpr absl::Duration kRenewBefore = absl::Minutes(4);
constexpr absl::Duration kRenewRetry = absl::Seconds(15);
constexpr absl::Duration kShortestRenewalInterval = absl::Milliseconds(250);
constexpr int kMaxRoleChain = 4;
constexpr int kMaxRoleAttempts = 4;
constexpr std::chrono::milliseconds kFirstRoleBackoff{200};
// A failure this long after the first attempt began is the last, so a service that hangs gets two.
constexpr absl::Duration kRoleRetryWindow = absl::Seconds(15);

// Returns false if it was stopped. The jitter spreads clients that were throttled together.
bool BackOff(int failures, const std::stop_token& stop) {
  const std::chrono::milliseconds least = kFirstRoleBackoff * (1 << (failures - 1));
  std::random_device random;
  const auto jitter = std::chrono::milliseconds(random()) % least;
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, least + jitter, [] { return false; });
  return !stop.stop_requested();
}

absl::Time RenewalTime(const S3Credentials& credentials, absl::Time now) {
  if (!credentials.expires.has_value()) return absl::InfiniteFuture();
  // Our clock is ahead. The store will say when they have really expired.
  if (*credentials.expires <= now) return now + kRenewBefore;
  return *credentials.expires - std::min(kRenewBefore, (*credentials.expires - now) / 2);
}

absl::StatusOr<S3Credentials> KeyOf(const AwsProfile& profile) {
  return CheckCredentials({profile.Get("aws_access_key_id"), profile.Get("aws_secret_access_key"),
                           profile.Get("aws_session_token")},
                          profile.where);
}

absl::StatusOr<AwsProfile> LoadRequiredProfile(const ArchiveLocation& location,
                                               const std::string& name) {
  auto profile = LoadProfile(location.credentials_file, location.config_file, name);
  if (profile.ok() || absl::IsInvalidArgument(profile.status())) return profile;
  return absl::InvalidArgumentError(absl::StrCat(
      "no S3 credentials: ", profile.status().message(),
      "; or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass --instance-role"));
}

}  // namespace

absl::StatusOr<AwsProfile> ProfileOf(const ArchiveLocation& location) {
  if (!location.credentials_file.empty()) return LoadRequiredProfile(location, location.profile);
  return location.instance_role ? ProfileOfInstance() : ProfileOfEnvironment();
}

CredentialProvider::CredentialProvider(ArchiveLocation location, std::stop_token stop,
                                       std::function<absl::Time()> clock)
    : location_(std::move(location)),
      services_{location_.region, location_.sts_endpoint, location_.ca_bundle, std::move(stop)},
      clock_(std::move(clock)) {}

absl::StatusOr<S3Credentials> CredentialProvider::Get(bool were_refused) {
  ASSIGN_OR_RETURN(auto profile, ProfileOf(location_));
  if (cached_.has_value() && cached_->profile != profile) cached_.reset();
  const absl::Time now = clock_();
  if (cached_.has_value()) {
    const bool is_due = were_refused || now >= cached_->renew_at;
    if (!is_due || absl::AbsDuration(now - cached_->renewed_at) < kShortestRenewalInterval) {
      return cached_->credentials;
    }
  }
  const bool has_fallback = cached_.has_value() && !were_refused;
  auto renewed = has_fallback ? Obtain(profile, 0) : ObtainWithRetries(profile);
  if (renewed.ok()) {
    cached_ = {std::move(profile), *renewed, clock_(), RenewalTime(*renewed, now)};
    return renewed;
  }
  if (!has_fallback) return renewed;
  // The old ones may still work. If not, the store refuses them, and the error shows then.
  cached_->renew_at = clock_() + kRenewRetry;
  return cached_->credentials;
}

absl::StatusOr<S3Credentials> CredentialProvider::ObtainWithRetries(
    const AwsProfile& profile) const {
  const absl::Time deadline = clock_() + kRoleRetryWindow;
  for (int attempt = 1;; ++attempt) {
    auto credentials = Obtain(profile, 0);
    const bool may_retry = attempt < kMaxRoleAttempts && clock_() < deadline;
    if (!absl::IsUnavailable(credentials.status()) || !may_retry) return credentials;
    if (!BackOff(attempt, services_.stop)) return absl::CancelledError("interrupted");
  }
}

// NOLINTNEXTLINE(misc-no-recursion): `depth` bounds it
absl::StatusOr<S3Credentials> CredentialProvider::Obtain(const AwsProfile& profile,
                                                         int depth) const {
  switch (KindOf(profile)) {
    case CredentialKind::kWebIdentity:
      return services_.AssumeRoleWithWebIdentity(profile);
    case CredentialKind::kAssumedRole: {
      if (depth == kMaxRoleChain) {
        return absl::InvalidArgumentError(profile.where + " is in a cycle of source_profile");
      }
      const auto source = CallerOf(profile);
      const auto caller = source.ok() ? Obtain(*source, depth + 1) : source.status();
      return caller.ok() ? services_.AssumeRole(profile, *caller) : caller;
    }
    case CredentialKind::kProcess: {
      const auto json = RunCredentialProcess(profile.Get("credential_process"), services_.stop);
      return json.ok() ? ParseJsonCredentials(*json, "the credential_process") : json.status();
    }
    case CredentialKind::kContainer:
      return services_.AskContainer(profile);
    case CredentialKind::kInstanceRole:
      if (location_.instance_role) return services_.AskInstance(profile);
      return absl::InvalidArgumentError(profile.where +
                                        " uses this machine's EC2 role; pass --instance-role");
    case CredentialKind::kSingleSignOn:
      return absl::InvalidArgumentError(
          profile.where +
          " uses single sign-on; use another profile with credential_process = aws configure "
          "export-credentials --profile NAME");
    case CredentialKind::kKey:
    case CredentialKind::kNone:
      break;
  }
  return KeyOf(profile);
}

// Whose credentials assume the role.
absl::StatusOr<AwsProfile> CredentialProvider::CallerOf(const AwsProfile& role) const {
  if (!role.Get("mfa_serial").empty()) {
    return absl::InvalidArgumentError(role.where + " needs an MFA code; use a credential_process");
  }
  const std::string source = role.Get("credential_source");
  if (source == "Environment" || source == "EcsContainer") {
    const bool wants_key = source == "Environment";
    AwsProfile caller = wants_key ? ProfileOfKeyVariables() : ProfileOfContainer();
    if (KindOf(caller) != CredentialKind::kNone) return caller;
    return absl::InvalidArgumentError(absl::StrCat(
        role.where, " has credential_source = ", source, "; set ",
        wants_key ? "AWS_ACCESS_KEY_ID" : "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI",
        ", or name another source"));
  }
  if (source == "Ec2InstanceMetadata") {
    AwsProfile instance = ProfileOfInstance();
    instance.where = role.where;
    const std::string endpoint = role.Get("ec2_metadata_service_endpoint");
    if (!endpoint.empty()) instance.settings["ec2_metadata_service_endpoint"] = endpoint;
    return instance;
  }
  if (!source.empty()) {
    return absl::InvalidArgumentError(role.where +
                                      " has an unknown credential_source; it must be Environment, "
                                      "EcsContainer or Ec2InstanceMetadata");
  }
  if (role.Get("source_profile").empty()) {
    return absl::InvalidArgumentError(
        role.where + " has a role_arn, but no source_profile or credential_source");
  }
  auto caller = LoadRequiredProfile(location_, role.Get("source_profile"));
  if (!caller.ok()) return caller;
  // A source's own key comes first, so a profile can be its own source.
  if (!caller->Get("aws_access_key_id").empty()) caller->settings.erase("role_arn");
  // The whole chain uses the same kind of STS endpoint.
  if (!role.Get(kFipsSetting).empty()) caller->settings[kFipsSetting] = role.Get(kFipsSetting);
  return caller;
}

}  // namespace hexad::backup
