#include "cli/verbs/inner_verb.h"

#include <CLI/CLI.hpp>
#include <exception>

#include "cli/hosts/subcommands.h"
#include "cli/session.h"
#include "cli/verbs/verbs.h"
#include "process/command_line.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

absl::Status Parse(CLI::App& app, std::vector<std::string> words) {
  try {
    process::ParseCommandLine(app, std::move(words));
  } catch (const CLI::ParseError& error) {
    return process::WrongUsage({error.what(), "", ""});
  }
  return absl::OkStatus();
}

}  // namespace

console::VerbEnd RunInnerVerb(const std::string& dir, const std::vector<std::string>& words) {
  CLI::App app;
  Session session;
  session.dir = dir;
  session.json = true;
  session.argv = words;
  console::VerbEnd end;
  session.hear = [&end](const std::string& line) { end.lines.push_back(line); };
  app.require_subcommand(1);
  AddAllVerbs(app, session);
  end.status = Parse(app, words);
  if (end.status.ok()) end.status = CheckRunsOnHosts(app, dir);
  if (!end.status.ok()) return end;
  try {
    end.status = session.run();
  } catch (const std::exception& error) {
    end.status = process::Failed(absl::StatusCode::kInternal,
                                 {"the command failed unexpectedly", error.what(), ""});
  }
  end.printed = session.Take();
  return end;
}

}  // namespace hexad::cli
