#include "cli/snapshots/state_check.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "cli/servers/client_environment.h"
#include "cli/servers/server_effects.h"
#include "control/time_travel.h"
#include "control/volume_policy.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/servers/leftovers.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/machine/identity.h"
#include "process/read_file.h"
#include "process/spawn.h"
#include "process/status_macros.h"
#include "topology/address.h"

namespace hexad::cli {
namespace {

constexpr int kSkipCode = 125;  // as in git bisect run; any higher code ends the search
// A line on its input says that no clone is left.
constexpr char kDropUnlessFinished[] =
    R"(read -r _ || exec "$0" --dir "$1" volume drop "$2" --force --if-exists --ignore-readers)";

std::string LastLineOf(int file) {
  std::array<char, 1024> tail{};
  const off_t size = lseek(file, 0, SEEK_END);
  const ssize_t length =
      pread(file, tail.data(), tail.size(), std::max<off_t>(size - std::ssize(tail), 0));
  const std::string text(absl::StripTrailingAsciiWhitespace(
      absl::string_view(tail.data(), static_cast<size_t>(std::max<ssize_t>(length, 0)))));
  // psql and mariadb explain an error in several lines.
  const size_t error = text.rfind("ERROR");
  const size_t begin = error != std::string::npos ? error : text.rfind('\n') + 1;
  return absl::Utf8SafeCHexEscape(text.substr(begin, text.find('\n', begin) - begin));
}

bool IsTrueResult(const std::string& value) {
  double number = 0;
  return value == "t" || value == "true" || (absl::SimpleAtod(value, &number) && number != 0);
}

}  // namespace

StateCheck::StateCheck(launcher::Launcher& launcher, const VolumeSet& set, const CheckSpec& spec,
                       const RunSubcommand& run)
    : launcher_(launcher),
      set_(set),
      spec_(spec),
      run_(run),
      clone_(absl::StrCat("bisect-", absl::Hex(launcher::RandomId() >> 32, absl::kZeroPad8))) {}

absl::StatusOr<StateCheck> StateCheck::Prepare(launcher::Launcher& launcher, const VolumeSet& set,
                                               const CheckSpec& spec, const RunSubcommand& run) {
  StateCheck check(launcher, set, spec, run);
  ASSIGN_OR_RETURN(check.server_, ServerOrNone(launcher, set.volumes.front().name));
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return absl::ErrnoToStatus(errno, "socketpair");
  const process::UniqueFd input(ends[0]);
  check.guardian_ = process::UniqueFd(ends[1]);
  const process::Spawned guardian =
      process::Spawn({.argv = {"/bin/sh", "-c", kDropUnlessFinished, process::OwnExecutable(),
                               launcher.dir().folder(), check.clone_},
                      .input = input.get(),
                      .output = "/dev/null",
                      .errors_to_output = true,
                      .descriptors = std::vector<int>(),
                      .detach = process::Detach::kSession,
                      .reset_signals = true});
  if (guardian.error != 0) return absl::ErrnoToStatus(guardian.error, "cannot run sh");
  return check;
}

void StateCheck::Finish() { send(guardian_.get(), "\n", 1, MSG_NOSIGNAL); }

absl::StatusOr<StateCheck::Client> StateCheck::ClientOfVolume() {
  if (launcher::HoldsTables(launcher_, clone_)) {
    ASSIGN_OR_RETURN(const std::string url, launcher::ServeTables(launcher_, clone_));
    ASSIGN_OR_RETURN(const auto access, launcher::DynamodbAccessOf(launcher_.dir()));
    return Client{ClientEnvironment({url, "", 0, "", access.key_id, access.secret}), ""};
  }
  ASSIGN_OR_RETURN(const bool holds_files, control::HoldsFiles(launcher_.cluster(), clone_));
  if (holds_files || launcher_.record().on_hosts()) return Client{};
  ASSIGN_OR_RETURN(const std::string address, launcher::SqlAddressOf(launcher_.dir()));
  const auto at = topology::ParseAddress(address).value_or(topology::HostPort());
  const std::string url = absl::StrCat("postgresql://hexad@", address, "/", clone_);
  return Client{ClientEnvironment({url, at.BareHost(), at.port, clone_}),
                "psql " + process::Quoted(url)};
}

absl::StatusOr<StateCheck::Client> StateCheck::MakeClone(const std::string& when) {
  std::vector<std::string> words = {"clone", set_.name, clone_, "--at", when};
  if (!server_.engine.empty()) words.emplace_back("--serve");
  if (server_.endpoint.replicas > 0) words.insert(words.end(), {"--replicas", "0"});
  const console::VerbEnd made = run_(launcher_.dir().shown(), words);
  RETURN_IF_ERROR(launcher_.dir().Reload());
  RETURN_IF_ERROR(made.status);
  if (server_.engine.empty()) return ClientOfVolume();
  const auto at = topology::ParseAddress(made.printed.value("address", ""));
  Client client{ClientEnvironment({made.printed.value("url", ""), at ? at->BareHost() : "",
                                   at ? at->port : 0, "postgres"}),
                server_.engine == "redis" ? "" : made.printed.value("connect", "")};
  const std::filesystem::path file = made.printed.value("password_file", "");
  if (file.empty()) return client;
  ASSIGN_OR_RETURN(const std::string text, process::ReadFile(file));
  const std::string password(absl::StripAsciiWhitespace(text));
  client.environment.insert(
      client.environment.end(),
      {"PGPASSWORD=" + password, "MYSQL_PWD=" + password, "REDISCLI_AUTH=" + password,
       "PGSSLMODE=verify-full", "PGSSLROOTCERT=" + (file.parent_path() / "ca.crt").string()});
  return client;
}

absl::StatusOr<CheckOutcome> StateCheck::RunOn(const Client& client) const {
  const bool is_sql = !spec_.sql.empty();
  if (is_sql && client.connect.empty())
    return process::WrongUsage({set_.name + " has no SQL", "", "give a command after --"});
  const bool is_psql = server_.engine.empty() || server_.engine == "postgres";
  const process::UniqueFd output(memfd_create("check", MFD_CLOEXEC));
  if (!output.is_open()) return absl::ErrnoToStatus(errno, "memfd_create");
  process::ChildOptions child{.argv = spec_.command,
                              .environment = client.environment,
                              .input = "/dev/null",
                              .output = output.get(),
                              .errors_to_output = true,
                              .detach = process::Detach::kGroup,
                              .reset_signals = true};
  if (is_sql) {
    child.argv = {"/bin/sh", "-c", client.connect + (is_psql ? " -wXAtqc" : " -Nse") + R"( "$0")",
                  spec_.sql};
  }
  child.environment.insert(child.environment.end(),
                           {"HEXAD_DIR=" + launcher_.dir().folder(), "HEXAD_VOLUME=" + clone_});
  const process::Spawned check = process::Spawn(child);
  if (check.error != 0) return absl::ErrnoToStatus(check.error, "cannot run " + child.argv[0]);
  siginfo_t ended{};
  // It stays a zombie, so that its group's number is not reused before the kill.
  const absl::Status waited = process::WaitUntil(
      {"the check", spec_.timeout, "", Interrupted}, [&]() -> absl::StatusOr<bool> {
        return waitid(P_PID, check.pid, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
               ended.si_pid != 0;
      });
  kill(-check.pid, SIGKILL);
  process::WaitForExit(check.pid);
  if (absl::IsDeadlineExceeded(waited)) return CheckOutcome{CheckVerdict::kSkipped, "it timed out"};
  RETURN_IF_ERROR(waited);
  const std::string line = LastLineOf(output.get());
  const int code = ended.si_status;
  const bool is_unconnected = is_sql && (is_psql ? code == 2 : line.starts_with("ERROR 20"));
  if (ended.si_code != CLD_EXITED || code > kSkipCode) {
    return process::Failed(
        absl::StatusCode::kAborted,
        {absl::StrCat("the check ", ended.si_code == CLD_EXITED ? "exited with " : "got signal ",
                      code),
         line, "exit with 0 for good, 1 to 124 for bad, and 125 to skip"});
  }
  if (code == kSkipCode || is_unconnected) return CheckOutcome{CheckVerdict::kSkipped, line};
  const bool passes = code == 0 && (!is_sql || IsTrueResult(line));
  return CheckOutcome{passes ? CheckVerdict::kGood : CheckVerdict::kBad, line};
}

// Unlike `volume drop --force`, this does not wait for a lease: the clone has no other clients.
absl::Status StateCheck::RemoveClone() {
  for (size_t index = set_.volumes.size(); index >= 1; --index) {
    const std::string name = set_.group ? absl::StrCat(clone_, "-", index) : clone_;
    if (std::ranges::count(launcher_.record().clones, name) > 0)
      RETURN_IF_ERROR(launcher::ForgetClone(launcher_, name));
    const auto volume = control::FindVolume(launcher_.cluster(), name);
    if (!absl::IsNotFound(volume.status())) {
      RETURN_IF_ERROR(volume.status());
      RETURN_IF_ERROR(control::DropFoundVolume(launcher_.cluster(), *volume, /*force=*/true));
    }
    RETURN_IF_ERROR(
        launcher::CleanUpAfterDrop(launcher_, name, {}, [](const control::JobSpec& /*job*/) {
        }).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<CheckOutcome> StateCheck::Run(const std::string& when) {
  // Under load, the states that are still to be checked would expire.
  for (const compute::VolumeEntry& volume : set_.volumes)
    launcher::PauseExpiry(launcher_, volume.name);
  const absl::StatusOr<Client> client = MakeClone(when);
  absl::StatusOr<CheckOutcome> outcome = client.ok() ? RunOn(*client) : client.status();
  // One state may be too damaged to start. If the first two do not, the cause lies elsewhere.
  has_started_ |= client.ok();
  if (!client.ok() && !Interrupted() && (has_started_ || !std::exchange(has_failed_, true))) {
    const process::Problem problem = process::ProblemOf(client.status());
    outcome = CheckOutcome{CheckVerdict::kSkipped,
                           problem.what + (problem.why.empty() ? "" : ": ") + problem.why};
  }
  const absl::Status removed = RemoveClone();
  return outcome.ok() && !removed.ok() ? removed : outcome;
}

}  // namespace hexad::cli
