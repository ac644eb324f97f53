#include "control/servers/candidates.h"

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

constexpr std::array kCandidatePhaseNames = {"idle",    "failed",       "standby", "starting",
                                             "serving", "unresponsive", "stopping"};
constexpr uint64_t kCandidateSilentAfterMs = 3'500;  // it calls the nodes each second

// The text reaches a terminal.
std::string WithoutControlCharacters(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return absl::ascii_iscntrl(c) && c != '\n'; }, ' ');
  return text;
}

std::string EncodeCandidateWithin(const Candidate& candidate, size_t text_bytes) {
  const auto cut = [text_bytes](const std::string& text) {
    return text.size() <= text_bytes ? text : text.substr(0, text_bytes) + "...";
  };
  const auto story = [&cut](const Story& from) {
    return nlohmann::json::array({cut(from.what), cut(from.why), cut(from.next)});
  };
  nlohmann::json state = {{"phase", NameOf(candidate.phase)},
                          {"generation", candidate.generation},
                          {"epoch", candidate.epoch},
                          {"failure", story(candidate.failure)},
                          {"incident", story(candidate.incident)},
                          {"notice", cut(candidate.notice)}};
  if (const auto& endpoint = candidate.endpoint) {
    state["endpoint"] = {{"port", endpoint->port},
                         {"upstream_epoch", endpoint->upstream_epoch},
                         {"has_served", endpoint->has_served},
                         {"wants_server", endpoint->wants_server},
                         {"clients", endpoint->clients},
                         {"waiting", endpoint->waiting},
                         {"waited", endpoint->waited}};
  }
  return state.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

std::optional<CandidateEndpoint> DecodeCandidateEndpoint(const nlohmann::json& state) {
  if (!state.contains("endpoint")) return std::nullopt;
  const nlohmann::json& from = state.at("endpoint");
  const auto number = [&from](const char* key) {
    return from.at(key).is_number_unsigned() ? from.at(key).get<uint32_t>() : 0;
  };
  return CandidateEndpoint{.port = static_cast<uint16_t>(number("port")),
                           .upstream_epoch = number("upstream_epoch"),
                           .has_served = from.at("has_served").get<bool>(),
                           .wants_server = from.at("wants_server").get<bool>(),
                           .clients = number("clients"),
                           .waiting = number("waiting"),
                           .waited = number("waited")};
}

}  // namespace

const char* NameOf(CandidatePhase phase) {
  return kCandidatePhaseNames.at(static_cast<size_t>(phase));
}

std::string Candidate::Address(int port) const {
  return absl::StrCat(name.find(':') == std::string::npos ? name : "[" + name + "]", ":", port);
}

std::string EncodeCandidate(const Candidate& candidate) {
  for (size_t text_bytes = proto::kMaxCallerStateBytes;; text_bytes = text_bytes * 3 / 4) {
    std::string state = EncodeCandidateWithin(candidate, text_bytes);
    if (state.size() <= proto::kMaxCallerStateBytes) return state;
  }
}

std::optional<Candidate> DecodeCandidate(const proto::Caller& caller) {
  if (caller.kind != kCandidateCaller) return std::nullopt;
  const auto text = [](const nlohmann::json& from) {
    return WithoutControlCharacters(from.get<std::string>());
  };
  const auto story = [&text](const nlohmann::json& from) {
    return Story{text(from.at(0)), text(from.at(1)), text(from.at(2))};
  };
  try {
    const auto state = nlohmann::json::parse(caller.state);
    const auto phase =
        std::ranges::find(kCandidatePhaseNames, state.at("phase").get<std::string>()) -
        kCandidatePhaseNames.begin();
    if (std::cmp_equal(phase, kCandidatePhaseNames.size()) ||
        !state.at("generation").is_number_unsigned() || !state.at("epoch").is_number_unsigned()) {
      return std::nullopt;
    }
    return Candidate{.name = WithoutControlCharacters(caller.name),
                     .machine = caller.host,
                     .phase = static_cast<CandidatePhase>(phase),
                     .generation = state.at("generation").get<uint64_t>(),
                     .epoch = state.at("epoch").get<uint32_t>(),
                     .failure = story(state.at("failure")),
                     .incident = story(state.at("incident")),
                     .notice = text(state.at("notice")),
                     .endpoint = DecodeCandidateEndpoint(state)};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::vector<Candidate> CandidatesOf(const std::vector<proto::Caller>& callers,
                                    const std::string& volume) {
  std::map<std::string, const proto::Caller*> newest;
  for (const proto::Caller& caller : callers) {
    if (caller.kind != kCandidateCaller || caller.volume != volume) continue;
    if (caller.idle_ms >= kCandidateSilentAfterMs) continue;
    const proto::Caller*& known = newest[caller.name];
    if (known == nullptr || caller.idle_ms < known->idle_ms) known = &caller;
  }
  std::vector<Candidate> candidates;
  for (const auto& [name, caller] : newest) {
    if (auto candidate = DecodeCandidate(*caller)) candidates.push_back(*std::move(candidate));
  }
  return candidates;
}

const Candidate* ActiveCandidateOf(const std::vector<Candidate>& candidates, uint32_t min_epoch) {
  const Candidate* active = nullptr;
  for (const Candidate& candidate : candidates) {
    if (!candidate.is_active() || candidate.epoch < min_epoch) continue;
    active = &candidate;
    min_epoch = candidate.epoch;
  }
  return active;
}

bool IsPausedOnHosts(const std::vector<Candidate>& candidates, uint64_t generation) {
  bool has_served = false;
  for (const Candidate& one : candidates) {
    if (one.is_active() || (one.endpoint && one.endpoint->wants_server)) return false;
    has_served =
        has_served || (one.generation == generation && one.endpoint && one.endpoint->has_served);
  }
  return has_served;
}

std::string EnableCandidateCommand(const std::string& engine, const std::string& volume) {
  return Command({"init", "--serve", absl::StrCat(engine, ":", volume)}) +
         ", then join each host with its new bundle";
}

std::string CandidateLogCommand(const std::string& host, const std::string& volume) {
  return absl::StrCat("on ", host, ": journalctl -u ", Quoted("hexad-server@" + volume));
}

}  // namespace hexad::control
