#include "servers/options/running_options.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/machine/identity.h"
#include "process/machine/run_program.h"
#include "process/read_file.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

// Only the mount's namespace has the volume. Returns the last line of the script's output.
absl::StatusOr<std::string> RunBesideServer(const Engine& engine, const RunningOptions& change) {
  const std::vector<std::string> words = process::ArgumentsOf(change.mount);
  const auto flag = std::ranges::find(words, "--dir");
  if (words.end() - flag < 2) return absl::UnavailableError("its mount has exited");
  ASSIGN_OR_RETURN(const auto script, CommandToServe(engine, change.serving));
  RETURN_IF_ERROR(RepeatOptions(engine, change.repeated, change.serving.recipe_dir));
  std::vector<std::string> command = {
      "/usr/bin/timeout", "--signal=KILL", "30",
      "/usr/bin/nsenter", "--mount",       absl::StrCat("--target=", change.mount)};
  if (geteuid() != 0) command.insert(command.end(), {"--user", "--preserve-credentials"});
  command.insert(command.end(), {"/usr/bin/env", "--chdir=" + flag[1]});
  command.insert(command.end(), script.begin(), script.end());
  const std::string output = process::RunProgram(command).text;
  return output.substr(output.rfind('\n') + 1);
}

}  // namespace

OptionResult ChangeRunningOptions(const Engine& engine, RunningOptions change) {
  // The server's own script and credentials must stay as they are.
  Serving& serving = change.serving;
  serving.recipe_dir += "/options";
  serving.secrets_dir.clear();
  serving.has_pool = false;
  serving.public_port = 0;
  serving.init_scripts.clear();
  serving.upgrade_version.clear();
  serving.task = change.may_reload ? "reload" : "check";
  const auto result = RunBesideServer(engine, change);
  const absl::Status refusal = RecipeRefusal(engine, serving);
  std::error_code ignored;  // the next change reuses the directory
  std::filesystem::remove_all(serving.recipe_dir, ignored);
  const std::string who = absl::StrCat(engine.title, " on volume ", serving.volume);
  if (absl::IsFailedPrecondition(refusal)) {
    process::Problem story = process::ProblemOf(refusal);
    story.what = who + " keeps running with its previous options";
    return {OptionState::kRefused, process::Failed(refusal.code(), story)};
  }
  const std::string line = result.value_or(std::string(result.status().message()));
  if (line == "reloaded") return {OptionState::kApplied};
  if (line == "restart") return {OptionState::kNeedRestart};
  return {OptionState::kNeedRestart,
          absl::UnavailableError(
              absl::StrCat(who, " restarts, because its options could not be tried while it runs: ",
                           line.empty() ? "that timed out or failed" : line))};
}

std::string RecipeVersion(const std::string& recipe_dir) {
  return std::string(
      absl::StripAsciiWhitespace(process::ReadFile(recipe_dir + "/version").value_or("")));
}

}  // namespace hexad::servers
