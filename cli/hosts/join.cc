// hexad join BUNDLE: installs this host's bundle, and starts its units.
#include "launcher/hosts/join.h"

#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/hosts/commands.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::Status RunJoin(const Session& session, const launcher::JoinRequest& request) {
  ASSIGN_OR_RETURN(const auto joined, launcher::JoinHost(request));
  if (session.json) {
    session.Print({{"host", joined.host},
                   {"changed", joined.changed},
                   {"units", joined.units},
                   {"disabled", joined.disabled},
                   {"to_restart", joined.to_restart},
                   {"dry_run", request.dry_run}});
  }
  session.Say(absl::StrCat(joined.host, ": ", Count(joined.changed.size(), "file"),
                           request.dry_run ? " would change in " : " changed in ",
                           joined.directory));
  const bool applied = !request.dry_run && request.root.empty();
  session.Say((applied ? "enabled and started: " : "units to enable: ") +
              absl::StrJoin(joined.units, " "));
  if (!joined.disabled.empty()) {
    session.Say((applied ? "disabled and stopped: " : "units to disable: ") +
                absl::StrJoin(joined.disabled, " "));
  }
  if (!joined.to_restart.empty()) {
    session.Say("New options apply after a restart, one host at a time:  systemctl restart " +
                absl::StrJoin(joined.to_restart, " "));
  }
  return absl::OkStatus();
}

}  // namespace

void AddJoin(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("join", "Install this host's bundle and start its systemd units");
  auto request = std::make_shared<launcher::JoinRequest>();
  verb->add_option("BUNDLE", request->bundle, "HOST.tar, from the directory of hexad init")
      ->required();
  verb->add_option("--root", request->root,
                   "Only install the files, into DIR/etc/hexad; create no user and start no unit")
      ->type_name("DIR");
  verb->add_flag("--force", request->force,
                 "Accept a bundle of another cluster or host, or of an old directory");
  verb->add_flag("--dry-run", request->dry_run,
                 "Check the bundle and show the changes; change nothing");
  verb->callback([&session, request] {
    session.run = [&session, request] { return RunJoin(session, *request); };
  });
}

}  // namespace hexad::cli
