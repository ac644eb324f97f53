#include "control/volume_role.h"

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

process::Problem WhyNotPrimary(const quorum::ReplicationState& state, const std::string& volume) {
  if (state.role == quorum::VolumeRole::kMirror) {
    return {
        absl::StrCat("volume ", volume, " is a mirror"), "only its primary can be changed",
        absl::StrCat("work on a clone: ", process::Command({"clone", volume, "NEW"}),
                     "; or make it the primary: ", process::Command({"mirror", "switch", volume}))};
  }
  if (state.role == quorum::VolumeRole::kRestoring) {
    return {absl::StrCat("volume ", volume, " is not completely restored"),
            "its restore is still running, or was interrupted",
            "run the same restore again, or: " + process::Command({"volume", "drop", volume})};
  }
  const std::string what = absl::StrCat("volume ", volume, " is no longer the primary");
  if (state.successor != TimelineId()) {
    return {what, "a switch has demoted it, and has not finished",
            absl::StrCat("run the switch again in the mirror's cluster; if that is lost: ",
                         process::Command({"mirror", "promote", volume}))};
  }
  return {what, "its mirror was promoted",
          "follow the new primary: " + process::Command({"mirror", "start", volume})};
}

}  // namespace

absl::StatusOr<quorum::ReplicationState> ReadReplication(compute::Cluster& engine,
                                                         const std::string& volume) {
  auto options = compute::OpenOptions::ForInspection(Duration::Seconds(2));
  options.claim.term = 0;
  ASSIGN_OR_RETURN(const auto opened, engine.Open(volume, options));
  return opened->Status().manifest.replication;
}

absl::Status CheckPrimary(const quorum::ReplicationState& state, const std::string& volume) {
  if (state.is_primary()) return absl::OkStatus();
  absl::Status refused = process::Refused(WhyNotPrimary(state, volume));
  refused.SetPayload(quorum::kVolumeRolePayload, absl::Cord());
  return refused;
}

absl::Status CheckPrimary(const Connections& cluster, const std::string& volume) {
  const auto engine = cluster.ConnectEngine();
  if (!engine.ok()) return absl::OkStatus();
  const auto state = ReadReplication(**engine, volume);
  return state.ok() ? CheckPrimary(*state, volume) : absl::OkStatus();
}

bool IsRoleRefusal(const absl::Status& status) {
  return status.GetPayload(quorum::kVolumeRolePayload).has_value();
}

}  // namespace hexad::control
