// hexad history VOLUME [--svg FILE]: the epoch tree.
#include <algorithm>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/bench/report_page.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/history_times.h"
#include "cli/history_tree.h"
#include "cli/past.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "cli/verbs/volume_retain.h"
#include "control/snapshots.h"
#include "control/status/ancestry.h"
#include "control/status/picture.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/look.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;

nlohmann::ordered_json TimeJson(int64_t time_us) {
  if (time_us == 0) return nullptr;
  return TimeText(time_us);
}

// The volume that a timeline belongs to; null for one that was dropped.
nlohmann::ordered_json VolumeJson(const control::ClusterStatus& cluster, uint64_t timeline) {
  const auto volume =
      std::ranges::find(cluster.volumes, timeline, &control::VolumePicture::timeline);
  if (volume == cluster.volumes.end()) return nullptr;
  return volume->name;
}

nlohmann::ordered_json EpochJson(const EpochNode& node, const control::ClusterStatus& cluster) {
  nlohmann::ordered_json json{{"epoch", node.epoch},
                              {"volume", VolumeJson(cluster, node.timeline)},
                              {"how", NameOf(node.how)},
                              {"began_time", TimeJson(node.began_us)},
                              {"ended_time", TimeJson(node.ended_us)},
                              {"first_lsn", node.first_lsn},
                              {"last_lsn", node.last_lsn},
                              {"forked_at", node.forked_at},
                              {"forked_at_time", TimeJson(node.forked_at_us)},
                              {"visible", node.visible_to.has_value()}};
  if (node.visible_to.has_value()) json["visible_to"] = *node.visible_to;
  if (node.left_by > 0) json["left_by"] = node.left_by;
  return json;
}

// A list, because a tree would nest deeper with each restart.
nlohmann::ordered_json EpochsJson(const EpochNode& root, const control::ClusterStatus& cluster) {
  nlohmann::ordered_json epochs = nlohmann::ordered_json::array();
  std::map<const EpochNode*, uint32_t> parents;
  ForEach(root, [&](const EpochNode& node) {
    for (const EpochNode& child : node.children) parents[&child] = node.epoch;
    epochs.push_back(EpochJson(node, cluster));
    epochs.back()["parent"] = nullptr;
    if (&node != &root) epochs.back()["parent"] = parents.at(&node);
  });
  return epochs;
}

nlohmann::ordered_json ClonesJson(control::VolumeView& view,
                                  const control::ClusterStatus& cluster) {
  nlohmann::ordered_json clones = nlohmann::ordered_json::array();
  const auto own =
      std::ranges::find(cluster.volumes, view.state().name(), &control::VolumePicture::name);
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (own == cluster.volumes.end() || !IsCloneOf(volume, *own)) continue;
    // LSNs repeat across timelines.
    const bool is_datable = volume.parent_timeline == view.state().timeline();
    clones.push_back(
        {{"name", volume.name},
         {"forked_at", volume.forked_at},
         {"forked_at_time", TimeJson(is_datable ? TimeAt(view, volume.forked_at) : 0)}});
  }
  return clones;
}

nlohmann::ordered_json BranchesJson(const std::vector<HiddenBranch>& branches) {
  nlohmann::ordered_json json = nlohmann::ordered_json::array();
  for (const HiddenBranch& branch : branches) {
    json.push_back({{"left_by", branch.left_by},
                    {"last_lsn", branch.last_lsn},
                    {"last_time", TimeJson(branch.last_us)},
                    {"first_time", TimeJson(branch.first_us)},
                    {"forked_at", branch.forked_at},
                    {"forked_at_time", TimeJson(branch.forked_at_us)}});
  }
  return json;
}

void PrintBranches(const std::vector<HiddenBranch>& branches, const std::string& volume) {
  if (!branches.empty()) std::cout << "\nHidden branches, the most recently left first:\n";
  for (const HiddenBranch& branch : branches) {
    v1::Commit last;
    last.set_lsn(branch.last_lsn);
    last.set_time_us(branch.last_us);
    std::cout << "  as of " << CommitText(last) << ", left by epoch " << branch.left_by;
    if (branch.first_us != 0 && branch.first_us < branch.last_us) {
      std::cout << ", " << Seconds(static_cast<double>(branch.last_us - branch.first_us) / 1e6)
                << " of commits hidden";
    }
    std::cout << "\n    Return:  "
              << process::Command({"backtrack", volume, "--to", absl::StrCat(branch.last_lsn)})
              << "\n";
  }
}

void PrintJson(const Session& session, launcher::Launcher& launcher, control::VolumeView& view,
               const DatedHistory& dated) {
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  const v1::VolumeState& state = view.state();
  const v1::History& history = state.history();
  const v1::Commit oldest = OldestCommit(view);
  session.Print({{"volume", state.name()},
                 {"vdl", state.vdl()},
                 {"can_go_back_to", oldest.lsn() == 0 ? history.retained_from() : oldest.lsn()},
                 {"can_go_back_to_time", TimeJson(oldest.time_us())},
                 {"retention_window_ms", history.retention_window_ms()},
                 {"retention_log_bytes", ShownLogLimit(history.retention_log_bytes())},
                 {"log_limited", history.is_log_limited()},
                 {"clones", ClonesJson(view, cluster)},
                 {"branches", BranchesJson(dated.branches)},
                 {"epochs", EpochsJson(dated.root, cluster)}});
}

// Each move numbers the epochs from 0 again, and only snapshots lead to the earlier ones.
EpochNode OwnEpochs(const EpochNode& root, uint64_t timeline) {
  const EpochNode* first = nullptr;
  ForEach(root, [&](const EpochNode& node) {
    if (first == nullptr && node.timeline == timeline) first = &node;
  });
  return first != nullptr ? *first : root;
}

absl::Status WriteSvg(const std::string& file, const EpochNode& root, const std::string& volume) {
  std::ofstream out(file);
  out << DrawSvg(root, absl::StrCat("Volume ", volume));
  out.close();
  if (out) return absl::OkStatus();
  return Failed(absl::StatusCode::kUnavailable,
                {absl::StrCat("cannot write the diagram to ", file), "", ""});
}

absl::Status RunHistory(const Session& session, const std::string& volume, const std::string& svg) {
  if (absl::Status named = launcher::CheckVolumeName(volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto view = control::VolumeView::Of(launcher->cluster(), volume);
  if (!view.ok()) return view.status();
  const v1::VolumeState& state = view->state();
  ASSIGN_OR_RETURN(const auto entry, control::FindVolume(launcher->cluster(), volume));
  DatedHistory dated = DateHistory(*view);
  if (entry.policy.moved_to == entry.timeline) dated.root = OwnEpochs(dated.root, state.timeline());
  if (!svg.empty()) {
    if (absl::Status status = WriteSvg(svg, dated.root, volume); !status.ok()) return status;
  }
  ASSIGN_OR_RETURN(const auto snapshots, control::SnapshotsOf(launcher->cluster(), entry.id()));
  if (session.json) {
    PrintJson(session, *launcher, *view, dated);
    session.Add("snapshots", SnapshotsJson(snapshots));
    session.Add("events", EventsJson(entry.policy));
    return absl::OkStatus();
  }
  const v1::Commit oldest = OldestCommit(*view);
  std::cout << "Volume " << volume << "   VDL " << Thousands(state.vdl());
  if (oldest.lsn() != 0) std::cout << "   can backtrack to " << CommitText(oldest);
  if (state.history().is_log_limited()) std::cout << "   shortened by the log limit";
  std::cout << "\n";
  for (const std::string& line : DrawText(dated.root)) std::cout << line << "\n";
  PrintBranches(dated.branches, volume);
  if (!snapshots.empty()) PrintSnapshots(snapshots, session.colour, std::cout << "\n");
  PrintEvents(entry.policy, std::cout);
  if (!svg.empty()) std::cout << "diagram written to " << svg << "\n";
  return absl::OkStatus();
}

}  // namespace

void AddHistory(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("history", "Show a volume's epochs, hidden branches and snapshots");
  auto volume = std::make_shared<std::string>();
  auto svg = std::make_shared<std::string>();
  verb->add_option("VOLUME", *volume, "Volume name")->required();
  verb->add_option("--svg", *svg, "Also write the tree to this SVG file")->check(WhyNotReplaceable);
  verb->callback([&session, volume, svg] {
    session.run = [&session, volume, svg] { return RunHistory(session, *volume, *svg); };
  });
}

}  // namespace hexad::cli
