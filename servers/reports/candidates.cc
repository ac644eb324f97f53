#include "servers/reports/candidates.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "process/messages/host_commands.h"
#include "servers/reports/manager_report.h"
#include "servers/reports/scaling_fields.h"

namespace hexad::servers {
namespace {

// The text reaches a terminal.
std::string WithoutControlCharacters(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return absl::ascii_iscntrl(c) && c != '\n'; }, ' ');
  return text;
}

void CandidateText(process::JsonValue json, std::string& text) {
  json.Bind(text);
  text = WithoutControlCharacters(text);
}

void CandidateProblem(process::JsonValue json, process::Problem& story) {
  CandidateText(json.At(0), story.what);
  CandidateText(json.At(1), story.why);
  CandidateText(json.At(2), story.next);
}

void CandidateEndpointFields(process::JsonValue json, CandidateEndpoint& endpoint) {
  const auto unsigned_or_zero = [](process::JsonValue field, auto& number) {
    if (field.IsUnsigned()) field.Bind(number);
  };
  json.Field("port", endpoint.port, unsigned_or_zero);
  endpoint.port = static_cast<uint16_t>(endpoint.port);
  json.Field("upstream_epoch", endpoint.upstream_epoch, unsigned_or_zero);
  json.Field("has_served", endpoint.has_served);
  json.Field("wants_server", endpoint.wants_server);
  json.Field("clients", endpoint.clients, unsigned_or_zero);
  json.Field("waiting", endpoint.waiting, unsigned_or_zero);
  json.Field("waited", endpoint.waited, unsigned_or_zero);
  json.OmittedIf(endpoint.replicas == 0, "replicas", endpoint.replicas, unsigned_or_zero);
  json.Optional("scaling", endpoint.scaling, ScalingFields);
  json.OmittedIf(!endpoint.wants_replica, "wants_replica", endpoint.wants_replica);
}

void CandidateReplicaFields(process::JsonValue json, CandidateReplica& replica) {
  json.Field("index", replica.index, process::Unsigned(control::kMaxReplicas));
  json.RequireValid(replica.index > 0);
  json.Field("epoch", replica.epoch, process::Unsigned());
  json.Field("state", replica.status.state, process::NamesUpTo(control::ReplicaState::kRetiring));
  json.Optional("lag_us", replica.status.lag_us, process::Unsigned());
  json.Optional("base_age_ms", replica.status.base_age_ms, process::Unsigned());
  json.Optional("local_bytes", replica.status.local_bytes, process::Unsigned());
  json.Field("problem", replica.status.problem, CandidateProblem);
  json.Field("is_used", replica.is_used);
  json.Field("has_failed", replica.has_failed);
  json.OmittedIf(replica.load == 0, "load", replica.load, process::Unsigned(UINT32_MAX));
}

void ServerNeedsFields(process::JsonValue json, ServerNeeds& needs) {
  json.Field("version", needs.version, CandidateText);
  json.Field("files", needs.files, process::ListOf(CandidateText));
}

void HostFitnessFields(process::JsonValue json, HostFitness& fitness) {
  json.Field("bundle", fitness.bundle, process::Unsigned(INT32_MAX));
  json.Optional("obstacle", fitness.obstacle, CandidateProblem);
  json.Optional("needs", fitness.needs, ServerNeedsFields);
}

void CandidateOptionFields(process::JsonValue json, CandidateOptionReport& options) {
  json.Field("state", options.state, process::NamesUpTo(OptionState::kRefused));
  json.OmittedIf(options.state != OptionState::kRefused, "refusal", options.refusal,
                 CandidateProblem);
  json.Field("version", options.version, CandidateText);
}

void CandidateFields(process::JsonValue json, ServerReport& candidate) {
  json.Field("phase", candidate.phase, process::NamesUpTo(ServerPhase::kStandby));
  json.Field("generation", candidate.generation, process::Unsigned());
  json.Field("epoch", candidate.epoch, process::Unsigned());
  json.Field("failure", candidate.failure, CandidateProblem);
  json.Field("incident", candidate.incident, CandidateProblem);
  json.Field("notice", candidate.notice, CandidateText);
  json.Optional("endpoint", candidate.endpoint, CandidateEndpointFields);
  json.Optional("fitness", candidate.fitness, HostFitnessFields);
  json.OmittedIf(!candidate.is_clone, "is_clone", candidate.is_clone);
  json.Optional("replica", candidate.replica, CandidateReplicaFields);
  json.Optional("options", candidate.options, CandidateOptionFields);
  json.OmittedIfEmpty("problems", candidate.findings.problems, process::ListOf(CandidateProblem));
  json.OmittedIfEmpty("notes", candidate.findings.notes, process::ListOf(CandidateProblem));
}

std::string EncodeCandidateWithin(ServerReport candidate, size_t text_bytes) {
  process::Problem& failure = candidate.failure;
  process::Problem& incident = candidate.incident;
  std::vector<std::string*> texts = {&failure.what,    &failure.why,  &failure.next,
                                     &incident.what,   &incident.why, &incident.next,
                                     &candidate.notice};
  if (std::optional<HostFitness>& fitness = candidate.fitness) {
    if (fitness->obstacle) texts.push_back(&fitness->obstacle->why);
    if (fitness->needs) {  // a shortened path would be a missing file
      fitness->needs->files.resize(std::min(fitness->needs->files.size(), text_bytes / 4));
      texts.push_back(&fitness->needs->version);
    }
  }
  if (candidate.replica) {
    control::ReplicaStatus& status = candidate.replica->status;
    texts.insert(texts.end(), {&status.problem.what, &status.problem.why, &status.problem.next});
  }
  if (candidate.options) {
    process::Problem& refusal = candidate.options->refusal;
    texts.insert(texts.end(),
                 {&refusal.what, &refusal.why, &refusal.next, &candidate.options->version});
  }
  for (std::vector<process::Problem>* stories :
       {&candidate.findings.problems, &candidate.findings.notes}) {
    for (process::Problem& story : *stories)
      texts.insert(texts.end(), {&story.what, &story.why, &story.next});
  }
  for (std::string* text : texts) {
    if (text->size() > text_bytes) *text = text->substr(0, text_bytes) + "...";
  }
  return process::WriteJson(std::move(candidate), CandidateFields);
}

}  // namespace

std::string EncodeCandidate(const ServerReport& candidate) {
  for (size_t text_bytes = proto::kMaxCallerStateBytes;; text_bytes = text_bytes * 3 / 4) {
    std::string state = EncodeCandidateWithin(candidate, text_bytes);
    if (state.size() <= proto::kMaxCallerStateBytes) return state;
  }
}

void AnnounceCandidate(const std::string& volume, const ServerReport& candidate) {
  proto::AnnounceCaller({.kind = kCandidateCaller,
                         .volume = volume,
                         .name = candidate.name,
                         .state = EncodeCandidate(candidate)});
}

std::optional<ServerReport> DecodeCandidate(const proto::Caller& caller) {
  if (caller.kind != kCandidateCaller) return std::nullopt;
  const ServerReport known{.name = WithoutControlCharacters(caller.name), .machine = caller.host};
  auto candidate = process::ReadJson(caller.state, known, CandidateFields);
  return candidate.ok() ? std::optional(*std::move(candidate)) : std::nullopt;
}

std::vector<ServerReport> CandidatesOf(const std::vector<proto::Caller>& callers,
                                       const std::string& volume) {
  std::map<std::string, const proto::Caller*> newest;
  for (const proto::Caller& caller : callers) {
    if (caller.idle_ms >= kCandidateSilentAfterMs) continue;
    if (caller.kind == kCandidateCaller ? caller.volume != volume : !StandInOf(caller, volume))
      continue;
    const proto::Caller*& known = newest[caller.name];
    if (known == nullptr || caller.idle_ms < known->idle_ms) known = &caller;
  }
  std::vector<ServerReport> candidates;
  for (const auto& [name, caller] : newest) {
    auto candidate =
        caller->kind == kCandidateCaller ? DecodeCandidate(*caller) : StandInOf(*caller, volume);
    if (candidate) candidates.push_back(*std::move(candidate));
  }
  return candidates;
}

std::string EnableCandidateCommand(const std::string& engine, const std::string& volume) {
  const std::string init = process::Command({"init", "--serve", absl::StrCat(engine, ":", volume)});
  return init.starts_with("hexad") ? init + ", then join each host with its new bundle" : init;
}

std::string CandidateLogCommand(const std::string& host, const std::string& volume) {
  return process::LogCommandOn(host, "hexad-*@" + volume);
}

}  // namespace hexad::servers
