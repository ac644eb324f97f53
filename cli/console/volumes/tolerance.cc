#include "cli/console/volumes/tolerance.h"

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/status/placement.h"
#include "control/status/slack.h"

namespace hexad::console {
namespace {

using control::ClusterStatus;
using control::VolumePicture;
using control::VolumeSlack;

struct Verdict {
  std::string text;
  bool bad = true;
};

// Why clients cannot use the volume's database server. Nothing: they can.
std::optional<Verdict> ServerOutage(const VolumePicture& volume, const VolumeSlack& slack,
                                    bool on_hosts) {
  const control::ServerStatus& server = volume.server_status;
  if (slack.can_write && server.stopped && server.state == control::ServerState::kDown)
    return Verdict{"The server is stopped.", false};
  if (!slack.can_write && slack.leased) {
    return Verdict{"The database has stopped: too few nodes for a write quorum."};
  }
  if (!slack.can_write) return std::nullopt;  // that is the cause of whatever state it is in
  if (!on_hosts && server.endpoint && !server.endpoint->clients) {
    return Verdict{"Clients cannot connect: the endpoint does not respond."};
  }
  if (server.state == control::ServerState::kPaused) {
    return Verdict{"The server is paused. A connection wakes it.", false};
  }
  if (server.state == control::ServerState::kUp ||
      server.state == control::ServerState::kUnsupervised)
    return std::nullopt;
  return Verdict{absl::StrCat("Clients cannot connect: the server is ", NameOf(server.state), ".")};
}

// Why writes fail now. Nothing: they succeed.
std::optional<Verdict> Outage(const VolumePicture& volume, const ClusterStatus& cluster,
                              const VolumeSlack& slack, Writer::State writer) {
  if (!volume.server.empty()) {
    if (auto outage = ServerOutage(volume, slack, cluster.on_hosts)) return outage;
  }
  if (!slack.can_read) return Verdict{"Writes and reads have stopped: start the nodes."};
  if (!slack.can_write) return Verdict{"Writes have stopped: too few nodes for a write quorum."};
  if (!volume.may_be_primary())
    return Verdict{"This volume is not a primary, so it takes no writes.", false};
  if (writer == Writer::State::kStarting || volume.mode == compute::VolumeMode::kOpening) {
    return Verdict{"The writer is starting.", false};
  }
  if (writer == Writer::State::kPaused)
    return Verdict{"Writes have stopped: the writer is paused."};
  if (writer == Writer::State::kNone) return Verdict{"Nothing serves this volume.", false};
  if (writer != Writer::State::kUp) return Verdict{"Writes have stopped: no writer runs."};
  if (volume.mode && !volume.may_be_writable()) {
    return Verdict{absl::StrCat("Writes have stopped: the volume is ",
                                std::string(NameOf(*volume.mode)), ".")};
  }
  if (control::AcceptsOnlyDeletions(volume, cluster)) {
    return Verdict{"Only deletions succeed: the disks are full."};
  }
  return std::nullopt;
}

Verdict Margin(const VolumeSlack& slack, const control::Placement& placement) {
  if (slack.write.nodes <= 0) {
    return {absl::StrCat("If one more node fails, ",
                         slack.leased ? "the database stops." : "writes stop.")};
  }
  const bool has_successor = placement.zone.empty() || placement.Successor() != nullptr;
  const char* what = slack.write.nodes == 1                 ? "One more node"
                     : slack.write.azs > 0 && has_successor ? "Any two nodes or a whole zone"
                                                            : "Any two nodes";
  if (placement.zone.empty() || slack.write.azs <= 0) {
    return {absl::StrCat(what, " can fail, and writes continue."), false};
  }
  return {absl::StrCat(what, " can fail, but ", placement.ZoneLossText(), "."), !has_successor};
}

struct Loss {
  const char* name;
  int nodes;
  int azs;
};
constexpr std::array<Loss, 4> kLosses{
    {{"any node", 1, 0}, {"any two nodes", 2, 0}, {"a zone", 0, 1}, {"a zone and a node", 1, 1}}};

const char* OutcomeOf(const Loss& loss, const quorum::Slack& slack,
                      const control::Placement& placement) {
  if (loss.azs == 0) return slack.nodes >= loss.nodes ? "continue" : "stop";
  if (loss.nodes == 0 ? slack.azs < loss.azs : slack.az_plus_nodes < loss.nodes) return "stop";
  if (placement.zone.empty()) return "continue";
  return placement.Successor() != nullptr ? "fail over" : "stop";
}

}  // namespace

nlohmann::ordered_json ToleranceOf(const VolumePicture* volume, const ClusterStatus& cluster,
                                   Writer::State writer) {
  auto losses = nlohmann::ordered_json::array();
  Verdict verdict{control::CheckVolumesKnown(cluster).ok()
                      ? "This volume no longer exists."
                      : "Writes and reads have stopped: start the nodes."};
  if (volume != nullptr) {
    const VolumeSlack slack = control::SlackOf(*volume, cluster);
    const control::Placement placement = control::PlacementOf(*volume, cluster);
    verdict = Outage(*volume, cluster, slack, writer).value_or(Margin(slack, placement));
    for (const Loss& loss : kLosses) {
      losses.push_back(
          {{"name", loss.name},
           {"writes", OutcomeOf(loss, slack.write, placement)},
           {"reads", OutcomeOf(loss, slack.leased ? slack.write : slack.read, placement)}});
    }
  }
  return {{"text", verdict.text}, {"bad", verdict.bad}, {"losses", losses}};
}

}  // namespace hexad::console
