#include "cli/console/command_runner.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/console/clock.h"
#include "cli/console/command_words.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

std::vector<std::string> With(std::vector<std::string> words, const char* flag) {
  words.emplace_back(flag);
  return words;
}

// A command to type on the page, which takes no --dir.
std::string OnThePage(const std::vector<std::string>& words) {
  return absl::StrCat("hexad ", absl::StrJoin(words, " "));
}

}  // namespace

absl::Status CommandRunner::CheckConsent(const AllowedCommand& command, Clock::time_point now) {
  std::erase_if(told_, [now](const auto& told) { return now - told.second > kConsent; });
  const bool needs_consent = command.force || command.words[0] == "wipe";
  if (!needs_consent || told_.contains(command.words)) return absl::OkStatus();
  return process::Refused(
      {absl::StrCat(command.words[0], command.force ? " --force" : "", " was not run"),
       absl::StrCat("what it costs was not asked within the last ", kConsent.count(), " s"),
       absl::StrCat("ask first: ", OnThePage(With(command.words, "--dry-run")))});
}

absl::Status CommandRunner::CheckDrop(const AllowedCommand& command) {
  const std::string& name = command.words[2];
  const VolumeMark made = ground_.clones.at(name);
  ASSIGN_OR_RETURN(const auto found, find_(name));
  const std::string what = absl::StrCat("volume ", name, " was not dropped");
  if (found.timeline != made.timeline) {
    return process::Refused(
        {what, "the clone that this console made is gone, and another volume has its name",
         absl::StrCat("type it into a terminal: ", process::Command(command.words))});
  }
  if (command.force || found.vdl == made.vdl) return absl::OkStatus();
  return process::Refused(
      {what, "it has changed since it was cloned",
       absl::StrCat("to override: ", OnThePage(With(command.words, "--force")))});
}

absl::Status CommandRunner::CheckServer(const AllowedCommand& command) const {
  const std::string& engine = command.words[0];
  const std::string& name = command.words[1];
  ASSIGN_OR_RETURN(const auto found, find_(name));
  if (found.clone_engine == engine) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kPermissionDenied,
      {absl::StrCat("volume ", name, " is not a local clone of a ", engine, " volume"),
       "the console starts and stops servers only on those",
       absl::StrCat("type it into a terminal: ", process::Command(command.words))});
}

void CommandRunner::Note(const AllowedCommand& command, bool dry_run, Clock::time_point now) {
  const std::vector<std::string>& words = command.words;
  if (dry_run) {
    if (command.dry_run) told_[words] = now;
    return;
  }
  if (words[0] == "clone") {
    const auto made = find_(words[2]);
    if (!made.ok()) return;  // then it cannot be dropped from a page
    ground_.clones[words[2]] = *made;
    own_runs_.Cloned(made->timeline);
  }
  if (words[0] == "volume") ground_.clones.erase(words[2]);
}

VerbEnd CommandRunner::RunNow(const std::vector<std::string>& words) {
  own_runs_.Began(words, NowMillis());
  VerbEnd end = run_(words);
  own_runs_.Ended(NowMillis());
  return end;
}

absl::StatusOr<nlohmann::ordered_json> CommandRunner::Run(const std::string& volume,
                                                          const std::vector<std::string>& argv,
                                                          bool dry_run, Clock::time_point now) {
  absl::MutexLock lock(&mutex_);
  ground_.volume = volume;
  ASSIGN_OR_RETURN(const auto command, Allow(argv, ground_));
  dry_run = dry_run || command.dry_run;

  VerbEnd end;
  if (!dry_run) {
    const bool drops = command.words[0] == "volume";
    absl::Status may = drops ? CheckDrop(command) : absl::OkStatus();
    if (may.ok()) may = CheckConsent(command, now);
    if (may.ok() && IsEngine(command.words[0])) may = CheckServer(command);
    if (!may.ok()) return may;
    // A clone that this console made is open in the compute, which counts as a writer.
    const bool force = command.force || drops;
    std::vector<std::string> words = force ? With(command.words, "--force") : command.words;
    // The page shows the filling, and takes other commands meanwhile.
    if (words[0] == "wipe") words.emplace_back("--no-wait");
    end = RunNow(words);
  } else if (command.can_run_dry) {
    end = run_(With(command.words, "--dry-run"));
  }
  if (end.status.ok()) Note(command, dry_run, now);
  return nlohmann::ordered_json{{"rc", static_cast<int>(process::ExitCodeOf(end.status))},
                                {"argv", argv},
                                {"dry_run", dry_run},
                                {"says", SaysOf(command.words, end)},
                                {"cost", dry_run ? CostOf(command.words, end) : nullptr},
                                {"undo", dry_run ? nullptr : UndoOf(command.words, end)}};
}

}  // namespace hexad::console
