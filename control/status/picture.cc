#include "control/status/picture.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"

namespace hexad::control {
namespace {

// A name is at four of its six keepers, and any nodes may be those: with four silent it may be
// missed.
constexpr size_t kMostSilent = 3;

}  // namespace

const char* NameOf(NodeState state) {
  switch (state) {
    case NodeState::kUp:
      return "up";
    case NodeState::kPaused:
      return "paused";
    case NodeState::kAmnesiac:
      return "amnesiac";
    case NodeState::kQuarantined:
      return "quarantined";
    case NodeState::kMisaddressed:
      return "misaddressed";
    case NodeState::kDown:
    case NodeState::kSilent:
      return "down";
  }
  return "down";
}

const char* NameOf(CopyState state) {
  switch (state) {
    case CopyState::kHealthy:
      return "healthy";
    case CopyState::kUnknown:
      return "unchecked";
    case CopyState::kBehind:
      return "behind";
    case CopyState::kCutOff:
      return "cut off";
    case CopyState::kFull:
      return "disk full";
    case CopyState::kMissing:
      return "missing";
    case CopyState::kDamaged:
      return "damaged";
    case CopyState::kAbsent:
      break;
  }
  return "absent";
}

const char* NameOf(SegmentState state) {
  constexpr std::array kNames = {"lagging", "untrusted", "filling", "lost"};
  if (const auto* node = std::get_if<NodeState>(&state)) return NameOf(*node);
  return kNames.at(static_cast<size_t>(std::get<SegmentCondition>(state)));
}

const char* NameOf(ComputeState state) {
  constexpr std::array kNames = {"writer", "standby", "silent", "paused", "down"};
  return kNames.at(static_cast<size_t>(state));
}

std::vector<std::string> ClusterStatus::UpNodes() const {
  std::vector<std::string> up;
  for (const NodePicture& node : nodes) {
    if (node.state == NodeState::kUp) up.push_back(node.id);
  }
  return up;
}

absl::Status CheckVolumesKnown(const ClusterStatus& cluster) {
  std::vector<std::string> unheard;
  for (const NodePicture& node : cluster.nodes) {
    const bool silent = std::ranges::count(cluster.silent, node.id) != 0;
    if (node.founder && (silent || node.abstains))
      unheard.push_back(silent ? node.id : node.id + " (a new disk)");
  }
  // Nobody who responds may know where the seat of a removed founder went.
  for (const quorum::RosterNode& founder : cluster.health.founders) {
    const std::string& seat = founder.node.value();
    if (std::ranges::count(cluster.nodes, seat, &NodePicture::seat) == 0) {
      unheard.push_back("the successor of " + seat);
    }
  }
  if (unheard.size() <= kMostSilent) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat(unheard.size(), " of ", cluster.nodes.size(),
                    " nodes do not respond: the list of volumes may be incomplete"),
       absl::StrCat("unreachable: ", absl::StrJoin(unheard, ", ")), process::Command({"doctor"})});
}

absl::Status CheckSegmentsHeard(const ClusterStatus& cluster, const VolumePicture& volume) {
  for (const PgPicture& pg : volume.pgs) {
    quorum::MemberSet heard;
    for (size_t i = 0; i < pg.membership.members.size(); ++i) {
      const std::string& node = pg.membership.members[i].node.value();
      const auto found = std::ranges::find(cluster.nodes, node, &NodePicture::id);
      const bool silent = std::ranges::find(cluster.silent, node) != cluster.silent.end();
      const bool up = found != cluster.nodes.end() && found->state == NodeState::kUp;
      const bool whole = i >= pg.segments.size() || pg.segments[i].whole;
      if (up && whole && !silent) heard.Add(static_cast<int>(i));
    }
    if (pg.membership.Check().ok() && pg.membership.Quorums().CanRead(heard)) continue;
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat("only ", heard.size(), " of ", pg.membership.copies(), " segments of volume ",
                      volume.name, " respond: its contents cannot be determined"),
         absl::StrCat("unreachable: ", absl::StrJoin(cluster.silent, ", ")),
         process::Command({"doctor"})});
  }
  return absl::OkStatus();
}

}  // namespace hexad::control
