#include "control/status/catch_up.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/tolerance.h"
#include "control/status/discovery.h"
#include "control/status/look.h"
#include "control/status/node_answers.h"
#include "process/messages/explain.h"
#include "proto/tls/diagnosis.h"

namespace hexad::control {
namespace {

// Empty if the node is a working member of the cluster.
std::string NodeObstacle(const NodePicture& node) {
  switch (node.state) {
    case NodeState::kUp:
      if (node.directory_deleted) return "has lost its data directory";
      return node.founder && node.abstains ? "has no vote yet" : "";
    case NodeState::kSilent:
      return "does not respond";
    case NodeState::kAmnesiac:
      return node.other_cluster != 0 ? "belongs to another cluster"
                                     : "is empty, and no compute has admitted it yet";
    case NodeState::kMisaddressed:
      return absl::StrCat("is not at ", node.address, ", where ", node.responds_as, " responds");
    default:
      return absl::StrCat("is ", NameOf(node.state));
  }
}

std::string CopyObstacle(CopyState state) {
  if (state == CopyState::kCutOff) return "does not hear its writer or its peers";
  if (state == CopyState::kAbsent) return "is being rebuilt or replaced";
  if (state == CopyState::kFull) return "has a full disk";
  return absl::StrCat("is ", NameOf(state));
}

void AddCopyObstacles(const compute::ClusterHealth& health, const NodePicture& node,
                      std::vector<std::string>& obstacles) {
  std::map<CopyState, int> pgs;
  for (const compute::PgHealth& pg : health.pgs) {
    CopyState worst = CopyState::kHealthy;  // a node appears twice while it replaces its own disk
    for (size_t i = 0; i < pg.members.size(); ++i) {
      if (pg.membership.members[i].node.value() != node.id) continue;
      worst = std::max(worst, pg.members[i].Worst());
    }
    if (worst != CopyState::kHealthy) ++pgs[worst];
  }
  for (const auto& [state, count] : pgs) {
    obstacles.push_back(absl::StrCat(node.id, " ", CopyObstacle(state), " in ", count,
                                     count == 1 ? " PG" : " PGs"));
  }
}

std::vector<std::string> ObstaclesBeforeForming(const ClusterStatus& cluster,
                                                const NodeAnswers& answers,
                                                const std::string& only) {
  const auto is_member = [](const auto& node) { return node.ok() && node->cluster() != 0; };
  if (std::ranges::any_of(answers.said, is_member)) return {"the cluster is starting or forming"};
  std::vector<std::string> obstacles;
  if (only.empty()) obstacles.emplace_back("no responding node belongs to a cluster");
  for (const NodePicture& node : cluster.nodes) {
    if (node.state == NodeState::kUp || (!only.empty() && node.id != only)) continue;
    obstacles.push_back(absl::StrCat(node.id, " ", NodeObstacle(node)));
  }
  return obstacles;
}

std::string FirstObstacles(const std::vector<std::string>& obstacles) {
  constexpr ptrdiff_t kMaxListed = 6;
  const ptrdiff_t listed = std::min(std::ssize(obstacles), kMaxListed);
  std::string text = absl::StrJoin(obstacles.begin(), obstacles.begin() + listed, "; ");
  if (listed < std::ssize(obstacles)) {
    absl::StrAppend(&text, "; and ", std::ssize(obstacles) - listed, " more");
  }
  return text;
}

// Why one call failed, preferably that to `only`. It tells a dead node from a refusal.
std::string CallError(const Cluster& cluster, const ClusterStatus& picture,
                      const NodeAnswers& answers, const std::string& only) {
  std::optional<size_t> silent;
  for (size_t i = 0; i < answers.said.size(); ++i) {
    const NodePicture& node = picture.nodes[i];
    if (node.state == NodeState::kSilent && (!silent || node.id == only)) silent = i;
  }
  if (!silent) return "";
  const NodePicture& node = picture.nodes[*silent];
  const auto& credentials = cluster.credentials();
  if (!credentials.ok()) return absl::StrCat(" (", credentials.status().message(), ")");
  const absl::Status cause = proto::tls::DiagnoseConnection(node.address, *credentials);
  if (!cause.ok()) return absl::StrCat(" (", node.id, " at ", cause.message(), ")");
  return absl::StrCat(" (", node.id, " at ", node.address, ": ",
                      answers.said[*silent].status().message(), ")");
}

}  // namespace

std::vector<std::string> CatchUpObstacles(const ClusterStatus& cluster, const std::string& node) {
  std::vector<std::string> obstacles;
  for (const NodePicture& one : cluster.nodes) {
    if (!node.empty() && one.id != node) continue;
    const std::string obstacle = NodeObstacle(one);
    if (!obstacle.empty()) obstacles.push_back(absl::StrCat(one.id, " ", obstacle));
    if (one.state == NodeState::kUp) AddCopyObstacles(cluster.health, one, obstacles);
  }
  // Without a read quorum, the copies that respond may all lack the same commits.
  if (!compute::Survives(cluster.health, {}, compute::Access::kRead)) {
    obstacles.emplace_back("too few nodes respond to tell what is missing");
  }
  for (const std::string& volume : cluster.health.vanished) {
    obstacles.push_back(absl::StrCat("no responding node stores all of volume ", volume));
  }
  return obstacles;
}

std::vector<std::string> ServerObstacles(const ClusterStatus& cluster,
                                         const std::set<std::string>& need_standby) {
  std::vector<std::string> obstacles;
  for (const VolumePicture& volume : cluster.volumes) {
    const ServerStatus& status = volume.server_status;
    const bool has_unfit = std::ranges::any_of(status.supervisors, &SupervisorPicture::is_unfit);
    const bool is_paused = status.state == ServerState::kPaused;
    if (status.stopped || (is_paused && !has_unfit)) continue;
    const std::string title = absl::StrCat(volume.server, " on volume ", volume.name);
    if (status.state != ServerState::kUp && !is_paused)
      obstacles.push_back(absl::StrCat(title, " is ", NameOf(status.state)));
    bool has_candidate = false;
    for (const SupervisorPicture& one : status.supervisors) {
      if (one.active) continue;
      has_candidate = true;
      if (one.stands_by) continue;
      obstacles.push_back(
          absl::StrCat(one.candidate, " does not stand by for ", title, " (", one.phase, ")"));
    }
    if (!has_candidate && need_standby.contains(volume.name)) {
      obstacles.push_back(absl::StrCat(title, " has no standby"));
    }
  }
  return obstacles;
}

CatchUp AwaitCatchUp(Cluster cluster, const std::string& node, process::Millis timeout,
                     const std::set<std::string>& need_standby,
                     const std::function<void(ClusterStatus&)>& add_servers) {
  constexpr process::Millis kLookInterval{500};
  constexpr process::Millis kReportInterval{2'000};
  const Progress progress = cluster.progress();
  const auto begin = std::chrono::steady_clock::now();
  auto reported_at = begin - kReportInterval;
  std::string reported;
  NodeAnswers answers;
  while (true) {
    if (!cluster.spec().formed && cluster.supervisor() == nullptr) {
      cluster = DiscoverCluster(cluster.spec(), progress);
      answers = {};
    }
    ClusterStatus picture = CollectStatus(cluster, {.kept = &answers, .with_writers = false});
    add_servers(picture);
    CatchUp result{absl::OkStatus(), cluster.spec().formed};
    std::vector<std::string> obstacles = result.formed
                                             ? CatchUpObstacles(picture, node)
                                             : ObstaclesBeforeForming(picture, answers, node);
    if (node.empty() && cluster.supervisor() == nullptr) {
      const std::vector<std::string> servers = ServerObstacles(picture, need_standby);
      obstacles.insert(obstacles.end(), servers.begin(), servers.end());
    }
    obstacles.insert(obstacles.end(), answers.errors.begin(), answers.errors.end());
    if (!answers.servers_error.empty()) {
      obstacles.push_back("database servers were not checked: " + answers.servers_error);
    }
    if (obstacles.empty()) return result;
    const auto now = std::chrono::steady_clock::now();
    const std::string why = FirstObstacles(obstacles);
    if (std::chrono::duration_cast<process::Millis>(now - begin) >= timeout ||
        progress.interrupted()) {
      const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now - begin);
      result.status = process::Failed(
          absl::StatusCode::kDeadlineExceeded,
          {absl::StrCat(node.empty() ? "the cluster" : node, " has not caught up after ",
                        waited.count(), " s"),
           why + CallError(cluster, picture, answers, node),
           absl::StrCat("restart no other node yet; wait longer with --timeout, or run ",
                        process::Command({result.formed ? "doctor" : "up"}))});
      return result;
    }
    if (why != reported && now - reported_at >= kReportInterval) {
      progress.say("waiting: " + why);
      reported = why;
      reported_at = now;
    }
    std::this_thread::sleep_for(kLookInterval);
  }
}

}  // namespace hexad::control
