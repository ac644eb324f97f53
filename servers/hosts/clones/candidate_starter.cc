#include "servers/hosts/clones/candidate_starter.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/machine/identity.h"
#include "process/spawn.h"

namespace hexad::servers {

CandidateStarter::CandidateStarter(const std::string& unit) {
  const char* started = std::getenv("SYSTEMD_EXEC_PID");
  if (started != nullptr && started == absl::StrCat(getpid())) unit_ = unit;
}

CandidateStarter::~CandidateStarter() {
  for (const pid_t child : children_) kill(child, SIGTERM);
  for (const pid_t child : children_) process::WaitForExit(child);
}

absl::Status CandidateStarter::Start(const std::string& volume) {
  std::vector<std::string> command = {"systemctl", "start", "--no-block",
                                      absl::StrCat(unit_, "@", volume, ".service")};
  if (unit_.empty()) {
    command = process::ArgumentsOf(getpid());
    std::erase(command, "");
    command.insert(command.begin(), {"/usr/bin/setpriv", "--pdeathsig=TERM"});
    command.push_back("--clone=" + volume);
  }
  const process::Spawned child = process::Spawn({.argv = command,
                                                 .descriptors = std::vector<int>(),
                                                 .detach = process::Detach::kGroup,
                                                 .reset_signals = true});
  if (child.error == 0) children_.insert(child.pid);
  return absl::ErrnoToStatus(child.error, "cannot run " + command.front());
}

void CandidateStarter::ReapChildren() {
  std::erase_if(children_, [](pid_t child) { return waitpid(child, nullptr, WNOHANG) != 0; });
}

}  // namespace hexad::servers
