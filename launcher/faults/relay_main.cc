// hexad-relay: the network between the processes of a test cluster (relay.h). Started by the
// launcher; reads links and rules again at each SIGHUP, and says which it obeys in RULES.applied.
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "launcher/faults/link_rules.h"
#include "launcher/faults/relay.h"
#include "process/read_file.h"
#include "process/server_process.h"
#include "process/status_macros.h"
#include "process/users/own_filter.h"
#include "process/write_file.h"

namespace hexad::faults {
namespace {

constexpr int kFailed = 1;
constexpr int kWrongUsage = 2;

int Fail(const absl::Status& status) {
  std::fprintf(stderr, "hexad-relay: %s\n", std::string(status.message()).c_str());
  return kFailed;
}

absl::StatusOr<std::vector<Link>> ReadLinks(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string text, process::ReadFile(file));
  return ParseLinks(text);
}

absl::Status Obey(const std::string& file, Relay& relay) {
  ASSIGN_OR_RETURN(const std::string text, process::ReadFile(file));
  ASSIGN_OR_RETURN(LinkRules rules, ParseRules(text));
  const uint64_t version = rules.version;
  relay.Apply(std::move(rules));
  const absl::Status confirmed =
      process::WriteFileAtomically(file + ".applied", absl::StrCat(version, "\n"), {.sync = false});
  if (!confirmed.ok()) Fail(confirmed);  // the rules are in force, so the relay continues
  std::printf("rules %llu: %zu\n", static_cast<unsigned long long>(version),
              relay.rules().rules.size());
  std::fflush(stdout);
  return absl::OkStatus();
}

int Run(const std::string& links_file, const std::string& rules_file) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGHUP, SIGTERM, SIGINT}) sigaddset(&signals, signal);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  const int wake = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
  // One connection is two descriptors; reconnects pile up while links are cut.
  process::RaiseFileLimit();
  // By default the kernel may end a wait 50 us late, a tenth of a distance between zones.
  prctl(PR_SET_TIMERSLACK, 1);
  const absl::Status filters = process::StartUserFilterFromEnvironment();
  if (!filters.ok()) return Fail(filters);
  const auto links = ReadLinks(links_file);
  if (!links.ok()) return Fail(links.status());
  const auto relay = Relay::Listen(*links);
  if (!relay.ok()) return Fail(relay.status());
  if (absl::Status obeyed = Obey(rules_file, **relay); !obeyed.ok()) return Fail(obeyed);
  for (;;) {
    if (!(*relay)->Step(wake)) continue;
    signalfd_siginfo signal{};
    if (read(wake, &signal, sizeof signal) != sizeof signal) continue;
    if (signal.ssi_signo != SIGHUP) return 0;
    // Rules that make no sense leave the old ones in force; the log says why.
    const auto now = ReadLinks(links_file);
    absl::Status obeyed = now.ok() ? (*relay)->Add(*now) : now.status();
    if (obeyed.ok()) obeyed = Obey(rules_file, **relay);
    if (!obeyed.ok()) Fail(obeyed);
  }
}

}  // namespace
}  // namespace hexad::faults

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fprintf(stderr, "usage: hexad-relay LINKS RULES (started for a test cluster)\n");
    return hexad::faults::kWrongUsage;
  }
  return hexad::faults::Run(argv[1], argv[2]);
}
