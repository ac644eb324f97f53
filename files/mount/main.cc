// hexad-mount: a volume as a file system, and perhaps a command that works on it.
#include <fcntl.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "files/mount/caller_threads.h"
#include "files/mount/fuse_mount.h"
#include "files/mount/housekeeping.h"
#include "files/mount/lease/command_lease.h"
#include "files/mount/lineage.h"
#include "files/mount/opened_volume.h"
#include "files/mount/owned_command.h"
#include "files/mount/placeholder.h"
#include "files/mount/service/mount_server.h"
#include "files/mount/serving.h"
#include "files/mount/sync_pause.h"
#include "files/overlay/mount/serve_overlay.h"
#include "process/cache_flags.h"
#include "process/command_line.h"
#include "process/freed_memory.h"
#include "process/server_process.h"
#include "process/users/own_filter.h"
#include "proto/tls/program_tls.h"
#include "proto/version_text.h"

namespace hexad::compute::files {
namespace {

constexpr int kWrongUsage = 2;

struct Flags {
  OpenSpec open;
  uint64_t at = 0;
  std::string folder;
  bool is_private = false;
  bool use_reserve = false;
  bool syncs_on_close = false;
  std::string user;
  int stop_signal = 0;
  uint64_t most_pages = MountOptions().most_pages;
  std::string end_file;
  MountAddresses addresses;
  std::string serves;
  std::string lineage_file;
  std::string overlay;
  std::string pgdata = "postgres/data";
  std::string log_level = "info";
  std::vector<std::string> command;
};

// The file system is there, and an empty one that nobody has claimed goes to the command's user.
absl::Status OpenFiles(MountedFiles& files, const std::string& volume,
                       const OwnedCommand& command) {
  const auto opened = std::make_shared<std::atomic<int>>(-1);
  files.Change(
      [user = command.user(), group = command.group()](MountState& state) -> Answer<Done> {
        const FileTime now(std::chrono::system_clock::now().time_since_epoch().count());
        if (const auto open = state.files.Open(now); !open.ok()) return open;
        const auto root = state.files.Describe(kRoot);
        if (!root.ok() || state.files.space().files > 1) return {root.error};
        const bool is_claimed =
            root.value.uid != 0 || root.value.gid != 0 || root.value.changed != root.value.modified;
        if (is_claimed || user == 0) return {};
        state.files.set_disk_state(quorum::SpaceState::kOk);  // like formatting, it takes one page
        Alteration owner;
        owner.uid = user;
        owner.gid = group;
        const int error = state.files.Alter(kRoot, owner, now).error;
        return {error == EROFS ? 0 : error};
      },
      [opened](const Answer<Done>& answer) {
        *opened = answer.error;
        Events::Wake();
      });
  while (*opened == -1) {
    if (Events::Pause())
      return absl::CancelledError("stopped before the volume's files could be read");
  }
  if (*opened == 0) return absl::OkStatus();
  const std::string problem = files.problem();
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", volume, " cannot be mounted: ",
                   problem.empty() ? std::generic_category().message(opened->load()) : problem));
}

// The first heartbeat brings the nodes' free space. Until then, the mount would accept any write.
void AwaitSpaceReport(const Volume& volume) {
  const Instant deadline = SteadyNow() + Duration::Seconds(2);
  while (!volume.FreeSpace().has_value() && volume.Status().mode == VolumeMode::kReadWrite &&
         SteadyNow() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

Ending NotStarted(const absl::Status& why) {
  if (absl::IsCancelled(why)) return {};  // by a stop signal
  return {UserErrorOf(why) == UserError::kFenced ? kFenced : kFailed, why};
}

FusePlace PlaceOf(const Flags& flags, const OwnedCommand& command) {
  return {.folder = flags.folder,
          .volume = flags.open.volume,
          .read_only = flags.open.at.has_value(),
          .absolute_links = flags.serves.empty(),
          .is_private = flags.is_private,
          .syncs_on_close = flags.syncs_on_close,
          .serves_postgres = flags.serves == "postgres",
          .write_through = WriteThrough(flags.serves, command.pid())};
}

Ending Serve(const Flags& flags, OwnedCommand& command, const sigset_t& signals) {
  process::RaiseFileLimit();
  const size_t buffer_bytes = BufferBytes(OptionsWithCaches(flags.open).cache_bytes);
  const process::FreedMemory freed_memory(static_cast<int>(buffer_bytes / 2));
  MountServer server;
  if (!flags.open.at.has_value()) {
    const absl::Status listening =
        server.Start(flags.open.volume, flags.folder, flags.addresses, flags.open.tls_dir);
    if (!listening.ok()) return {kFailed, listening};
  }
  auto opened = OpenForMount(flags.open);
  if (!opened.ok()) return NotStarted(opened.status());
  // Like `files` it is never freed: threads of libfuse and of the volume may still use it.
  auto* events = new Events;
  CommandLease lease(*opened, command, *events);
  if (absl::Status leased = lease.Acquire(); !leased.ok()) return NotStarted(leased);
  if (!flags.lineage_file.empty()) {
    const auto entry = opened->cluster->Find(flags.open.volume);
    const absl::Status written =
        entry.ok() ? WriteLineage(*opened->volume, *entry, flags.lineage_file) : entry.status();
    if (!written.ok()) return {kFailed, written};
  }

  MountOptions options;
  // One step of a truncate needs the leaves of up to 250,000 extents at once.
  options.cache_bytes = std::max<size_t>(buffer_bytes, 16 << 20);
  options.flush_bytes = buffer_bytes / 8;
  options.most_bytes = buffer_bytes / 2 * 3;
  options.most_pages = flags.most_pages;
  options.use_reserve = flags.use_reserve;
  options.write_calls = WriteCallsOf;
  options.activity = ActivityOf;
  if (flags.open.pauses_syncs) {
    auto machine = SyncPause::ThisMachine();
    if (!machine.ok()) return {kFailed, machine.status()};
    options.run_sync =
        std::bind_front(&SyncPause::Run, std::make_shared<SyncPause>(*std::move(machine)));
  }
  if (opened->view != nullptr) options.read_point = opened->view->read_point();
  if (!flags.open.at.has_value()) AwaitSpaceReport(*opened->volume);
  auto* files = new MountedFiles(opened->volume, options, [events](const absl::Status& why) {
    {
      const absl::MutexLock lock(&events->mutex);
      events->over = why;
    }
    Events::Wake();
  });
  Housekeeping housekeeping(*files);
  if (absl::Status whole = OpenFiles(*files, flags.open.volume, command); !whole.ok()) {
    // Another standby may have opened the volume at the same moment.
    return {opened->volume->Status().mode == VolumeMode::kFenced ? kFenced : kFailed, whole};
  }
  housekeeping.TidySoon();
  server.Attach(opened->volume, *files);
  auto mounted = FuseMount::Mount(PlaceOf(flags, command), *files, [events] {
    events->unmounted = true;
    Events::Wake();
  });
  if (!mounted.ok()) return {kFailed, mounted.status()};
  server.set_device((*mounted)->device());
  spdlog::info(
      "volume {} (epoch {}, LSN {}) is mounted at {}", flags.open.volume,
      opened->volume->Status().epoch.number,
      (opened->view == nullptr ? opened->volume->newest() : opened->view->read_point()).value(),
      flags.folder);
  command.Start(flags.folder);
  Ending ending = Serving(*events, *files, **mounted, command, !flags.command.empty()).Run(signals);
  files->Close();
  // A server's supervisor finds that out itself, and waits for this process to exit.
  if (ending.code == kFenced && flags.serves.empty() && !flags.open.leased) {
    ending.status = ExplainFencing(*opened, ending.status);
  }
  opened->volume->Close();
  return ending;
}

Ending ServeReplica(const Flags& flags, OwnedCommand& command, const sigset_t& signals) {
  process::RaiseFileLimit();
  const process::FreedMemory freed_memory(process::FreedMemory::kLittle);
  const FusePlace place{flags.folder, flags.open.volume, false, false, flags.is_private};
  std::string pgdata = std::filesystem::path(flags.pgdata + "/").lexically_normal().relative_path();
  if (pgdata.ends_with('/')) pgdata.pop_back();
  if (pgdata.empty() || pgdata == "." || (pgdata + "/").starts_with("../")) {
    return {kWrongUsage,
            absl::InvalidArgumentError(
                "--pgdata must be a subdirectory of the volume, such as postgres/data")};
  }
  return overlay::ServeOverlay({flags.open, place, flags.overlay, pgdata, !flags.command.empty()},
                               command, signals);
}

// What is done before there is a second thread.
Ending Run(Flags flags) {
  std::error_code error;
  flags.folder = std::filesystem::absolute(flags.folder, error).lexically_normal().string();
  while (flags.folder.size() > 1 && flags.folder.back() == '/') flags.folder.pop_back();
  // As the kernel names it; what a killed mount has left there has no other name.
  if (const auto real = std::filesystem::canonical(flags.folder, error); !error) {
    flags.folder = real;
  }
  if (flags.open.reader_name.empty()) flags.open.reader_name = absl::StrCat("mount ", flags.folder);
  // Other commands find this process by what it has open in the cluster's folder.
  if (open(flags.open.topology.c_str(), O_RDONLY | O_CLOEXEC) < 0) {
    return {kFailed, absl::ErrnoToStatus(errno, absl::StrCat("cannot read ", flags.open.topology))};
  }
  if (absl::Status device = CheckDevice(); !device.ok()) return {kFailed, device};
  const absl::Status filters = process::StartUserFilterFromEnvironment();
  if (!filters.ok()) return {kFailed, filters};
  if (flags.is_private) {
    if (absl::Status hidden = HideMounts(); !hidden.ok()) return {kFailed, hidden};
  }
  if (absl::Status usable = PrepareFolder(flags.folder); !usable.ok()) return {kFailed, usable};
  const auto command =
      OwnedCommand::Prepare(flags.command, {flags.user, flags.stop_signal, flags.open.leased});
  if (!command.ok()) return {kWrongUsage, command.status()};
  sigset_t signals = process::BlockStopSignals();
  for (const int signal : {SIGUSR1, SIGCHLD}) sigaddset(&signals, signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  if (!flags.overlay.empty()) return ServeReplica(flags, **command, signals);
  return Serve(flags, **command, signals);
}

// `hexad umount` is not this process's parent, and learns the ending from the file.
void Report(const Ending& ending, const std::string& end_file) {
  const std::string why(ending.status.message());
  if (!ending.status.ok()) std::fprintf(stderr, "hexad-mount: %s\n", why.c_str());
  if (!end_file.empty()) std::ofstream(end_file, std::ios::app) << getpid() << ":" << why << "\n";
}

void AddNetworkFlags(CLI::App& app, Flags& flags) {
  app.add_option("--metrics", flags.addresses.metrics,
                 "HOST:PORT for Prometheus metrics; port 0 picks a free one")
      ->capture_default_str();
  app.add_option("--listen", flags.addresses.listen,
                 "HOST:PORT for status and flush requests; port 0 picks a free one")
      ->capture_default_str();
  app.add_option("--advertise", flags.addresses.advertise,
                 "Name or address of this host, for those requests (default: that of --listen)")
      ->type_name("HOST");
  app.add_option("--tls", flags.open.tls_dir, proto::tls::kTlsFlagHelp)->type_name("DIR");
}

void AddFailoverFlags(CLI::App& app, Flags& flags) {
  app.add_flag("--standby", flags.open.standby, "Wait until the volume has no live writer")
      ->excludes("--at")
      ->excludes("--force");
  app.add_flag("--lease", flags.open.leased,
               "Run COMMAND under a 5 s lease; kill it if that expires")
      ->excludes("--at")
      ->needs("COMMAND");
  app.add_option("--stop-signal", flags.stop_signal,
                 "Stop COMMAND with this signal number (default: SIGTERM to its process group)")
      ->check(CLI::Range(1, NSIG - 1));
}

void AddOverlayFlags(CLI::App& app, Flags& flags) {
  // An empty value must not mount the volume for writing.
  const auto is_path = [](const std::string& text) {
    return text.empty() ? "must not be empty" : "";
  };
  CLI::Option* overlay =
      app.add_option("--overlay", flags.overlay,
                     "Mount a snapshot, keep changes in this directory, and discard them at exit")
          ->type_name("DIR")
          ->check(is_path);
  for (const char* other :
       {"--at", "--force", "--standby", "--lease", "--epoch-file", "--lineage-file",
        "--use-reserve", "--pause-syncs", "--most-pages", "--metrics", "--listen", "--advertise"}) {
    overlay->excludes(other);
  }
  app.add_option("--pgdata", flags.pgdata, "PostgreSQL's data directory within the volume")
      ->needs(overlay)
      ->check(is_path)
      ->capture_default_str();
  app.add_option("--reader-name", flags.open.reader_name,
                 "Name of the read hold of --at or --overlay (default: the mount point)");
}

}  // namespace
}  // namespace hexad::compute::files

int main(int argc, char** argv) {
  if (argc > 1 && std::string(argv[1]) == hexad::compute::files::kPlaceholderFlag) {
    _exit(hexad::compute::files::RunPlaceholder(std::vector<std::string>(argv, argv + argc)));
  }
  // What test clusters load into their processes is not for the command.
  if (const char* preloaded = getenv("LD_PRELOAD");
      preloaded != nullptr && absl::StrContains(preloaded, "hexad-faults-preload")) {
    unsetenv("LD_PRELOAD");
  }
  hexad::process::SetUpLibraries();
  hexad::compute::files::Flags flags;
  CLI::App app("hexad-mount: mounts a Hexad volume as a file system");
  app.add_option("--topology", flags.open.topology, "Cluster file (TOML)")->required();
  app.add_option("--volume", flags.open.volume, "Volume name")->required();
  app.add_option("--volume-id", flags.open.volume_id, "Refuse any other volume of that name");
  app.add_option("--dir", flags.folder, "Mount point: an empty directory")->required();
  const CLI::Option* at = app.add_option("--at", flags.at, "Mount read-only as of this LSN");
  app.add_flag("--private", flags.is_private, "Make the mount visible only to COMMAND");
  app.add_flag("--use-reserve", flags.use_reserve,
               "Keep writing when disk space is low, in order to delete data");
  app.add_flag("--pause-syncs", flags.open.pauses_syncs,
               "Delay fsync replies by up to 10 ms while the CPUs are saturated");
  app.add_flag("--sync-on-close", flags.syncs_on_close, "Make each close() wait like an fsync");
  app.add_option("--as", flags.user, "User to run the command as (default: the caller)");
  app.add_flag("--force", flags.open.force, "Take over the volume, fencing its current writer");
  app.add_option("--epoch-file", flags.open.epoch_file,
                 "File that records the last writer's epoch, so that the next mount need not wait "
                 "for that writer");
  app.add_option("--end-file", flags.end_file,
                 "On exit, append a line to this file: the pid, a colon and the error, if any");
  hexad::compute::files::AddNetworkFlags(app, flags);
  app.add_option("--serves", flags.serves,
                 "Database engine that COMMAND runs; it cannot create absolute symbolic links, and "
                 "the mount syncs what that engine acknowledges without an fsync");
  app.add_option("--lineage-file", flags.lineage_file,
                 "Write the volume's timeline and backtracks to this file before COMMAND starts");
  app.add_option("--most-pages", flags.most_pages, "Capacity of the file system, in pages")
      ->check(CLI::Range(uint64_t{64}, flags.most_pages));
  app.add_option("--log-level", flags.log_level, "Minimum severity to log")
      ->check(CLI::IsMember(hexad::process::LogLevels()))
      ->capture_default_str();
  app.add_option("COMMAND", flags.command,
                 "Command to run in the mount, after --; the volume is unmounted when it exits");
  hexad::compute::files::AddFailoverFlags(app, flags);
  hexad::process::AddCacheFlags(app, flags.open.cache);
  hexad::compute::files::AddOverlayFlags(app, flags);
  app.set_version_flag("--version", "hexad-mount " + hexad::proto::VersionText());
  try {
    hexad::process::ParseCommandLine(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : hexad::compute::files::kWrongUsage;
  }
  if (at->count() > 0) flags.open.at = hexad::Lsn(flags.at);
  hexad::process::StartLog("hexad-mount", flags.log_level);
  const auto ending = hexad::compute::files::Run(flags);
  hexad::compute::files::Report(ending, flags.end_file);
  std::fflush(nullptr);
  _exit(ending.code);  // threads that wait for the kernel are not waited for
}
