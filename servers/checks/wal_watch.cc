#include "servers/checks/wal_watch.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <fstream>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "servers/checks/running_postgres.h"

namespace hexad::servers {
namespace {

// A base backup forces full pages while it runs, so one that outlasts this leaves no WAL without them.
constexpr std::chrono::milliseconds kWalWatchInterval{500};
// As in postgres_wal.sh.
constexpr char kBackupMarker[] = "/data/pg_wal/000000000000000000000000.hexad.backup";
constexpr char kFullPagesFile[] = "/full-pages.conf";
constexpr std::string_view kFullPagesLine = "full_page_writes = on\n";

bool SendsWalOut(const RunningPostgres& server, std::set<pid_t>& others) {
  const std::set<pid_t> known = std::exchange(others, {});
  for (const pid_t child : server.Children()) {
    const auto kind =
        known.contains(child) ? PostgresProcess::kOther : ClassifyPostgresProcess(child);
    if (kind == PostgresProcess::kOther) {
      others.insert(child);
    } else if (kind != PostgresProcess::kUndecided) {
      return true;
    }
  }
  return false;
}

// Appending keeps the file's owner, and is atomic on a volume. A crash may repeat it.
absl::Status TurnOnFullPageWrites(const RunningPostgres& server, const std::string& request) {
  const process::UniqueFd file(open((server.directory + kFullPagesFile).c_str(),
                                    O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC));
  if (!file.is_open() || write(file.get(), kFullPagesLine.data(), kFullPagesLine.size()) < 0 ||
      fsync(file.get()) != 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot write postgres", kFullPagesFile));
  }
  RETURN_IF_ERROR(process::Signal(server.postmaster, SIGHUP));
  if (unlink(request.c_str()) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot delete " + request);
}

}  // namespace

WalWatch::WalWatch(process::ProcessIdentity mount, const std::string& recipe_dir, std::string log)
    : state_{std::move(mount), recipe_dir + "/watch-wal", std::move(log)} {}

void WalWatch::Step() {
  const auto now = std::chrono::steady_clock::now();
  if (now < check_at_) return;
  if (check_.valid()) {
    if (check_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    state_ = check_.get();
  }
  check_at_ = now + kWalWatchInterval;
  if (access(state_.request.c_str(), F_OK) != 0) return;
  check_ = RunDetached([state = state_] { return Check(state); });
}

WalWatch::State WalWatch::Check(State state) {
  const std::optional<RunningPostgres> server = FindRunningPostgres(state.mount);
  if (!server) return state;
  // After an error other than ENOENT, full pages are the safe choice too.
  const bool has_backup = access((server->directory + kBackupMarker).c_str(), F_OK) != 0;
  if (!has_backup && !SendsWalOut(*server, state.others)) return state;
  const absl::Status done = TurnOnFullPageWrites(*server, state.request);
  if (!FindRunningPostgres(state.mount)) return state;  // the next start decides again
  const std::string line =
      done.ok() ? "full_page_writes is on from now on, unless you have turned it off, because a "
                  "base backup or a standby takes this server's WAL"
                : absl::StrCat("cannot turn full_page_writes on: ", done.message());
  if (std::exchange(state.logged, line) != line)
    std::ofstream(state.log, std::ios::app) << "hexad: " + line + "\n";
  return state;
}

}  // namespace hexad::servers
