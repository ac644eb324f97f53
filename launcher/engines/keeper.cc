#include "launcher/engines/keeper.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "compute/engine.h"
#include "control/admin_client.h"
#include "launcher/engines/servers.h"
#include "launcher/mounts.h"
#include "launcher/volumes.h"

namespace hexad::launcher {
namespace {

constexpr int kKeeperLooksEveryMs = 250;
constexpr Millis kListenEvery{2'000};
constexpr Millis kFirstRestartPause{250};
constexpr Millis kLongestRestartPause{30'000};
constexpr Millis kWriterAnswers{1'000};

class Keeper {
 public:
  Keeper(Launcher& launcher, std::string compute)
      : launcher_(launcher), compute_(std::move(compute)) {}

  absl::Status Look() {
    if (absl::Status read = FollowRecord(); !read.ok()) return read;
    const std::vector<ServerRecord> servers = launcher_.record().servers;
    for (const ServerRecord& server : servers) {
      if (server.retired) continue;
      Turns& turns = turns_[server.volume];
      const absl::Status kept = Keep(server.volume, turns);
      if (kept.ok()) continue;
      launcher_.options().say(absl::StrCat("the server of volume ", server.volume,
                                           " is not moved yet: ", kept.message()));
      turns.start_at = std::chrono::steady_clock::now() + turns.pause;
      turns.pause = std::min(2 * turns.pause, kLongestRestartPause);
    }
    return absl::OkStatus();
  }

 private:
  struct Turns {
    std::chrono::steady_clock::time_point start_at;
    std::chrono::steady_clock::time_point listen_at;
    Millis pause = kFirstRestartPause;
  };

  absl::Status FollowRecord() {
    std::error_code gone;  // then Reload says so
    const auto written =
        std::filesystem::last_write_time(launcher_.dir().folder() + "/cluster.json", gone);
    if (std::exchange(record_written_, written) == written && !gone) return absl::OkStatus();
    cluster_ = nullptr;
    return launcher_.dir().Reload();
  }

  bool ComputeWrites() {
    const auto role = launcher_.client().RoleOf(compute_, kWriterAnswers);
    return role.ok() && role->well();
  }

  absl::Status Keep(const std::string& volume, Turns& turns) {
    const auto now = std::chrono::steady_clock::now();
    if (now < turns.start_at) return absl::OkStatus();
    if (!WasKilled(launcher_.dir(), volume)) {
      if (now < turns.listen_at) return absl::OkStatus();
      turns.listen_at = now + kListenEvery;
      if (!RunsElsewhere(volume)) return absl::OkStatus();
    }
    if (!ComputeWrites()) return absl::OkStatus();
    const auto lock = launcher_.Lock();
    if (!lock.ok()) return lock.status();
    // The command that held the lock may have stopped the server, or the cluster.
    const ServerRecord* server = launcher_.record().FindServer(volume);
    if (server == nullptr || server->retired || !ComputeWrites()) return absl::OkStatus();
    if (RunsElsewhere(volume)) {
      if (absl::Status ended = KillIfUnheard(volume); !ended.ok()) return ended;
    }
    if (!WasKilled(launcher_.dir(), volume)) return absl::OkStatus();
    absl::Status started = StartAgain(*server);
    if (started.ok()) turns.pause = kFirstRestartPause;
    return started;
  }

  bool RunsElsewhere(const std::string& volume) const {
    if (launcher_.dir().ComputeBeside(volume) == compute_) return false;
    const auto mount = FindMount(launcher_.dir(), volume);
    return mount && !mount->serves.empty();
  }

  absl::Status KillIfUnheard(const std::string& volume) {
    if (cluster_ == nullptr) {
      auto cluster = ConnectToNodes(launcher_.dir(), compute_);
      if (!cluster.ok()) return cluster.status();
      cluster_ = *std::move(cluster);
    }
    compute::OpenOptions options;
    options.automatic = true;
    const auto opened = cluster_->Open(volume, options);
    if (absl::IsUnavailable(opened.status())) return absl::OkStatus();  // it is heard
    if (!opened.ok()) return opened.status();
    (*opened)->Close();
    return launcher_.Kill({volume});
  }

  absl::Status StartAgain(const ServerRecord& server) {
    launcher_.options().say(absl::StrCat("the server of volume ", server.volume,
                                         " was lost: it starts again beside ", compute_));
    const auto killed = launcher_.dir().Remembered(server.volume);
    absl::Status started = StartServer(launcher_, server);
    if (started.ok() || !killed) return started;
    // A start that fails forgets the mount, and the next look must still find it killed.
    started.Update(launcher_.dir().Remember(server.volume, *killed));
    return started;
  }

  Launcher& launcher_;
  const std::string compute_;
  std::filesystem::file_time_type record_written_;
  std::unique_ptr<compute::Cluster> cluster_;
  std::map<std::string, Turns> turns_;  // by volume
};

}  // namespace

absl::Status KeepServers(Launcher& launcher, const std::string& compute, pid_t pid) {
  const auto identity = launcher.dir().Remembered(compute);
  if (!identity || identity->pid != pid) return absl::OkStatus();  // it has ended already
  // The descriptor wakes the keeper when the compute ends. Without one, poll only sleeps.
  pollfd ended{static_cast<int>(syscall(SYS_pidfd_open, pid, 0)), POLLIN, 0};
  const absl::Cleanup closer = [&ended] {
    if (ended.fd >= 0) close(ended.fd);
  };
  Keeper keeper(launcher, compute);
  while (poll(&ended, 1, kKeeperLooksEveryMs) <= 0 && StateOf(*identity) != ProcessState::kDown &&
         !launcher.record().standbys.empty() && !launcher.options().interrupted()) {
    if (absl::Status looked = keeper.Look(); !looked.ok()) return looked;
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
