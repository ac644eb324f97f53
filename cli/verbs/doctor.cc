// hexad doctor: what is wrong with this folder, its processes, ports and limits; what to do.
#include "cli/doctor.h"

#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/data_folders.h"
#include "cli/format.h"
#include "cli/hosts/doctor_hosts.h"
#include "cli/table.h"
#include "cli/verbs/verbs.h"
#include "launcher/servers/diagnosis.h"
#include "process/messages/explain.h"
#include "process/value_syntax.h"

namespace hexad::cli {
namespace {

void PrintProblems(const control::Problems& problems, bool colour) {
  for (const process::Problem& problem : problems) {
    const Colour paint =
        problem.severity == process::Severity::kProblem ? Colour::kBad : Colour::kWarning;
    std::cout << Paint(control::NameOf(problem.severity), paint, colour) << ": " << problem.what
              << "\n";
    if (!problem.why.empty()) std::cout << "  why:  " << problem.why << "\n";
    if (!problem.next.empty()) std::cout << "  next: " << problem.next << "\n";
  }
  if (!problems.empty()) return;
  std::cout << "no problems found\n"
            << "stored pages were not read: nodes scrub them periodically. To check them now: "
            << process::Command({"verify", "VOLUME"}) << "\n";
}

absl::Status RunDoctor(const Session& session, const std::vector<std::string>& accept) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  const bool on_hosts = launcher->record().on_hosts();
  if (on_hosts && !accept.empty()) {
    return process::Refused(
        {"--accept cannot read a data directory on another host", "",
         "there: runuser -u hexad -- hexad-storage-node --give-back /var/lib/hexad/NODE && "
         "systemctl start hexad-node@NODE"});
  }
  if (!accept.empty()) return AcceptDataFolders(session, *launcher, accept);
  control::Problems problems = on_hosts ? ExamineHosts(*launcher) : Examine(*launcher);
  const launcher::ServerDiagnosis servers = launcher::DiagnoseServers(launcher->dir());
  control::AppendProblems(problems, servers.problems, servers.notes);
  if (session.json) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const process::Problem& problem : problems) {
      list.push_back({{"severity", control::NameOf(problem.severity)},
                      {"what", problem.what},
                      {"why", problem.why},
                      {"next", problem.next}});
    }
    session.Print({{"findings", list}});
  } else {
    PrintProblems(problems, session.colour);
  }
  const auto count =
      std::ranges::count(problems, process::Severity::kProblem, &process::Problem::severity);
  if (count == 0) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {Count(static_cast<uint64_t>(count), "problem") + " found", "", ""});
}

}  // namespace

void AddDoctor(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("doctor", "Diagnose problems and suggest fixes");
  auto accept = std::make_shared<std::vector<std::string>>();
  verb->add_option("--accept", *accept,
                   "Verify these nodes' data and, if it is intact, allow them to start")
      ->type_name("NODE...");
  verb->callback([&session, accept] {
    session.run = [&session, accept] {
      return RunDoctor(session,
                       accept->empty() ? *accept : process::SplitList(absl::StrJoin(*accept, " ")));
    };
  });
}

}  // namespace hexad::cli
