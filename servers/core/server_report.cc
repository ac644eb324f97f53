#include "servers/core/server_report.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"

namespace hexad::servers {

const char* NameOf(ServerPhase phase) {
  constexpr std::array kNames = {"idle",         "idle",     "failed",   "starting", "serving",
                                 "unresponsive", "stopping", "stopping", "standby"};
  return kNames.at(static_cast<size_t>(phase));
}

const char* NameOf(OptionState state) {
  constexpr std::array kNames = {"applied", "pending", "need_restart", "refused"};
  return kNames.at(static_cast<size_t>(state));
}

std::string ServerReport::Address(int port) const {
  return absl::StrCat(name.find(':') == std::string::npos ? name : "[" + name + "]", ":", port);
}

const ServerReport* ActiveCandidateOf(const std::vector<ServerReport>& reports,
                                      uint32_t min_epoch) {
  const ServerReport* active = nullptr;
  for (const ServerReport& report : reports) {
    if (!report.is_active() || report.epoch < min_epoch) continue;
    active = &report;
    min_epoch = report.epoch;
  }
  return active;
}

std::optional<control::ReplicaScaling> ScalingOnHosts(const std::vector<ServerReport>& reports,
                                                      const control::EndpointSpec& spec) {
  const ServerReport* const active = ActiveCandidateOf(reports);
  std::optional<control::ReplicaScaling> heard;
  for (const ServerReport& one : reports) {
    if (one.endpoint && one.endpoint->scaling && (!heard || &one == active))
      heard = one.endpoint->scaling;
  }
  return control::ScalingWithin(spec, heard);
}

bool StandsBy(const ServerReport& report, const control::ServerSpec& spec) {
  return report.phase == ServerPhase::kStandby ||
         (report.phase == ServerPhase::kIdle && spec.endpoint.pause_after_ms > 0);
}

bool HasSuccessor(const std::vector<ServerReport>& peers, const control::ServerSpec& spec) {
  return std::ranges::any_of(peers, [&spec](const ServerReport& peer) {
    return peer.is_fit() && !peer.has_failed() && (peer.is_active() || StandsBy(peer, spec));
  });
}

bool IsPausedEverywhere(const std::vector<ServerReport>& reports, uint64_t generation) {
  bool has_served = !reports.empty() && std::ranges::all_of(reports, [&](const ServerReport& one) {
    return one.generation == generation && one.is_untried;
  });
  for (const ServerReport& one : reports) {
    if (one.is_active() || (one.endpoint && one.endpoint->wants_server)) return false;
    has_served =
        has_served || (one.generation == generation && one.endpoint && one.endpoint->has_served);
  }
  return has_served;
}

}  // namespace hexad::servers
