#include "files/overlay/mount/serve_overlay.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <optional>
#include <utility>

#include "files/overlay/local_store.h"
#include "files/overlay/mount/control_server.h"
#include "files/overlay/mount/fuse_overlay.h"
#include "files/overlay/mount/snapshots.h"
#include "files/overlay/overlay_tree.h"

namespace hexad::compute::overlay {
namespace {

constexpr int kKilledCode = 128 + SIGKILL;
constexpr std::chrono::seconds kStopTimeout{60};
constexpr timespec kCommandPoll{1, 0};

// Returns the exit code. A second signal, or the timeout, ends the wait for a command's stop.
int AwaitEnd(const OverlaySpec& spec, files::OwnedCommand& command, const files::Events& events,
             const sigset_t& signals) {
  using Clock = std::chrono::steady_clock;
  std::optional<Clock::time_point> kill_at;
  for (bool was_dying = false;;) {
    const int signal = sigtimedwait(&signals, nullptr, &kCommandPoll);
    if (const std::optional<int> code = command.Ended()) return *code;
    if (events.unmounted) return spec.has_command ? kKilledCode : 0;
    if (signal == SIGTERM || signal == SIGINT) {
      if (!spec.has_command) return 0;
      if (kill_at.has_value()) return kKilledCode;
      kill_at = Clock::now() + kStopTimeout;
      command.RequestStop();
    }
    if (kill_at.has_value() && Clock::now() >= *kill_at) return kKilledCode;
    // A killed command cannot exit while its read waits for the nodes.
    const bool is_dying = signal < 0 && command.IsDying();
    if (std::exchange(was_dying, is_dying) && is_dying) return kKilledCode;
  }
}

// Nothing here is freed, because other threads use it until the process exits.
files::Ending MountAndRun(const OverlaySpec& spec, LocalStore& store, files::OwnedCommand& command,
                          const sigset_t& signals) {
  Snapshot first;
  auto opened = Snapshots::Open(spec.open, first);
  if (!opened.ok()) return {files::kFailed, opened.status()};
  Snapshots& snapshots = *opened->release();
  const Answer<Attributes> root = first.base->Describe(files::kRoot);
  if (!root.ok()) {
    return {files::kFailed, absl::ErrnoToStatus(root.error, "cannot read the root directory")};
  }
  const Lsn lsn = first.lsn;
  auto* tree = new OverlayTree(store, first.base, root.value);
  auto* control =
      new ControlServer({snapshots, *tree, store, spec.data_directory}, std::move(first));
  if (absl::Status started = control->Start(spec.directory); !started.ok()) {
    return {files::kFailed, started};
  }
  auto* events = new files::Events;
  auto* context = new OverlayContext{*tree, spec.directory};
  const auto mounted = files::FuseMount::Mount(spec.place, OverlayHandlers(*context), [events] {
    events->unmounted = true;
    files::Events::Wake();
  });
  if (!mounted.ok()) return {files::kFailed, mounted.status()};
  spdlog::info("volume {} (LSN {}) is mounted at {}; changes go to {} and are discarded at exit",
               spec.open.volume, lsn.value(), spec.place.folder, spec.directory);
  command.Start(spec.place.folder);
  const int code = AwaitEnd(spec, command, *events, signals);
  // In this order, so that no process sees the errors of the closed volume.
  command.KillAll(std::chrono::milliseconds(0));
  snapshots.Close();
  command.KillAll();
  (*mounted)->Detach();
  return {code, absl::OkStatus()};
}

}  // namespace

files::Ending ServeOverlay(const OverlaySpec& spec, files::OwnedCommand& command,
                           const sigset_t& signals) {
  auto created = LocalStore::Create(spec.directory);
  if (!created.ok()) return {files::kFailed, created.status()};
  LocalStore& store = *created->release();
  files::Ending ending = MountAndRun(spec, store, command, signals);
  if (absl::Status destroyed = store.Destroy(); !destroyed.ok() && ending.status.ok()) {
    return {files::kFailed, destroyed};
  }
  return ending;
}

}  // namespace hexad::compute::overlay
