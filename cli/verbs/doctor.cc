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

void PrintFindings(const Findings& findings, bool colour) {
  for (const Finding& finding : findings) {
    const Colour paint = finding.severity == Severity::kProblem ? Colour::kBad : Colour::kWarning;
    std::cout << Paint(NameOf(finding.severity), paint, colour) << ": " << finding.what << "\n";
    if (!finding.why.empty()) std::cout << "  why:  " << finding.why << "\n";
    if (!finding.next.empty()) std::cout << "  next: " << finding.next << "\n";
  }
  if (!findings.empty()) return;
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
  Findings findings = on_hosts ? ExamineHosts(*launcher) : Examine(*launcher);
  const launcher::ServerDiagnosis servers = launcher::DiagnoseServers(launcher->dir());
  for (const process::Problem& problem : servers.problems) {
    findings.push_back({Severity::kProblem, problem.what, problem.why, problem.next});
  }
  for (const process::Problem& note : servers.notes) {
    findings.push_back({Severity::kNote, note.what, note.why, note.next});
  }
  if (session.json) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const Finding& finding : findings) {
      list.push_back({{"severity", NameOf(finding.severity)},
                      {"what", finding.what},
                      {"why", finding.why},
                      {"next", finding.next}});
    }
    session.Print({{"findings", list}});
  } else {
    PrintFindings(findings, session.colour);
  }
  const auto problems = std::ranges::count(findings, Severity::kProblem, &Finding::severity);
  if (problems == 0) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {Count(static_cast<uint64_t>(problems), "problem") + " found", "", ""});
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
                       accept->empty() ? *accept : process::SplitList(absl::StrJoin(*accept, ",")));
    };
  });
}

}  // namespace hexad::cli
