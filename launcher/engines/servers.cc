#include "launcher/engines/servers.h"

#include <pwd.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/admin_client.h"
#include "launcher/engines/knock.h"
#include "launcher/engines/knock_times.h"
#include "launcher/engines/serve_script.h"
#include "launcher/machine/explain.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/wait.h"
#include "launcher/mounts.h"
#include "launcher/volumes.h"
#include "process/read_file.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;

constexpr uint32_t kPageSize = 8192;       // PostgreSQL's; half of one of InnoDB's
constexpr Millis kServerTimeout{600'000};  // it may have to replay its log
constexpr Millis kSayEvery{5'000};
constexpr Millis kServerStops{30'000};
constexpr Millis kMountEnds{75'000};  // what was written becomes durable after that

std::string AtLoopback(int port) { return absl::StrCat("127.0.0.1:", port); }

int PortOf(const ServerRecord& server) {
  const auto address = ParseAddress(server.address);
  return address ? address->port : 0;
}

// Root's servers have a user of their own. mariadb-server-core makes none.
std::string UserOf(const Engine& engine) {
  if (geteuid() != 0) return "";
  return getpwnam(engine.user.c_str()) != nullptr ? engine.user : "nobody";
}

absl::Status MakeEmpty(const std::string& folder) {
  std::error_code error;
  fs::remove_all(folder, error);
  if (!error) fs::create_directories(folder, error);
  if (!error) return absl::OkStatus();
  return Failed(absl::StatusCode::kPermissionDenied,
                {absl::StrCat("cannot create the directory ", folder), error.message(), ""});
}

// Everybody may go there; what is mounted there is seen by its server alone.
absl::Status MakeRootsFolders() {
  for (const char* folder : {kServerFolder, kServerTemporary}) {
    std::error_code error;
    fs::create_directories(folder, error);
    for (const fs::path& made : {fs::path(folder).parent_path(), fs::path(folder)}) {
      if (!error) fs::permissions(made, fs::perms(0755), error);
    }
    if (error) {
      return Failed(absl::StatusCode::kPermissionDenied,
                    {absl::StrCat("cannot create the directory ", folder), error.message(), ""});
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<MountSpec> MountOf(const Launcher& launcher, const Engine& engine,
                                  const ServerRecord& server) {
  const std::string temporary = launcher.dir().temporary_folder(server.volume);
  if (absl::Status made = MakeEmpty(temporary); !made.ok()) return made;
  const std::string user = UserOf(engine);
  auto folder = absl::StatusOr<std::string>(kServerFolder);
  if (user.empty()) {
    folder = MountFolder(launcher.dir(), server.volume);
  } else if (absl::Status made = MakeRootsFolders(); !made.ok()) {
    folder = made;
  }
  if (!folder.ok()) return folder.status();
  return MountSpec{.volume = server.volume,
                   .folder = *folder,
                   .hidden = true,
                   .command = CommandToServe(engine, {.volume = server.volume,
                                                      .user = user,
                                                      .temporary = temporary,
                                                      .port = PortOf(server),
                                                      .options = server.options}),
                   .serves = engine.name,
                   .pauses_syncs = engine.pauses_syncs};
}

// What the script refuses, in its own words since its start, which began at this byte of the log:
// "hexad: WHY.  Next: WHAT TO DO". OK: it did not.
absl::Status RefusalOf(const Launcher& launcher, const Engine& engine, const ServerRecord& server,
                       size_t log_begin) {
  constexpr absl::string_view kOurs = "hexad: ";
  constexpr absl::string_view kNext = ".  Next: ";
  std::string said = hexad::process::ReadFile(launcher.dir().log_file(server.volume)).value_or("");
  said.erase(0, std::min(log_begin, said.size()));
  for (const absl::string_view line : absl::StrSplit(said, '\n')) {
    const size_t next = line.find(kNext);
    if (!absl::StartsWith(line, kOurs) || next == line.npos) continue;
    return Failed(absl::StatusCode::kFailedPrecondition,
                  {absl::StrCat(engine.title, " does not serve volume ", server.volume),
                   std::string(line.substr(kOurs.size(), next - kOurs.size())),
                   std::string(line.substr(next + kNext.size()))});
  }
  return absl::OkStatus();
}

absl::Status EndedAtOnce(const Launcher& launcher, const Engine& engine, const ServerRecord& server,
                         size_t log_begin) {
  absl::Status refused = RefusalOf(launcher, engine, server, log_begin);
  if (!refused.ok()) return refused;
  return Failed(absl::StatusCode::kAborted,
                {absl::StrCat(engine.title, " on volume ", server.volume, " exited during startup"),
                 absl::StrCat("its log says: ", launcher.LastLogLines(server.volume, 3)),
                 Command({"logs", server.volume})});
}

size_t LogBytes(const Launcher& launcher, const ServerRecord& server) {
  std::error_code no_log;
  const auto size = fs::file_size(launcher.dir().log_file(server.volume), no_log);
  return no_log ? 0 : size;
}

absl::Status AwaitClients(Launcher& launcher, const Engine& engine, const ServerRecord& server,
                          size_t log_begin) {
  const auto began = Clock::now();
  auto told = began;
  KnockTimes times(began);
  return WaitUntil(
      {absl::StrCat(engine.title, " to accept connections at ", server.address), kServerTimeout,
       Command({"logs", server.volume}), launcher.options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        if (!times.IsDue(Clock::now(), LogBytes(launcher, server))) return false;
        if (launcher.StateOf(server.volume) == ProcessState::kDown) {
          return EndedAtOnce(launcher, engine, server, log_begin);
        }
        if (Knock(engine, PortOf(server)) == Greeting::kServes) return true;
        times.Knocked(Clock::now(), LogBytes(launcher, server));
        if (Clock::now() - told >= kSayEvery) {
          told = Clock::now();
          launcher.options().say(absl::StrCat("waiting for ", engine.title,
                                              " to initialize its data or finish crash recovery"));
        }
        return false;
      });
}

// A mount's only child: the keeper of its command, which hands signals on.
std::optional<ProcessIdentity> ServerIn(const Mount& mount) {
  std::error_code error;
  const std::string tasks = absl::StrCat("/proc/", mount.process.pid, "/task");
  for (fs::directory_iterator task(tasks, error), end; !error && task != end;
       task.increment(error)) {
    const auto children = hexad::process::ReadFile(task->path() / "children");
    pid_t pid = 0;
    if (!children.ok() || !absl::SimpleAtoi(children->substr(0, children->find(' ')), &pid)) {
      continue;
    }
    if (const auto running = Inspect(pid)) return running->identity;
  }
  return std::nullopt;
}

absl::Status AwaitEndOf(const Mount& mount, Millis patience) {
  return WaitUntil(
      {absl::StrCat(mount.name, " to stop"), patience, Command({"logs", mount.name})},
      [&]() -> absl::StatusOr<bool> { return StateOf(mount.process) == ProcessState::kDown; });
}

// A server syncs what it acknowledges: it has stopped well even if its mount could not store the rest.
absl::Status SayLoss(const Launcher& launcher, const absl::Status& stopped) {
  if (!absl::IsDataLoss(stopped)) return stopped;
  launcher.options().say(std::string(stopped.message()));
  return absl::OkStatus();
}

absl::StatusOr<int> ChoosePort(const Launcher& launcher) {
  std::set<std::string> taken;
  for (const ServerRecord& server : launcher.record().servers) taken.insert(server.address);
  const int block = launcher.record().port_block;
  for (int index = 0; index < kServerPorts; ++index) {
    const int port = ServerPort(block, index);
    if (!taken.contains(AtLoopback(port)) && PortIsFree(port)) return port;
  }
  return Failed(absl::StatusCode::kResourceExhausted,
                {"this cluster has no port left for another server",
                 absl::StrCat(kServerPorts, " are set aside for them"), "choose one: --port PORT"});
}

absl::Status CheckInstalled(const Engine& engine) {
  if (engine.IsInstalled()) return absl::OkStatus();
  return Failed(absl::StatusCode::kNotFound,
                {absl::StrCat(engine.title, " is not installed"),
                 absl::StrCat("there is no ", engine.program), engine.install});
}

absl::Status CheckPortFree(const ServerRecord& server) {
  const int port = PortOf(server);
  if (PortIsFree(port)) return absl::OkStatus();
  return Failed(absl::StatusCode::kUnavailable,
                {absl::StrCat("port ", port, " is in use by ", WhoListensOn(port)), "",
                 absl::StrCat("choose another one: ",
                              Command({server.engine, server.volume, "--port", "PORT"}))});
}

// What is asked for, with what is remembered where nothing is.
absl::StatusOr<ServerRecord> Planned(const Launcher& launcher, const ServerRequest& request) {
  ServerRecord server{.volume = request.volume, .engine = request.engine, .address = {}};
  const ServerRecord* known = launcher.record().FindServer(request.volume);
  if (known != nullptr) server = *known;
  server.retired = false;
  if (server.engine != request.engine) {
    return Failed(absl::StatusCode::kFailedPrecondition,
                  {absl::StrCat("volume ", server.volume, " holds data of ", server.engine), "",
                   Command({server.engine, server.volume})});
  }
  if (request.port) server.address = AtLoopback(*request.port);
  if (request.options) server.options = *request.options;
  if (!server.address.empty()) return server;
  const auto port = ChoosePort(launcher);
  if (!port.ok()) return port.status();
  server.address = AtLoopback(*port);
  return server;
}

absl::Status RememberServer(Launcher& launcher, const ServerRecord& server) {
  ClusterRecord record = launcher.record();
  const auto known = std::ranges::find(record.servers, server.volume, &ServerRecord::volume);
  if (known == record.servers.end()) {
    record.servers.push_back(server);
  } else {
    *known = server;
  }
  return launcher.Save(record);
}

}  // namespace

std::string ConnectCommand(const ServerRecord& server) {
  const Engine* engine = FindEngine(server.engine);
  return engine == nullptr ? "" : engine->connect(PortOf(server));
}

absl::StatusOr<ServerRecord> Serve(Launcher& launcher, const ServerRequest& request) {
  const Engine& engine = *FindEngine(request.engine);
  if (absl::Status installed = CheckInstalled(engine); !installed.ok()) return installed;
  auto server = Planned(launcher, request);
  if (!server.ok()) return server.status();
  if (const auto mount = FindMount(launcher.dir(), server->volume);
      mount && mount->serves.empty()) {
    return Refused(
        {absl::StrCat("volume ", server->volume, " is mounted already"),
         absl::StrCat("at ", mount->folder, ", and ", engine.title, " needs exclusive access"),
         Command({"umount", server->volume})});
  }
  const ProcessState state = launcher.StateOf(server->volume);
  std::optional<ServerRecord> before;  // what ran, with other settings
  if (state == ProcessState::kPaused) {
    if (absl::Status on = launcher.Resume({server->volume}); !on.ok()) return on;
  }
  if (state != ProcessState::kDown) {
    const ServerRecord* known = launcher.record().FindServer(server->volume);
    if (known != nullptr && known->address == server->address &&
        known->options == server->options) {
      launcher.options().say(absl::StrCat(engine.title, " already serves volume ", server->volume));
      return server;
    }
    if (known != nullptr) {
      if (known->address != server->address) {
        if (absl::Status free = CheckPortFree(*server); !free.ok()) return free;
      }
      before = *known;
      if (absl::Status stopped = StopServer(launcher, *before); !stopped.ok()) return stopped;
    }
  }
  if (absl::Status free = CheckPortFree(*server); !free.ok()) return free;
  auto cluster = ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  compute::CreateOptions pages;
  pages.page_size = kPageSize;
  if (absl::Status made = EnsureVolume(launcher, **cluster, server->volume, pages); !made.ok()) {
    return made;
  }
  if (absl::Status started = StartServer(launcher, *server); !started.ok()) {
    if (!before.has_value()) return started;
    launcher.options().say(
        "the server failed to start with these settings; restoring the previous ones");
    const absl::Status again = StartServer(launcher, *before);
    if (!again.ok()) launcher.options().say(std::string(again.message()));
    return started;
  }
  // Options that it does not start with are not remembered.
  if (absl::Status kept = RememberServer(launcher, *server); !kept.ok()) return kept;
  return server;
}

absl::Status StartServer(Launcher& launcher, const ServerRecord& server, LastWriter last) {
  const Engine* engine = FindEngine(server.engine);
  if (engine == nullptr) {
    return Failed(absl::StatusCode::kUnimplemented,
                  {absl::StrCat("this version of hexad does not support ", server.engine), "",
                   "use the version that made the cluster"});
  }
  if (server.address.empty()) {
    return Failed(absl::StatusCode::kFailedPrecondition,
                  {absl::StrCat("no ", server.engine, " was started on volume ", server.volume), "",
                   Command({server.engine, server.volume})});
  }
  if (absl::Status installed = CheckInstalled(*engine); !installed.ok()) return installed;
  if (absl::Status free = CheckPortFree(server); !free.ok()) return free;
  auto mount = MountOf(launcher, *engine, server);
  if (!mount.ok()) return mount.status();
  if (absl::Status put = launcher.dir().PutBeside(server.volume, launcher.client().Writer().id);
      !put.ok()) {
    return put;
  }
  mount->force = last == LastWriter::kHasLeft;
  const size_t log_begin = LogBytes(launcher, server);
  const auto started = StartMount(launcher, *mount);
  if (!started.ok()) {
    // The script may have ended before the mount was seen.
    absl::Status refused = RefusalOf(launcher, *engine, server, log_begin);
    return refused.ok() ? started.status() : refused;
  }
  absl::Status serves = AwaitClients(launcher, *engine, server, log_begin);
  if (serves.ok()) {
    launcher.options().say(absl::StrCat(engine->title, " serves volume ", server.volume, " at ",
                                        server.address, ", pid ", started->process.pid));
    return serves;
  }
  // It would hold its port and its volume.
  const absl::Status stopped = StopServer(launcher, server);
  if (!stopped.ok()) launcher.options().say(std::string(stopped.message()));
  return serves;
}

absl::Status StopServer(Launcher& launcher, const ServerRecord& server) {
  const auto mount = FindMount(launcher.dir(), server.volume);
  if (!mount) {
    launcher.dir().Forget(server.volume);
    return absl::OkStatus();
  }
  if (mount->serves.empty()) return absl::OkStatus();  // a user's own mount
  const Engine* engine = FindEngine(server.engine);
  const auto process = ServerIn(*mount);
  if (engine == nullptr || !process) return SayLoss(launcher, StopMount(launcher, *mount));
  // NOT_FOUND: it has just ended by itself, which is what was asked for.
  Signal(*process, engine->stop_signal).IgnoreError();
  for (const ProcessIdentity& paused : {*process, mount->process}) {
    Signal(paused, SIGCONT).IgnoreError();
  }
  absl::Status ended = AwaitEndOf(*mount, kServerStops);
  if (absl::IsDeadlineExceeded(ended)) {
    launcher.options().say(
        absl::StrCat(engine->title, " on volume ", server.volume,
                     " did not stop in time and is being killed; no acknowledged write is lost"));
    Signal(*process, SIGKILL).IgnoreError();
    ended = AwaitEndOf(*mount, kMountEnds);
  }
  if (absl::IsDeadlineExceeded(ended)) {
    return SayLoss(launcher, StopMount(launcher, *mount, Millis(0)));
  }
  if (ended.ok()) ended = SayLoss(launcher, ForgetMount(launcher.dir(), *mount));
  if (!ended.ok()) return ended;
  launcher.options().say(absl::StrCat(engine->title, " on volume ", server.volume, " stopped"));
  return absl::OkStatus();
}

absl::Status Retire(Launcher& launcher, const ServerRecord& server) {
  ServerRecord retired = server;
  retired.retired = true;
  const absl::Status stopped = StopServer(launcher, server);
  return stopped.ok() ? RememberServer(launcher, retired) : stopped;
}

absl::Status InheritServer(Launcher& launcher, const std::string& parent,
                           const std::string& clone) {
  const ServerRecord* known = launcher.record().FindServer(parent);
  if (known == nullptr) return absl::OkStatus();
  const Engine* engine = FindEngine(known->engine);
  return RememberServer(
      launcher,
      {.volume = clone,
       .engine = known->engine,
       .address = {},
       .options = engine == nullptr ? known->options : engine->OptionsOfClone(known->options),
       .retired = true});
}

absl::Status ForgetServer(Launcher& launcher, const std::string& volume) {
  ClusterRecord record = launcher.record();
  const auto erased = std::erase_if(
      record.servers, [&](const ServerRecord& server) { return server.volume == volume; });
  return erased == 0 ? absl::OkStatus() : launcher.Save(record);
}

absl::StatusOr<size_t> StartServers(Launcher& launcher) {
  size_t count = 0;
  if (launcher.record().servers.empty()) return count;
  auto cluster = ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  ClusterRecord record = launcher.record();
  const size_t known = record.servers.size();
  // Somebody may have dropped its volume.
  std::erase_if(record.servers, [&](const ServerRecord& server) {
    return absl::IsNotFound((*cluster)->Find(server.volume).status());
  });
  if (record.servers.size() != known) {
    if (absl::Status saved = launcher.Save(record); !saved.ok()) return saved;
  }
  for (const ServerRecord& server : record.servers) {
    if (server.retired || launcher.StateOf(server.volume) != ProcessState::kDown) continue;
    absl::Status started = StartServer(launcher, server);
    if (absl::IsCancelled(started)) return started;
    count += started.ok() ? 1 : 0;
    if (!started.ok()) launcher.Add(std::move(started));
  }
  return count;
}

absl::Status StopServers(Launcher& launcher) {
  absl::Status first;
  for (const ServerRecord& server : launcher.record().servers) {
    if (launcher.StateOf(server.volume) == ProcessState::kDown) continue;
    const absl::Status stopped = StopServer(launcher, server);
    if (first.ok()) first = stopped;
  }
  return first;
}

}  // namespace hexad::launcher
