#include "cli/mirror/commands.h"

#include <CLI/CLI.hpp>
#include <memory>

#include "launcher/plan_cluster.h"

namespace hexad::cli {

void AddMirror(CLI::App& app, Session& session) {
  CLI::App* mirror =
      app.add_subcommand("mirror", "Follow a volume of another cluster, and take over from it");
  mirror->require_subcommand(1);
  const auto arguments = std::make_shared<MirrorArguments>();
  const auto add = [&](const char* name, const char* description, auto run) {
    CLI::App* command = mirror->add_subcommand(name, description);
    command->fallthrough();
    command->add_option("VOLUME", arguments->volume, "Volume name, the same in both clusters")
        ->required();
    command->callback([&session, arguments, run] {
      session.run = [&session, arguments, run] {
        absl::Status named = launcher::CheckVolumeName(arguments->volume);
        return named.ok() ? run(session, *arguments) : named;
      };
    });
    return command;
  };

  CLI::App* start =
      add("start", "Make the volume a mirror of the other cluster's primary", RunMirrorStart);
  CLI::Option* from =
      start
          ->add_option("--from", arguments->from,
                       "The primary's cluster directory or cluster file (default: as before)")
          ->type_name("PATH");
  start->add_option("--tls", arguments->tls_dir, "ca.crt, tls.crt and tls.key for a cluster file")
      ->type_name("DIR")
      ->needs(from);
  start->add_flag("--no-wait", arguments->no_wait, "Return before the first copy is finished");
  start->add_flag("--force", arguments->force,
                  "Demote this cluster's primary, although its mirroring was stopped");

  add("stop", "Stop mirroring in both clusters; the mirror stays readable", RunMirrorStop);

  CLI::App* hand_over =
      add("switch", "Make this mirror the primary, and the primary its mirror; no commit is lost",
          RunMirrorSwitch);
  hand_over
      ->add_option("--timeout", arguments->timeout, "How long to wait for the mirror to catch up")
      ->capture_default_str();

  CLI::App* promote =
      add("promote", "Make this mirror a primary, after its primary was lost", RunMirrorPromote);
  promote->add_flag("--force", arguments->force, "Proceed although commits may be lost");

  for (CLI::App* command : {hand_over, promote}) {
    CLI::Option* port =
        command
            ->add_option("--port", arguments->port,
                         "Port of the database server (default: as before, if free)")
            ->check(CLI::Range(1, 65535));
    command->add_flag("--no-server", arguments->no_server, "Do not start the database server")
        ->excludes(port);
  }
}

}  // namespace hexad::cli
