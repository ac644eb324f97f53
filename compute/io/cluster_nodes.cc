#include "compute/io/cluster_nodes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/gather.h"
#include "proto/node_codec.h"
#include "proto/receiver.h"
#include "proto/tls/credentials.h"
#include "proto/tls/diagnosis.h"

namespace hexad::compute {
namespace {

using Descriptions = Gather<v1::NodeDescription>;
constexpr Duration kRound = Duration::Seconds(1);
constexpr Duration kMoment = Duration::Millis(300);  // for the rest, once somebody has answered
constexpr Duration kPause = Duration::Millis(50);

// How many nodes belong to each cluster.
std::map<ClusterId, size_t> CountFormed(const Descriptions::Answers& answers) {
  std::map<ClusterId, size_t> formed;
  for (const auto& answer : answers) {
    if (!answer.has_value() || !answer->ok() || (*answer)->cluster() == 0) continue;
    ++formed[ClusterId((*answer)->cluster())];
  }
  return formed;
}

std::optional<ClusterId> OfMajority(const Descriptions::Answers& answers) {
  for (const auto& [cluster, count] : CountFormed(answers)) {
    if (count > answers.size() / 2) return cluster;
  }
  return std::nullopt;
}

Descriptions::Answers DescribeAll(const ClusterNodes& nodes, Instant deadline) {
  const NodeDirectory::Channels channels = nodes.directory->Recent();
  auto gather =
      std::make_shared<Descriptions>(channels.size(), nodes.port->NewEvent(),
                                     [](const auto& some) { return OfMajority(some).has_value(); });
  size_t i = 0;
  for (const auto& [id, channel] : channels) {
    channel->Describe({}, kRound, [gather, i, asked = id](auto answer) {
      if (answer.ok()) {
        absl::Status reached = proto::CheckReceiver({asked}, {NodeId(answer->node())});
        if (!reached.ok()) answer = std::move(reached);
      }
      gather->Add(i, std::move(answer));
    });
    ++i;
  }
  const Instant moment = std::min(deadline, nodes.port->Now() + kMoment);
  auto answers = gather->WaitUntil(moment);
  return CountFormed(answers).size() == 1 ? answers : gather->WaitUntil(deadline);
}

// Takes id and roster from what was answered. UNAVAILABLE if it is worth asking again.
absl::Status Agree(const Descriptions::Answers& answers, ClusterNodes& nodes) {
  std::string trouble = "no storage node answers";
  bool somebody_is_fresh = false;
  bool somebody_failed = false;
  std::optional<std::string> formed_by;
  const std::optional<ClusterId> majority = OfMajority(answers);
  for (const auto& answer : answers) {
    if (!answer.has_value() || !answer->ok()) {
      somebody_failed = true;
      if (answer.has_value())
        trouble = absl::StrCat(trouble, " (", answer->status().message(), ")");
      continue;
    }
    const v1::NodeDescription& description = **answer;
    if (description.cluster() == 0) {
      somebody_is_fresh = true;
      continue;
    }
    if (majority.has_value() && ClusterId(description.cluster()) != *majority) continue;
    if (formed_by.has_value() && ClusterId(description.cluster()) != nodes.id) {
      return absl::FailedPreconditionError(
          absl::StrCat("nodes ", *formed_by, " and ", description.node(),
                       " belong to different clusters: the topology mixes them"));
    }
    auto roster = proto::RosterFromWire(description.roster());
    if (!roster.ok()) return roster.status();
    formed_by = description.node();
    nodes.id = ClusterId(description.cluster());
    nodes.roster = *std::move(roster);
  }
  if (formed_by.has_value()) return absl::OkStatus();
  if (somebody_is_fresh && !somebody_failed) {
    return absl::FailedPreconditionError(
        "the storage nodes belong to no cluster yet; form it: hexad up");
  }
  return absl::UnavailableError(trouble);
}

// Ends at the first node that retrying might reach, and returns its trouble, if any.
absl::Status DiagnoseNodes(const topology::Topology& topology,
                           const proto::tls::Credentials* credentials) {
  absl::Status first;
  for (const topology::TopologyNode& node : topology.nodes) {
    absl::Status status = proto::tls::DiagnoseConnection(node.address, credentials);
    if (!absl::IsFailedPrecondition(status)) {
      return first.ok() ? status : absl::UnavailableError(first.message());
    }
    first.Update(status);
  }
  return first;
}

}  // namespace

absl::Status ClusterNodes::Require(proto::tls::Role needed, const std::string& purpose) const {
  const proto::tls::Credentials* credentials = directory->credentials();
  return credentials == nullptr ? absl::OkStatus() : credentials->Require(needed, purpose);
}

ClusterNodes::ClusterNodes(const topology::Topology& topology, std::shared_ptr<TimerThread> started,
                           const proto::tls::Credentials* credentials)
    : directory(std::make_shared<NodeDirectory>(topology, credentials)),
      timer(std::move(started)),
      port(NewThreadBlockingPort()) {}

absl::StatusOr<std::shared_ptr<const ClusterNodes>> ConnectNodes(const topology::Topology& topology,
                                                                 Duration timeout) {
  if (topology.nodes.empty()) return absl::InvalidArgumentError("the topology lists no nodes");
  auto timer = TimerThread::Start();
  if (!timer.ok()) return timer.status();
  const auto credentials = proto::tls::Credentials::Open(topology.tls_dir);
  if (!credentials.ok()) return credentials.status();
  auto nodes = std::make_shared<ClusterNodes>(topology, *std::move(timer), *credentials);
  const Instant deadline = nodes->port->Now() + timeout;
  std::optional<absl::Status> diagnosis;
  for (;;) {
    const Instant round = std::min(deadline, nodes->port->Now() + kRound);
    absl::Status agreed = Agree(DescribeAll(*nodes, round), *nodes);
    if (agreed.ok()) {
      nodes->directory->SetCluster(nodes->id);
      return nodes;
    }
    if (!absl::IsUnavailable(agreed)) return agreed;
    if (!diagnosis.has_value() && nodes->port->Now() + kRound < deadline) {
      diagnosis = DiagnoseNodes(topology, *credentials);
      if (absl::IsFailedPrecondition(*diagnosis)) return *diagnosis;
    }
    const Instant next = nodes->port->Now() + kPause;
    if (next >= deadline) {
      if (*credentials == nullptr || diagnosis.value_or(absl::OkStatus()).ok()) return agreed;
      return absl::UnavailableError(
          absl::StrCat("no storage node answers; ", diagnosis->message()));
    }
    nodes->port->NewEvent()->WaitUntil(next);
  }
}

}  // namespace hexad::compute
