#include "cli/data_folders.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/machine/explain.h"

namespace hexad::cli {
namespace {

using launcher::ProcessNames;

struct FolderAnswer {
  bool ok = false;
  std::string text;
};

std::string ReadToEnd(int fd) {
  std::string text;
  std::array<char, 4096> bytes{};
  for (;;) {
    const ssize_t size = read(fd, bytes.data(), bytes.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return text;
    text.append(bytes.data(), static_cast<size_t>(size));
  }
}

// What the storage node's program says of a folder.
FolderAnswer Ask(const launcher::Launcher& launcher, std::string question, std::string folder) {
  std::string program = launcher.options().bin_dir + "/hexad-storage-node";
  std::array<char*, 4> arguments = {program.data(), question.data(), folder.data(), nullptr};
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0)
    return {false, "cannot create a pipe: too many open files?"};
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, pipe[1], STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, pipe[1], STDERR_FILENO);
  pid_t process = 0;
  const int failed =
      posix_spawn(&process, program.c_str(), &files, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&files);
  close(pipe[1]);
  FolderAnswer answer;
  if (failed == 0) {
    answer.text = std::string(absl::StripAsciiWhitespace(ReadToEnd(pipe[0])));
    int status = 0;
    while (waitpid(process, &status, 0) < 0 && errno == EINTR) {
    }
    answer.ok = WIFEXITED(status) && WEXITSTATUS(status) == 0;
  } else {
    answer.text = "cannot run " + program;
  }
  close(pipe[0]);
  return answer;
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
    return launcher::WrongUsage({absl::StrCat("no such nodes: ", absl::StrJoin(targets, ", ")),
                                 "list each node once (n1 n2), or use all",
                                 launcher::Command({"status"})});
  }
  return nodes;
}

}  // namespace

std::string WhyRefused(const launcher::Launcher& launcher, const std::string& node) {
  const FolderAnswer reason = Ask(launcher, "--why-stopped", launcher.dir().data_folder(node));
  return reason.ok ? reason.text : "";
}

ProcessNames CheckDataFolders(const launcher::Launcher& launcher,
                              const control::ClusterPicture& cluster, Findings& findings) {
  ProcessNames refused;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kDown) continue;
    const std::string reason = WhyRefused(launcher, node.id);
    if (reason.empty()) continue;
    refused.push_back(node.id);
    findings.push_back(
        {Severity::kProblem, node.id + " refuses to start on unverified data",
         absl::StrCat("it stopped after a failed write (", reason,
                      "), and its data has not been verified since"),
         absl::StrCat(launcher::Command({"doctor", "--accept", node.id}),
                      " (verifies the data and, if it is intact, allows the node to start), or ",
                      launcher::Command({"wipe", node.id}), " (rebuilds it from its peers)")});
  }
  return refused;
}

absl::Status AcceptDataFolders(const Session& session, const launcher::Launcher& launcher,
                               const std::vector<std::string>& targets) {
  const auto nodes = NodesOf(launcher, targets);
  if (!nodes.ok()) return nodes.status();
  nlohmann::ordered_json folders = nlohmann::ordered_json::array();
  ProcessNames lost;
  for (const std::string& node : *nodes) {
    const FolderAnswer answer = Ask(launcher, "--give-back", launcher.dir().data_folder(node));
    if (!answer.ok) lost.push_back(node);
    session.Say(absl::StrCat(node, ": ", answer.text));
    folders.push_back({{"node", node}, {"accepted", answer.ok}, {"found", answer.text}});
  }
  if (session.json) session.Print({{"folders", folders}});
  if (nodes->empty()) session.Say("no node needs its data verified");
  if (lost.empty()) {
    if (!nodes->empty())
      session.Say("data verified and accepted.  Next: " + launcher::Command({"up"}));
    return absl::OkStatus();
  }
  return launcher::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat("not accepted: ", absl::StrJoin(lost, ", ")),
       "a data directory is accepted only if it is fully readable and has every acknowledged write",
       absl::StrCat("if the directory is damaged: ", launcher::Command({"wipe", lost.front()}),
                    " (rebuilds it from its peers)")});
}

}  // namespace hexad::cli
