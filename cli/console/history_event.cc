#include "cli/console/history_event.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/history_times.h"
#include "cli/history_tree.h"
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
    from = {{"volume", parent->timeline == volume.timeline ? volume.name : volume.parent},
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

absl::Status AddVolume(launcher::Launcher& launcher, const control::VolumePicture& volume,
                       std::vector<Json>& epochs) {
  auto view = control::VolumeView::Of(launcher.cluster(), volume.name, kHistoryPatience);
  if (!view.ok()) return view.status();
  EpochNode root = cli::TreeOf(view->state().history(), view->state().vdl());
  cli::AddTimes(*view, root);
  std::vector<Json> own;
  AddEpochs(volume, root, {}, own);
  std::ranges::sort(own, {}, [](const Json& epoch) { return epoch["epoch"].get<uint32_t>(); });
  epochs.insert(epochs.end(), own.begin(), own.end());
  return absl::OkStatus();
}

// The volume, and what was cloned from it, however indirectly.
std::vector<const control::VolumePicture*> FamilyOf(const control::ClusterPicture& cluster,
                                                    const std::string& volume) {
  std::vector<const control::VolumePicture*> family;
  const auto first = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (first != cluster.volumes.end()) family.push_back(&*first);
  for (size_t i = 0; i < family.size(); ++i) {
    for (const control::VolumePicture& clone : cluster.volumes) {
      if (clone.parent_timeline == family[i]->timeline) family.push_back(&clone);
    }
  }
  return family;
}

}  // namespace

std::string HistoryMark(const control::ClusterPicture& cluster, const std::string& volume) {
  std::string mark;
  for (const control::VolumePicture* member : FamilyOf(cluster, volume)) {
    absl::StrAppend(&mark, member->name, " ", member->timeline, " ", member->epoch, " ");
  }
  return mark;
}

absl::StatusOr<Json> HistoryOf(launcher::Launcher& launcher, const control::ClusterPicture& cluster,
                               const std::string& volume) {
  std::vector<Json> epochs;
  bool complete = true;
  for (const control::VolumePicture* member : FamilyOf(cluster, volume)) {
    absl::Status added = AddVolume(launcher, *member, epochs);
    if (!added.ok() && member->name == volume) return added;
    complete = complete && added.ok();
  }
  return Json{{"volume", volume}, {"epochs", epochs}, {"complete", complete}};
}

}  // namespace hexad::console
