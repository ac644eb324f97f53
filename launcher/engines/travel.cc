#include "launcher/engines/travel.h"

#include <chrono>

#include "absl/strings/str_cat.h"
#include "control/base/micros_since.h"
#include "launcher/engines/servers.h"
#include "launcher/machine/explain.h"
#include "launcher/mounts.h"
#include "launcher/time_travel.h"

namespace hexad::launcher {

bool HasServer(const Launcher& launcher, const std::string& volume) {
  const auto mount = FindMount(launcher.dir(), volume);
  return launcher.record().FindServer(volume) != nullptr && mount && !mount->serves.empty();
}

absl::StatusOr<ServerWentBack> BacktrackServer(Launcher& launcher, const std::string& volume,
                                               const v1::Target& target) {
  const ServerRecord server = *launcher.record().FindServer(volume);
  ServerWentBack went;
  auto began = std::chrono::steady_clock::now();
  if (absl::Status stopped = StopServer(launcher, server); !stopped.ok()) return stopped;
  went.stop_us = control::MicrosSince(began);
  auto back = Backtrack(launcher, volume, target);
  began = std::chrono::steady_clock::now();
  // That was the server's mount, or this process.
  const absl::Status started = StartServer(launcher, server, LastWriter::kHasLeft);
  went.start_us = control::MicrosSince(began);
  if (!back.ok()) {
    if (!started.ok()) launcher.options().say(std::string(started.message()));
    return back.status();
  }
  went.volume = *std::move(back);
  if (started.ok()) return went;
  const Story story = StoryOf(started);
  const std::string again = Command({server.engine, volume});
  return Failed(started.code(),
                {absl::StrCat("volume ", volume, " was backtracked, but ", server.engine,
                              " does not start on it"),
                 absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why),
                 went.volume.newest_left() == 0
                     ? again
                     : absl::StrCat("undo the backtrack: ",
                                    Command({"backtrack", volume, "--to",
                                             absl::StrCat(went.volume.newest_left())}),
                                    " && ", again)});
}

}  // namespace hexad::launcher
