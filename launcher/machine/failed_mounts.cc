#include "launcher/machine/failed_mounts.h"

#include <signal.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/folder_processes.h"
#include "process/wait.h"

namespace hexad::launcher {

std::optional<FailedMount> FailedMountOf(const ProcessIdentity& identity) {
  const std::vector<std::string> words = ArgumentsOf(identity.pid);
  if (words.size() < 6 || words[1] != "--failed") return std::nullopt;
  return FailedMount{words[2], words[3], words[4] == "ro", words[5], identity};
}

std::vector<FailedMount> FailedMountsIn(const std::string& cluster_folder) {
  std::vector<FailedMount> mounts;
  for (const FolderProcess& found : ProcessesIn(cluster_folder)) {
    if (auto mount = FailedMountOf(found.identity)) mounts.push_back(*std::move(mount));
  }
  return mounts;
}

absl::Status ClearFailedMount(const FailedMount& mount) {
  absl::Status sent = Signal(mount.placeholder, SIGTERM);
  if (!sent.ok() && !absl::IsNotFound(sent)) return sent;
  return process::WaitUntil(
      {absl::StrCat("the failed mount at ", mount.folder, " to exit"), process::Millis(5'000),
       absl::StrCat("kill -9 ", mount.placeholder.pid)},
      [&]() -> absl::StatusOr<bool> { return StateOf(mount.placeholder) == ProcessState::kDown; });
}

}  // namespace hexad::launcher
