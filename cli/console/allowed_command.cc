#include "cli/console/allowed_command.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

constexpr size_t kMostWordBytes = 200;  // of a word
constexpr absl::string_view kForce = "--force";
constexpr absl::string_view kDryRun = "--dry-run";

struct Rule {
  absl::string_view verb;
  size_t names;                              // words that are no options, behind the verb
  std::array<absl::string_view, 2> options;  // that take a value
  absl::string_view flag;                    // besides --force and --dry-run
  bool can_be_forced;
  bool can_run_dry;
};
constexpr std::array<Rule, 17> kRules{{
    {"kill", 1, {}, "", true, true},
    {"pause", 1, {}, "", true, true},
    {"resume", 1, {}, "", true, true},
    {"restart", 1, {}, "", true, true},
    {"wipe", 1, {}, "", false, true},  // never forced: the peers must be able to fill it again
    {"slow", 1, {"--disk", "--net"}, "", true, true},
    {"cut", 2, {}, "--one-way", true, true},
    {"heal", 0, {}, "", false, true},
    {"up", 0, {}, "", false, false},
    {"clone", 2, {"--at"}, "", false, false},
    {"backtrack", 1, {"--to"}, "", false, true},
    {"volume", 2, {}, "", true, true},
    // Only on a clone, which CommandRunner checks, and with the settings that it has saved.
    {"postgres", 1, {}, "--stop", false, false},
    {"mariadb", 1, {}, "--stop", false, false},
    {"mysql", 1, {}, "--stop", false, false},
    {"redis", 1, {}, "--stop", false, false},
    {"workload", 2, {}, "", false, false},  // the console's own: SqlWorkloads
}};

absl::Status Denied(const std::string& what, const std::string& next) {
  return process::Failed(absl::StatusCode::kPermissionDenied,
                         {what, "a page may only do what can be seen on it, and undone", next});
}

absl::Status NoSuchVerb(absl::string_view verb) {
  const std::string verbs = absl::StrJoin(kRules, ", ", [](std::string* out, const Rule& rule) {
    absl::StrAppend(out, rule.verb == "volume" ? absl::string_view("volume drop") : rule.verb);
  });
  return Denied(
      verb.empty() ? "no command was given" : absl::StrCat("the console does not run ", verb),
      absl::StrCat("it runs ", verbs, "; type all else into a terminal"));
}

// Letters of any language, and no byte that a terminal or a file's line would take for something
// else.
bool IsPlain(absl::string_view word) {
  return !word.empty() && word.size() <= kMostWordBytes &&
         std::ranges::none_of(word, [](unsigned char c) { return std::iscntrl(c) != 0; });
}

class Reader {
 public:
  Reader(const Rule& rule, const std::vector<std::string>& argv) : rule_(rule), argv_(argv) {}

  absl::StatusOr<AllowedCommand> Read() {
    command_.words.emplace_back(rule_.verb);
    command_.can_run_dry = rule_.can_run_dry;
    for (at_ = 1; at_ < argv_.size(); ++at_) {
      RETURN_IF_ERROR(Take(argv_[at_]));
    }
    if (names_ == rule_.names) return std::move(command_);
    return process::WrongUsage(
        {absl::StrCat(rule_.verb, " takes ", rule_.names, " names, not ", names_), "",
         process::Command({std::string(rule_.verb), "--help"})});
  }

 private:
  absl::Status Take(const std::string& word) {
    if (!IsPlain(word)) return Denied("a word of the command is empty, too long, or no text", "");
    if (!absl::StartsWith(word, "-")) {
      ++names_;
      command_.words.push_back(word);
      return absl::OkStatus();
    }
    if (word == kForce && rule_.can_be_forced) {
      command_.force = true;
      return absl::OkStatus();
    }
    if (word == kDryRun && rule_.can_run_dry) {
      command_.dry_run = true;
      return absl::OkStatus();
    }
    if (word == rule_.flag) {
      command_.words.push_back(word);
      return absl::OkStatus();
    }
    return TakeOption(word);
  }

  absl::Status TakeOption(const std::string& word) {
    const size_t equals = word.find('=');
    const std::string option = word.substr(0, equals);
    if (std::ranges::find(rule_.options, option) == rule_.options.end()) {
      return Denied(absl::StrCat("the console does not run ", rule_.verb, " with ", option),
                    "type the command into a terminal");
    }
    if (equals != std::string::npos) {
      command_.words.push_back(word);
      return absl::OkStatus();
    }
    ++at_;
    if (at_ == argv_.size() || !IsPlain(argv_[at_])) {
      return process::WrongUsage({absl::StrCat(option, " needs a value"), "", ""});
    }
    command_.words.push_back(absl::StrCat(option, "=", argv_[at_]));
    return absl::OkStatus();
  }

  const Rule& rule_;
  const std::vector<std::string>& argv_;
  size_t at_ = 0;
  size_t names_ = 0;
  AllowedCommand command_;
};

absl::Status CheckVolumes(const AllowedCommand& command, const Ground& ground) {
  const std::string& verb = command.words[0];
  if (verb == "workload" && command.words[1] != "start" && command.words[1] != "stop") {
    return Denied(absl::StrCat("the console does not run workload ", command.words[1]),
                  absl::StrCat("type workload start ", ground.volume));
  }
  if (verb == "clone" || verb == "backtrack" || verb == "workload") {
    const std::string& volume = command.words[verb == "workload" ? 2 : 1];
    if (volume == ground.volume) return absl::OkStatus();
    return Denied(absl::StrCat("this console shows volume ", ground.volume, ", not ", volume),
                  absl::StrCat("start one for it: ", process::Command({"console", volume})));
  }
  if (IsEngine(verb) && command.words[1] == "--stop") {
    return process::WrongUsage({"the volume comes before --stop", "", ""});
  }
  if (verb != "volume") return absl::OkStatus();
  if (command.words[1] != "drop") return NoSuchVerb(absl::StrCat("volume ", command.words[1]));
  if (ground.clones.contains(command.words[2])) return absl::OkStatus();
  return Denied(
      absl::StrCat("volume ", command.words[2], " is no clone that this console has made"),
      absl::StrCat("type it into a terminal: ",
                   process::Command({"volume", "drop", command.words[2]})));
}

}  // namespace

bool IsEngine(std::string_view verb) {
  return verb == "postgres" || verb == "mariadb" || verb == "mysql" || verb == "redis";
}

absl::StatusOr<AllowedCommand> Allow(const std::vector<std::string>& argv, const Ground& ground) {
  const absl::string_view verb = argv.empty() ? absl::string_view() : argv[0];
  const auto rule = std::ranges::find(kRules, verb, &Rule::verb);
  if (rule == kRules.end()) return NoSuchVerb(IsPlain(verb) ? verb : absl::string_view());
  auto command = Reader(*rule, argv).Read();
  if (!command.ok()) return command.status();
  RETURN_IF_ERROR(CheckVolumes(*command, ground));
  return command;
}

}  // namespace hexad::console
