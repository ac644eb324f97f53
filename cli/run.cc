#include "cli/run.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/hosts/subcommands.h"
#include "cli/interrupt.h"
#include "cli/next_words.h"
#include "cli/report.h"
#include "cli/session.h"
#include "cli/started_processes.h"
#include "cli/suggest.h"
#include "cli/table.h"
#include "cli/verbs/help.h"
#include "cli/verbs/verbs.h"
#include "process/command_line.h"
#include "process/messages/explain.h"
#include "proto/version_text.h"
#include "servers/engines/engine.h"

namespace hexad::cli {
namespace {

using std::string_literals::operator""s;

constexpr char kDirVariable[] = "HEXAD_DIR";

// The verb (and its sub-verb) that was recognised before parsing failed.
const CLI::App* DeepestParsed(const CLI::App& app) {
  const CLI::App* at = &app;
  while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
  return at;
}

std::string PathOf(const CLI::App* app) {
  const CLI::App* parent = app->get_parent();
  return parent == nullptr ? "hexad" : absl::StrCat(PathOf(parent), " ", app->get_name());
}

std::vector<std::string> FlagsOf(const CLI::App* app) {
  std::vector<std::string> flags;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
    }
  }
  return flags;
}

std::vector<std::string> VerbsOf(const CLI::App* app) {
  std::vector<std::string> verbs;
  for (const CLI::App* verb :
       app->get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); })) {
    verbs.push_back(verb->get_name());
  }
  return verbs;
}

// The first word that nothing took: an unknown flag, an unknown verb, or one word too many.
std::string DescribeStray(const CLI::App* at, const std::vector<std::string>& stray) {
  if (stray.empty()) return "";
  if (stray[0].empty()) return "unexpected empty argument; is a shell variable unset?";
  const std::string word = std::vector<std::string>(absl::StrSplit(stray[0], '='))[0];
  const bool flag = absl::StartsWith(word, "-");
  std::string meant = flag ? NearestFlag(word, FlagsOf(at))
                           : SubcommandFor(at->get_parent() == nullptr ? "" : at->get_name(), word);
  if (meant.empty() && !flag) meant = Nearest(word, VerbsOf(at));
  return absl::StrCat(flag ? "unknown flag " : "unexpected argument ", word,
                      meant.empty() ? "" : absl::StrCat(": did you mean ", meant, "?"));
}

// Server options may contain a password, and every user can read a process's arguments.
void HideServerOptions(const CLI::App& app, int argc, char** argv) {
  const auto is_chosen = [&app](const servers::Engine& engine) {
    return app.got_subcommand(engine.name);
  };
  if (std::ranges::none_of(servers::AllEngines(), is_chosen)) return;
  bool is_option = false;
  for (int i = 1; i < argc; ++i) {
    if (is_option) std::fill_n(argv[i], std::strlen(argv[i]), ' ');
    is_option = is_option || argv[i] == "--"s;
  }
}

// Parsing has not got as far as the flag, perhaps.
bool AsksForJson(int argc, char** argv) {
  return std::any_of(argv, argv + argc, [](const char* word) { return word == "--json"s; });
}

// Without the words that only say where the cluster is, and how to print.
std::vector<std::string> WhatIsAsked(int argc, char** argv) {
  std::vector<std::string> asked;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (word == "--dir") {
      ++i;
    } else if (word != "--json" && !absl::StartsWith(word, "--dir=")) {
      asked.push_back(word);
    }
  }
  return asked;
}

// `hexad snapshot shop NAME` is `hexad snapshot create shop NAME`.
std::vector<std::string> WithImpliedSubcommand(std::vector<std::string> words,
                                               const std::vector<std::string>& asked) {
  constexpr std::array kExplicit = {"create", "list", "drop", "--help", "-h"};
  if (asked.size() < 2 || asked[0] != "snapshot" || std::ranges::count(kExplicit, asked[1]) > 0)
    return words;
  auto verb = words.begin();
  while (*verb != "snapshot") verb += *verb == "--dir" ? 2 : 1;
  words.insert(std::next(verb), "create");
  return words;
}

// `hexad help clone` is `hexad clone --help`, and `hexad version` is `hexad --version`.
std::vector<std::string> WordsToParse(int argc, char** argv) {
  std::vector<std::string> asked = WhatIsAsked(argc, argv);
  if (asked.empty() || (asked[0] != "help" && asked[0] != "version")) {
    return WithImpliedSubcommand({argv + 1, argv + argc}, asked);
  }
  asked.push_back("--" + asked[0]);
  asked.erase(asked.begin());
  return asked;
}

// These may run for ever, and have nothing to finish once their reader has left.
bool OnlyPrints(const CLI::App& app) {
  return std::ranges::any_of(std::array{"logs", "status", "sql", "sqlite"},
                             [&app](const char* name) { return app.got_subcommand(name); });
}

int ReportParseError(const CLI::App& app, const CLI::ParseError& error, const Session& session) {
  const CLI::App* at = DeepestParsed(app);
  if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success)) {
    return app.exit(error);  // --help and --version
  }
  const bool lacks_subcommand =
      at->get_require_subcommand_min() > 0 && app.remaining(true).empty() &&
      error.get_exit_code() == static_cast<int>(CLI::ExitCodes::RequiredError);
  if (lacks_subcommand && session.json) {
    return Report(session,
                  process::WrongUsage({error.what(), "one of " + absl::StrJoin(VerbsOf(at), ", "),
                                       PathOf(at) + " --help"}));
  }
  if (lacks_subcommand) {
    std::cerr << app.help();  // CLI11 gives that of `at`
    return static_cast<int>(process::ExitCode::kUsage);
  }
  const std::string described = DescribeStray(at, app.remaining(true));
  return Report(session, process::WrongUsage({described.empty() ? error.what() : described, "",
                                              PathOf(at) + " --help"}));
}

// Nothing that a library throws ends the process.
absl::Status RunVerb(const Session& session) {
  try {
    return session.run();
  } catch (const std::exception& error) {
    return process::Failed(
        absl::StatusCode::kInternal,
        {"the command failed unexpectedly", error.what(), process::Command({"doctor"})});
  }
}

// A verb ends by itself, or because it did not notice an interruption in time: whichever is later
// does not return from here.
void TakeLastWord() {
  static std::atomic_flag taken;
  if (!taken.test_and_set()) return;
  while (true) pause();
}

int RunToTheEnd(const Session& session, Started ends_with_it) {
  EndWhenInterrupted([json = session.json, ends_with_it] {
    TakeLastWord();
    KillStarted(ends_with_it);
    SayInterrupted(json);
    _exit(static_cast<int>(process::ExitCode::kFailed));
  });
  const absl::Status ended = RunVerb(session);
  TakeLastWord();
  if (!Interrupted()) return Report(session, ended);
  // What is still under way is not waited for.
  _exit(Report(session, ended.ok() ? ended : AsInterrupted(ended)));
}

// `hexad __complete WORD...`, which the shells' completion asks: a line for each word, and what it does.
int SayNextWords(const CLI::App& app, const std::vector<std::string>& typed) {
  for (const NextWord& next : NextWords(app, typed)) {
    std::cout << next.word << '\t' << next.what << '\n';
  }
  return static_cast<int>(process::ExitCode::kDone);
}

}  // namespace

void DeclareCommandLine(CLI::App& app, Session& session) {
  app.name("hexad");
  UseGroupedHelp(app);
  app.add_option("--dir", session.dir, "Cluster directory")
      ->envname(kDirVariable)
      ->capture_default_str();
  app.add_flag("--json", session.json, "Print one JSON object to stdout instead of text");
  app.set_version_flag("--version", "hexad " + proto::VersionText());
  app.fallthrough();  // and so these options may also follow the verb
  app.require_subcommand(1);
  AddAllVerbs(app, session);
}

int Run(int argc, char** argv) {
  CLI::App app("An Aurora-style storage volume: six copies in three zones, from one command");
  Session session;
  session.colour = ShowsColour(STDOUT_FILENO);
  session.progress = isatty(STDERR_FILENO) != 0;
  session.argv = WhatIsAsked(argc, argv);
  DeclareCommandLine(app, session);
  if (argc > 1 && argv[1] == "__complete"s) return SayNextWords(app, {argv + 2, argv + argc});
  // `hexad up | head` must finish its work. Unlike SIG_IGN, a handler does not pass to other programs.
  const auto inherited = std::signal(SIGPIPE, [](int) {});
  try {
    process::ParseCommandLine(app, WordsToParse(argc, argv));
  } catch (const CLI::ParseError& error) {
    session.json = AsksForJson(argc, argv);
    return ReportParseError(app, error, session);
  }
  HideServerOptions(app, argc, argv);
  if (OnlyPrints(app)) std::signal(SIGPIPE, inherited);
  const char* const variable = std::getenv(kDirVariable);
  if (variable != nullptr && *variable == '\0' && app.count("--dir") == 0) {
    return Report(session, process::WrongUsage({"HEXAD_DIR is empty", "", "set it, or unset it"}));
  }
  // Commands name the directory unless it is .hexad, which the variable would override.
  process::SuggestCommandsFor(variable != nullptr && session.dir == ".hexad" ? "./.hexad"
                                                                             : session.dir);
  SuggestHostCommands(session.dir);
  if (const absl::Status runs = CheckRunsOnHosts(app, session.dir); !runs.ok()) {
    return Report(session, runs);
  }
  // After a signal, these need time to stop a server, to store the last commits, or to clean up.
  if (app.got_subcommand("serve") || app.got_subcommand("runner") || app.got_subcommand("chaos")) {
    WatchForInterrupt();
    return Report(session, RunVerb(session));
  }
  // A cluster that is half up is of no use; what other verbs start of it stays.
  return RunToTheEnd(session, app.got_subcommand("up") ? Started::kAll : Started::kHelpers);
}

}  // namespace hexad::cli
