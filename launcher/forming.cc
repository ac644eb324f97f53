// How the nodes of a new folder become one cluster, once (launcher.h, EnsureFormed).
//
//   kFresh   --every node is fresh: id drawn, incarnations noted-->  kForming
//   kForming --Form accepted by all-->                               kFormed
//
// A node proves by its incarnation that its disk is the one that was noted. A fresh disk in a
// formed cluster may have held acknowledged records: it joins under its own incarnation, and
// counts nowhere until a repair has filled it (docs/internals/repair.md).
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "control/upgrade.h"
#include "launcher/launcher.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "proto/node_codec.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kFormTimeout{5'000};

uint64_t DrawClusterId() {
  std::random_device device;
  uint64_t id = 0;
  while (id == 0) id = static_cast<uint64_t>(device()) << 32 | device();
  return id;
}

absl::Status BelongsElsewhere(const std::string& node, const ClusterDir& dir) {
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat(node, "'s data directory belongs to another cluster"),
       absl::StrCat(dir.data_folder(node), " was formed elsewhere, and is left as it is"),
       absl::StrCat("move that directory away, then: ", process::Command({"up"}))});
}

v1::FormRequest FoundersOf(const ClusterRecord& record) {
  v1::FormRequest request;
  request.set_cluster(record.cluster);
  for (const quorum::RosterNode& seat : record.Roster()) proto::ToWire(seat, request.add_roster());
  return request;
}

std::vector<size_t> IndicesOf(const std::vector<bool>& chosen) {
  std::vector<size_t> indices;
  for (size_t i = 0; i < chosen.size(); ++i) {
    if (chosen[i]) indices.push_back(i);
  }
  return indices;
}

}  // namespace

absl::StatusOr<ProcessNames> Launcher::Join(const std::vector<bool>& fresh) {
  v1::FormRequest request = FoundersOf(record());
  request.set_joins(true);
  ProcessNames joined;
  for (const size_t i : IndicesOf(fresh)) {
    RETURN_IF_ERROR(client().Form(request, {i}, kFormTimeout));
    joined.push_back(record().nodes[i].id);
    options().say(joined.back() +
                  " joined with an empty disk, and counts toward quorums once it is rebuilt");
  }
  return joined;
}

absl::Status Launcher::CompleteForming(const std::vector<bool>& fresh) {
  absl::Status formed = client().Form(FoundersOf(record()), IndicesOf(fresh), kFormTimeout);
  if (formed.ok()) formed = control::RaiseNewCluster(cluster());
  if (!formed.ok()) return formed;
  ClusterRecord done = record();
  done.forming = Forming::kFormed;
  options().say(absl::StrCat("cluster formed, id ", absl::Hex(done.cluster, absl::kZeroPad16)));
  return dir().Save(done);
}

absl::StatusOr<ProcessNames> Launcher::EnsureFormed() {
  // During a recovery the nodes belong to two clusters.
  RETURN_IF_ERROR(dir().CheckNotRecovering());
  const size_t count = record().nodes.size();
  const auto described =
      client().DescribeNodes(std::vector<bool>(count, true), false, kFormTimeout);
  std::vector<bool> fresh(count, false);
  ClusterRecord next = record();
  for (size_t i = 0; i < count; ++i) {
    NodeRecord& node = next.nodes[i];
    if (!described[i].ok()) continue;  // down: a formed cluster works without it
    fresh[i] = described[i]->cluster() == 0;
    if (!fresh[i] &&
        (record().forming == Forming::kFresh || described[i]->cluster() != next.cluster)) {
      absl::Status foreign = BelongsElsewhere(node.id, dir());
      if (record().forming != Forming::kFormed) return foreign;
      // Beside the others it would make every client doubt which cluster this is.
      Add(std::move(foreign));
      RETURN_IF_ERROR(Stop({node.id}));
    }
    if (record().forming == Forming::kForming && described[i]->incarnation() != node.incarnation) {
      return process::Failed(
          absl::StatusCode::kFailedPrecondition,
          {absl::StrCat(node.id, " lost its data while the cluster was being formed"), "",
           absl::StrCat("start over: ", process::Command({"down", "--wipe"}), " && ",
                        process::Command({"up"}))});
    }
    if (record().forming == Forming::kFresh) node.incarnation = described[i]->incarnation();
  }
  if (record().forming == Forming::kFormed) return Join(fresh);

  for (size_t i = 0; i < count; ++i) {
    if (described[i].ok()) continue;
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat(next.nodes[i].id,
                      " does not respond, and creating a cluster needs every node"),
         std::string(described[i].status().message()), process::Command({"doctor"})});
  }
  if (record().forming == Forming::kFresh) {
    next.cluster = DrawClusterId();
    next.forming = Forming::kForming;
    RETURN_IF_ERROR(dir().Save(next));
  }
  RETURN_IF_ERROR(CompleteForming(fresh));
  return ProcessNames{};
}

}  // namespace hexad::launcher
