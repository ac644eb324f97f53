#include "servers/reports/manager_report.h"

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/messages/host_commands.h"
#include "quorum/base/checksum.h"

namespace hexad::servers {
namespace {

std::string HashOfCloneName(const std::string& volume) {
  return absl::StrCat(absl::Hex(Checksum(volume) >> 24, absl::kZeroPad10));
}

}  // namespace

std::string EncodeCloneEntry(const std::string& volume, CloneState state, uint64_t generation) {
  return absl::StrCat(HashOfCloneName(volume), std::string(1, static_cast<char>(state)), generation,
                      ";");
}

std::optional<ServerReport> StandInOf(const proto::Caller& manager, const std::string& volume) {
  if (manager.kind != kManagerCaller) return std::nullopt;
  const std::string entries = ";" + manager.state;
  const std::string key = ";" + HashOfCloneName(volume);
  const size_t found = entries.find(key);
  if (found == std::string::npos) return std::nullopt;
  const size_t number = found + key.size() + 1;
  const size_t end = entries.find(';', number);
  ServerReport host{
      .name = absl::CHexEscape(manager.name), .machine = manager.host, .is_clone = true};
  if (end == std::string::npos ||
      !absl::SimpleAtoi(entries.substr(number, end - number), &host.generation)) {
    return std::nullopt;
  }
  const auto is = [&](CloneState state) { return entries[number - 1] == static_cast<char>(state); };
  host.endpoint = CandidateEndpoint{.has_served = is(CloneState::kPaused)};
  host.fitness = HostFitness();
  host.is_untried = is(CloneState::kUntried);
  if (is(CloneState::kPaused) || host.is_untried) return host;
  host.phase = ServerPhase::kFailed;
  host.failure = {absl::StrCat(host.name, " cannot serve volume ", volume),
                  is(CloneState::kNotPermitted)
                      ? "its bundle does not permit that, and may be outdated"
                      : "its hexad serve does not start",
                  process::LogCommandOn(host.name, "hexad-clone*")};
  return host;
}

}  // namespace hexad::servers
