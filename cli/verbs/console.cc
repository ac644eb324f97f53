// hexad console [VOLUME]: a live page on the cluster, until Ctrl-C.
#include "cli/console/console.h"

#include <poll.h>
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cli/console/browser.h"
#include "cli/interrupt.h"
#include "cli/verbs/inner_verb.h"
#include "cli/verbs/verbs.h"
#include "control/status/picture.h"
#include "launcher/look.h"
#include "launcher/machine/ports.h"
#include "launcher/plan_cluster.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr int kNoticeInterruptMillis = 250;

struct ConsoleOptions {
  console::Watched watched;
  std::optional<int> port;
  bool no_browser = false;
};

// A cluster that is down may have any volume: the page can start it.
absl::Status CheckExists(launcher::Launcher& launcher, const std::string& volume) {
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  const bool found = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name) !=
                     cluster.volumes.end();
  if (found || !control::CheckVolumesKnown(cluster).ok()) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kNotFound, {absl::StrCat("there is no volume ", volume),
                                                       "", process::Command({"volume", "list"})});
}

// Each cluster has a few ports for its consoles.
absl::StatusOr<std::unique_ptr<console::Console>> Start(const Session& session,
                                                        const ConsoleOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (const std::string& volume = options.watched.volume; !volume.empty()) {
    RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
    RETURN_IF_ERROR(CheckExists(*launcher, volume));
  }
  int port = options.port.value_or(0);
  const int block = launcher->record().port_block;
  const bool in_block = !options.port.has_value() && !launcher->record().on_hosts();
  for (int i = 0; in_block && port == 0 && i < launcher::kConsolePorts; ++i) {
    if (launcher::PortIsFree(launcher::ConsolePort(block, i)))
      port = launcher::ConsolePort(block, i);
  }
  console::Watched watched = options.watched;
  // A probe is written for one schema.
  if (watched.volume.empty() && !watched.probe.empty()) watched.volume = launcher->record().volume;
  console::RunVerb run;
  if (!watched.look) {
    run = [dir = session.dir](const auto& words) { return RunInnerVerb(dir, words); };
  }
  return console::Console::Start(*launcher, std::move(watched), std::move(run), port);
}

// Until Ctrl-C, or until the cluster was wiped.
absl::Status AwaitEnd(launcher::ClusterDir dir) {
  const auto file_id = [&dir] {
    struct stat file{};
    return stat(dir.topology_file().c_str(), &file) == 0 ? file.st_ino : 0;
  };
  for (ino_t seen = file_id(); !Interrupted();) {
    poll(nullptr, 0, kNoticeInterruptMillis);  // a signal ends it
    if (file_id() == seen) continue;
    RETURN_IF_ERROR(dir.Reload());
    seen = file_id();
  }
  return absl::OkStatus();
}

absl::Status RunConsole(const Session& session, const ConsoleOptions& options) {
  const auto console = Start(session, options);
  if (!console.ok()) return console.status();
  ASSIGN_OR_RETURN(auto dir, launcher::ClusterDir::Open(session.dir));
  if (session.json) {
    session.Print({{"url", (*console)->Url()}});
    session.Flush();
  }
  session.Say(absl::StrCat(
      "The console is at  ", (*console)->Url(), "\nAnyone with this URL can ",
      dir.record().on_hosts() ? "backtrack the cluster's volumes" : "stop the cluster's processes",
      ". Press Ctrl-C to exit."));
  // Whoever has no desktop opens the printed address elsewhere.
  absl::StatusOr<console::BrowserPage> browser = absl::CancelledError("not wanted");
  if (!options.no_browser && session.colour) {
    browser = console::BrowserPage::Open((*console)->Url(), session.dir);
  }
  return AwaitEnd(std::move(dir));
}

}  // namespace

void AddConsole(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("console", "Open a web console to watch the cluster and inject faults");
  auto options = std::make_shared<ConsoleOptions>();
  verb->add_option("VOLUME", options->watched.volume,
                   "Volume to show first (default: the busiest)");
  verb->add_option("--port", options->port, "Port on 127.0.0.1; 0 picks a free one")
      ->check(CLI::Range(0, 65'535));
  verb->add_option("--probe", options->watched.probe,
                   "SQL query to show for each point in time (default: the row count)");
  verb->add_flag("--no-browser", options->no_browser, "Print the URL without opening a browser");
  verb->add_flag("--look", options->watched.look, "Read-only mode: the page cannot run commands");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunConsole(session, *options); };
  });
}

}  // namespace hexad::cli
