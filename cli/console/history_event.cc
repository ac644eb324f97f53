#include "cli/console/history_event.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/history_times.h"
#include "cli/history_tree.h"
#include "control/status/ancestry.h"
#include "control/volume_view.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;
using cli::EpochNode;

constexpr Duration kHistoryPatience = Duration::Seconds(1);

Json MillisOf(int64_t time_us) { return time_us == 0 ? Json(nullptr) : Json(time_us / 1'000); }

// What an epoch followed, and why it began.
struct Origin {
  const EpochNode* parent = nullptr;
  cli::EpochBegan how = cli::EpochBegan::kCreated;
};

Json EpochJson(const control::VolumePicture& volume, const EpochNode& node, const Origin& origin) {
  Json from = nullptr;
  if (const EpochNode* parent = origin.parent; parent != nullptr) {
    const std::string source = volume.parent.substr(0, volume.parent.find('@'));  // of a snapshot
    from = {{"volume", parent->timeline == volume.timeline ? volume.name : source},
            {"epoch", parent->epoch},
            {"t", MillisOf(node.forked_at_us)},
            {"lsn", node.forked_at}};
  }
  return {{"volume", volume.name},          {"epoch", node.epoch},
          {"how", cli::NameOf(origin.how)}, {"t0", MillisOf(node.began_us)},
          {"t1", MillisOf(node.ended_us)},  {"last_lsn", node.last_lsn},
          {"from", std::move(from)}};
}

// The epochs that belong to the volume itself: a clone's history begins with its parent's. Each
// volume begins with an empty epoch 0, which is no more than the reason of the next one. A
// clone that no writer has opened has no other.
void AddEpochs(const control::VolumePicture& volume, const EpochNode& node, const Origin& origin,
               std::vector<Json>& epochs) {
  const bool is_unopened_clone = origin.how == cli::EpochBegan::kCloned && node.children.empty();
  const bool is_empty = node.epoch == 0 && !is_unopened_clone;
  if (!is_empty && node.timeline == volume.timeline) {
    epochs.push_back(EpochJson(volume, node, origin));
  }
  for (const EpochNode& child : node.children) {
    AddEpochs(volume, child, is_empty ? origin : Origin{&node, child.how}, epochs);
  }
}

Json BranchJson(const cli::HiddenBranch& branch) {
  return {{"epoch", branch.epoch},
          {"last_lsn", branch.last_lsn},
          {"t0", MillisOf(branch.first_us)},
          {"t1", MillisOf(branch.last_us)},
          {"from", {{"t", MillisOf(branch.forked_at_us)}, {"lsn", branch.forked_at}}}};
}

void AddVolume(const control::VolumePicture& volume, const EpochNode& root,
               std::vector<Json>& epochs) {
  std::vector<Json> own;
  AddEpochs(volume, root, {}, own);
  std::ranges::sort(own, {}, [](const Json& epoch) { return epoch["epoch"].get<uint32_t>(); });
  epochs.insert(epochs.end(), own.begin(), own.end());
}

// The volume, and what was cloned from it, however indirectly.
std::vector<const control::VolumePicture*> FamilyOf(const control::ClusterStatus& cluster,
                                                    const std::string& volume) {
  std::vector<const control::VolumePicture*> family;
  const auto first = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (first != cluster.volumes.end()) family.push_back(&*first);
  for (size_t i = 0; i < family.size(); ++i) {
    for (const control::VolumePicture& clone : cluster.volumes) {
      // After resets, two volumes can each be the other's clone.
      if (IsCloneOf(clone, *family[i]) && std::ranges::count(family, &clone) == 0)
        family.push_back(&clone);
    }
  }
  return family;
}

}  // namespace

std::string HistoryMark(const control::ClusterStatus& cluster, const std::string& volume) {
  std::string mark;
  for (const control::VolumePicture* member : FamilyOf(cluster, volume)) {
    absl::StrAppend(&mark, member->name, " ", member->timeline, " ", member->epoch, " ");
    for (const compute::SnapshotInfo& snapshot : member->snapshots)
      absl::StrAppend(&mark, snapshot.name, " ");
  }
  return mark;
}

absl::StatusOr<Json> HistoryOf(launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                               const std::string& volume) {
  std::vector<Json> epochs;
  std::vector<Json> branches;
  std::vector<Json> snapshots;
  bool complete = true;
  for (const control::VolumePicture* member : FamilyOf(cluster, volume)) {
    auto view = control::VolumeView::Of(launcher.cluster(), member->name, kHistoryPatience);
    if (!view.ok() && member->name == volume) return view.status();
    complete = complete && view.ok();
    if (!view.ok()) continue;
    const cli::DatedHistory history = cli::DateHistory(*view);
    complete = complete && history.complete;
    AddVolume(*member, history.root, epochs);
    if (member->name != volume) continue;
    for (const compute::SnapshotInfo& snapshot : member->snapshots) {
      snapshots.push_back(
          {{"name", snapshot.name}, {"kind", NameOf(snapshot.kind)}, {"t", snapshot.time_ms}});
    }
    for (const cli::HiddenBranch& branch : history.branches) branches.push_back(BranchJson(branch));
  }
  return Json{{"volume", volume},
              {"epochs", epochs},
              {"branches", branches},
              {"snapshots", snapshots},
              {"complete", complete}};
}

}  // namespace hexad::console
