// --run: the user's own test. The keeper (keeper.h) ends whatever it leaves behind.
#include <sys/wait.h>

#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/chaos/workload.h"
#include "cli/interrupt.h"
#include "cli/servers/client_environment.h"
#include "process/spawn.h"
#include "process/wait.h"

namespace hexad::chaos {
namespace {

constexpr process::Millis kTimeToFinish{20'000};  // after the last fault

class CommandWorkload : public Workload {
 public:
  explicit CommandWorkload(process::ChildOptions command) : command_(std::move(command)) {}

  absl::Status Start() override {
    const process::Spawned shell = process::Spawn(command_);
    pid_ = shell.pid;
    return shell.error == 0 ? absl::OkStatus() : absl::ErrnoToStatus(shell.error, "cannot run sh");
  }

  bool IsDone() override {
    if (int status = 0; !status_ && waitpid(pid_, &status, WNOHANG) == pid_) status_ = status;
    return status_.has_value();
  }

  absl::StatusOr<Check> StopAndCheck() override {
    absl::Status ended = process::WaitUntil({"the command", kTimeToFinish, "", cli::Interrupted},
                                            [this]() -> absl::StatusOr<bool> { return IsDone(); });
    if (absl::IsCancelled(ended)) return ended;
    Check check{"the command exited with 0"};
    if (!status_) {
      kill(-pid_, SIGKILL);
      check.violations.push_back(
          {"command_failed", absl::StrCat("the command was killed, because it still ran ",
                                          kTimeToFinish.count() / 1'000,
                                          " s after the last fault; if it needs longer, raise "
                                          "--seconds, or end the scenario with a wait")});
    } else if (const int status = *status_; status != 0) {
      check.violations.push_back(
          {"command_failed",
           WIFEXITED(status) ? absl::StrCat("the command exited with ", WEXITSTATUS(status))
                             : absl::StrCat("the command was ended by signal ", WTERMSIG(status))});
    }
    return check;
  }

 private:
  const process::ChildOptions command_;
  pid_t pid_ = 0;
  std::optional<int> status_;  // of waitpid
};

}  // namespace

std::unique_ptr<Workload> MakeCommandWorkload(const Database& database, const std::string& command,
                                              const std::string& cluster_dir, int output) {
  const int port = database.ports.front();
  std::vector<std::string> environment =
      cli::ClientEnvironment({database.Url(port), "127.0.0.1", port, database.volume()});
  environment.push_back("HEXAD_DIR=" + cluster_dir);
  return std::make_unique<CommandWorkload>(process::ChildOptions{.argv = {"/bin/sh", "-c", command},
                                                                 .environment = environment,
                                                                 .output = output,
                                                                 .detach = process::Detach::kGroup,
                                                                 .reset_signals = true});
}

}  // namespace hexad::chaos
