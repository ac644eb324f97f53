#include "cli/console/writer.h"

#include <algorithm>

#include "control/mount_client.h"
#include "launcher/server_files.h"

namespace hexad::console {
namespace {

Writer::State WriterStateOf(launcher::ProcessState process, bool answers) {
  switch (process) {
    case launcher::ProcessState::kUp:
      return answers ? Writer::State::kUp : Writer::State::kStarting;
    case launcher::ProcessState::kPaused:
      return Writer::State::kPaused;
    case launcher::ProcessState::kDown:
      return Writer::State::kDown;
  }
  return Writer::State::kDown;
}

}  // namespace

const char* Writer::state_name() const {
  switch (state) {
    case State::kUp:
      return "up";
    case State::kStarting:
      return "starting";
    case State::kPaused:
      return "paused";
    case State::kIdle:
      return "idle";
    case State::kDown:
      return "down";
    case State::kNone:
      return "none";
  }
  return "none";
}

absl::StatusOr<v1::RecentCommitsAnswer> Writer::RecentCommits(
    const control::Cluster& cluster, const v1::RecentCommitsRequest& request) const {
  constexpr process::Millis kCommitsTimeout{300};
  if (mount.has_value())
    return control::RecentMountCommits(cluster, *mount, request, kCommitsTimeout);
  if (is_compute) return cluster.client().RecentCommits(request, kCommitsTimeout);
  return absl::UnimplementedError("this writer reports no commits");
}

Writer WriterOf(const control::ClusterStatus& cluster, const launcher::ClusterDir& dir,
                const std::string& volume) {
  const auto seen = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  const std::string process = seen == cluster.volumes.end() ? "" : seen->writer;
  if (!process.empty() && seen->mount.has_value()) {
    return {.state = Writer::State::kUp, .mount = seen->mount};
  }
  if (!process.empty() && !dir.record().FindCompute(process)) {
    return {.state = WriterStateOf(dir.StateOf(process), /*answers=*/true)};
  }
  if (seen != cluster.volumes.end() && seen->server_status.state == control::ServerState::kPaused) {
    return {.state = Writer::State::kIdle};
  }
  const launcher::ClusterRecord& record = dir.record();
  if (!process.empty() || volume == record.volume ||
      std::ranges::count(record.clones, volume) > 0) {
    return {.state = WriterStateOf(cluster.compute, cluster.compute_answers), .is_compute = true};
  }
  const auto server = launcher::LoadServer(dir, volume);
  const bool comes_back = server.ok()
                              ? !server->spec.stopped
                              : seen != cluster.volumes.end() && !seen->server_status.stopped;
  return {.state = comes_back ? Writer::State::kDown : Writer::State::kNone};
}

}  // namespace hexad::console
