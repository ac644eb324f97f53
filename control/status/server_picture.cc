#include "control/status/server_picture.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

void AddCandidateStories(const Candidate& candidate, bool is_served, VolumePicture& volume) {
  ServerStatus& status = volume.server_status;
  if (!candidate.failure.what.empty()) {
    // A standby has passed the checks before a start, and its next start may succeed.
    const bool is_past = is_served && candidate.phase == CandidatePhase::kStandby;
    (is_past ? status.notes : status.problems).push_back(candidate.failure);
  }
  if (!candidate.incident.what.empty()) status.notes.push_back(candidate.incident);
  if (!candidate.notice.empty()) {
    status.notes.push_back({absl::StrCat(volume.server, " on volume ", volume.name,
                                         " has a warning on ", candidate.name),
                            candidate.notice, CandidateLogCommand(candidate.name, volume.name)});
  }
}

}  // namespace

void AddServerOnHosts(const ServerSpec& spec, const std::vector<Candidate>& candidates,
                      VolumePicture& volume) {
  ServerStatus& status = volume.server_status;
  const Candidate* active = ActiveCandidateOf(candidates, volume.epoch);
  const bool is_served = active != nullptr && active->phase == CandidatePhase::kServing;
  const std::string title = absl::StrCat(spec.engine, " on volume ", volume.name);
  status.stopped = spec.stopped;
  volume.server = spec.engine;
  for (const Candidate& candidate : candidates) {
    status.supervisors.push_back({.candidate = candidate.name,
                                  .active = &candidate == active,
                                  .phase = NameOf(candidate.phase)});
    AddCandidateStories(candidate, is_served, volume);
  }
  if (spec.port == 0) volume.server.clear();  // it was never started
  if (active != nullptr) {
    volume.server_address = active->Address(spec.port);
    status.state = is_served ? "up" : NameOf(active->phase);
  }
  if (is_served) {
    if (std::ranges::count(candidates, CandidatePhase::kStandby, &Candidate::phase) > 0) return;
    status.notes.push_back({title + " has no standby", "no other host can take over",
                            EnableCandidateCommand(spec.engine, volume.name)});
  } else if (active != nullptr) {
    status.problems.push_back({absl::StrCat(title, " is ", status.state, " on ", active->name),
                               "it does not accept clients now",
                               CandidateLogCommand(active->name, volume.name)});
  } else if (!spec.stopped && volume.mount.has_value()) {
    status.state = "unsupervised";
    status.problems.push_back(
        {title + " is not known to run",
         absl::StrCat("the volume is mounted at ", volume.mounted_at, " on ", volume.mount->host,
                      ", but no hexad serve reports that mount"),
         "unmount it if it is yours; otherwise " +
             CandidateLogCommand(volume.mount->host, volume.name)});
  } else if (!spec.stopped && candidates.empty()) {
    status.problems.push_back({title + " is down", "no host runs hexad serve for it",
                               EnableCandidateCommand(spec.engine, volume.name)});
  } else if (!spec.stopped) {
    status.problems.push_back(
        {title + " is down",
         "a host takes over when it has a write quorum, and the last writer's lease has ended",
         CandidateLogCommand(candidates.front().name, volume.name)});
  }
}

}  // namespace hexad::control
