#include "cli/data_folders.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using launcher::ProcessNames;

using FolderAnswer = process::ProgramResult;

// What the storage node's program says of a folder.
FolderAnswer Ask(const launcher::Launcher& launcher, std::string question, std::string folder) {
  return process::RunProgram(
      {launcher.options().bin_dir + "/hexad-storage-node", std::move(question), std::move(folder)});
}

absl::StatusOr<ProcessNames> NodesOf(const launcher::Launcher& launcher,
                                     const std::vector<std::string>& targets) {
  const bool all = targets == std::vector<std::string>{"all"};
  ProcessNames nodes;
  for (const launcher::NodeRecord& node : launcher.record().nodes) {
    if (all ? !WhyRefused(launcher, node.id).empty()
            : std::ranges::find(targets, node.id) != targets.end()) {
      nodes.push_back(node.id);
    }
  }
  if (!all && nodes.size() != targets.size()) {
    return process::WrongUsage({absl::StrCat("no such nodes: ", absl::StrJoin(targets, ", ")),
                                "list each node once (n1 n2), or use all",
                                process::Command({"status"})});
  }
  return nodes;
}

}  // namespace

std::string WhyRefused(const launcher::Launcher& launcher, const std::string& node) {
  const FolderAnswer reason = Ask(launcher, "--why-stopped", launcher.dir().data_folder(node));
  return reason.ok ? reason.text : "";
}

absl::Status AcceptDataFolders(const Session& session, const launcher::Launcher& launcher,
                               const std::vector<std::string>& targets) {
  ASSIGN_OR_RETURN(const auto nodes, NodesOf(launcher, targets));
  nlohmann::ordered_json folders = nlohmann::ordered_json::array();
  ProcessNames lost;
  for (const std::string& node : nodes) {
    const FolderAnswer answer = Ask(launcher, "--give-back", launcher.dir().data_folder(node));
    if (!answer.ok) lost.push_back(node);
    session.Say(absl::StrCat(node, ": ", answer.text));
    folders.push_back({{"node", node}, {"accepted", answer.ok}, {"found", answer.text}});
  }
  if (session.json) session.Print({{"folders", folders}});
  if (nodes.empty()) session.Say("no node needs its data verified");
  if (lost.empty()) {
    if (!nodes.empty())
      session.Say("data verified and accepted.  Next: " + process::Command({"up"}));
    return absl::OkStatus();
  }
  return process::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat("not accepted: ", absl::StrJoin(lost, ", ")),
       "a data directory is accepted only if it is fully readable and has every acknowledged write",
       absl::StrCat("if the directory is damaged: ", process::Command({"wipe", lost.front()}),
                    " (rebuilds it from its peers)")});
}

}  // namespace hexad::cli
