#include "files/mount/fuse_mount.h"

#include <fcntl.h>
#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/mount.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "files/mount/fuse_names.h"
#include "files/mount/fuse_operations.h"
#include "files/mount/placeholder.h"
#include "files/mount/scan/fuse_scans.h"
#include "process/unique_fd.h"

namespace hexad::compute::files {
namespace {

namespace fs = std::filesystem;

constexpr char kDevice[] = "/dev/fuse";
constexpr unsigned kMostThreads = 10;
constexpr char kReadAheadKib[] = "1024";

// No request makes its thread wait. Further threads only take turns with cold caches, unless there are
// processors for them beside those of the program that asks.
unsigned RequestThreads() {
  return std::clamp(std::thread::hardware_concurrency() / 2, 1U, kMostThreads);
}

// libfuse tells why something failed by its log alone.
absl::Mutex last_message_mutex;
std::string& LastMessage() ABSL_EXCLUSIVE_LOCKS_REQUIRED(last_message_mutex) {
  static std::string message;
  return message;
}

std::string LastFuseMessage() {
  const absl::MutexLock lock(&last_message_mutex);
  return LastMessage();
}

void HearFuse(fuse_log_level level, const char* format, va_list values) {
  std::array<char, 512> line{};
  std::vsnprintf(line.data(), line.size(), format, values);
  const std::string text(absl::StripTrailingAsciiWhitespace(line.data()));
  if (level <= FUSE_LOG_ERR) {
    const absl::MutexLock lock(&last_message_mutex);
    LastMessage() = text;
  }
  spdlog::debug("libfuse: {}", text);
}

absl::Status CannotMount(const std::string& folder) {
  std::string why = LastFuseMessage();
  if (why.empty()) why = std::strerror(errno);
  const std::string needed =
      geteuid() == 0 ? "a container needs --cap-add SYS_ADMIN for it"
                     : "without root it needs fusermount3 from the package fuse3 (apt install "
                       "fuse3), or user namespaces (--private)";
  return absl::FailedPreconditionError(
      absl::StrCat("the kernel mounts nothing at ", folder, ": ", why, "; ", needed));
}

// The kernel's own default is 128 KiB, whatever a file system asks for.
void RaiseReadAhead(dev_t device) {
  std::ofstream(
      absl::StrCat("/sys/class/bdi/", major(device), ":", minor(device), "/read_ahead_kb"))
      << kReadAheadKib;
}

absl::Status WriteTo(const std::string& file, const std::string& text) {
  const process::UniqueFd fd(open(file.c_str(), O_WRONLY | O_CLOEXEC));
  if (fd.is_open() && write(fd.get(), text.data(), text.size()) == std::ssize(text)) {
    return absl::OkStatus();
  }
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", file));
}

}  // namespace

absl::Status CheckDevice() {
  if (process::UniqueFd(open(kDevice, O_RDWR | O_CLOEXEC)).is_open()) return absl::OkStatus();
  const int error = errno;
  if (error == EACCES || error == EPERM) {
    return absl::FailedPreconditionError(
        absl::StrCat("this user may not open ", kDevice, " (", std::strerror(error),
                     "): run as root, or make it readable and writable for all, as Debian does"));
  }
  return absl::FailedPreconditionError(
      absl::StrCat("there is no ", kDevice, " (", std::strerror(error),
                   "): modprobe fuse; a container needs --device /dev/fuse --cap-add SYS_ADMIN"));
}

absl::Status PrepareFolder(const std::string& folder) {
  if (const auto top = process::MountTable::Of().At(folder); top.has_value() && top->is_hexad()) {
    if (process::HasFailed(folder)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("volume ", top->source, " is mounted at ",
                                                      folder, "; choose another directory"));
  }
  std::error_code error;
  const fs::directory_iterator inside(folder, error);
  if (error == std::errc::no_such_file_or_directory) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no folder ", folder, ": mkdir -p ", folder));
  }
  if (error) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot mount at ", folder, ": ", error.message()));
  }
  if (inside == fs::directory_iterator()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(folder, " is not empty: its files would be hidden; choose an empty folder"));
}

absl::Status HideMounts() {
  const uid_t user = geteuid();
  const gid_t group = getegid();
  const bool is_root = user == 0;
  if (unshare(is_root ? CLONE_NEWNS : CLONE_NEWNS | CLONE_NEWUSER) != 0) {
    const std::string why = std::strerror(errno);
    return absl::FailedPreconditionError(absl::StrCat(
        "no mount namespace of its own: ", why, "; ",
        is_root
            ? "a container needs --cap-add SYS_ADMIN for it"
            : "run as root, or allow user namespaces: sysctl kernel.unprivileged_userns_clone=1 "
              "(Debian), kernel.apparmor_restrict_unprivileged_userns=0 (Ubuntu)"));
  }
  if (!is_root) {
    // The same user as before, who may mount here.
    absl::Status mapped = WriteTo("/proc/self/setgroups", "deny");
    if (mapped.ok()) {
      mapped = WriteTo("/proc/self/uid_map", absl::StrCat(user, " ", user, " 1"));
    }
    if (mapped.ok()) {
      mapped = WriteTo("/proc/self/gid_map", absl::StrCat(group, " ", group, " 1"));
    }
    if (!mapped.ok()) return mapped;
  }
  // What others mount and unmount is still seen here, and nothing the other way round.
  if (mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot keep mounts to this process");
}

absl::StatusOr<std::unique_ptr<FuseMount>> FuseMount::Mount(const FusePlace& place,
                                                            MountedFiles& files,
                                                            std::function<void()> ended) {
  fuse_lowlevel_ops operations = FuseOperations();
  if (!place.absolute_links) RefuseAbsoluteLinks(operations);
  auto* context = new FuseContext(files);
  context->syncs_on_close = place.syncs_on_close;
  context->serves_postgres = place.serves_postgres;
  context->write_through = place.write_through;
  if (place.serves_postgres) EnableScans(*context, operations);
  return Mount(place, {&operations, context, RequestThreads(), RequestThreads(), &context->session},
               std::move(ended));
}

absl::StatusOr<std::unique_ptr<FuseMount>> FuseMount::Mount(const FusePlace& place,
                                                            const FuseHandlers& handlers,
                                                            std::function<void()> ended) {
  // Only now, so that the directory below is not exposed while the volume opens, or if that fails.
  if (absl::Status gone = process::DetachFailedMounts(place.folder); !gone.ok()) return gone;
  if (absl::Status usable = PrepareFolder(place.folder); !usable.ok()) return usable;
  fuse_set_log_func(HearFuse);
  std::string options = absl::StrCat("fsname=", place.volume, ",subtype=hexad,default_permissions");
  if (geteuid() == 0) absl::StrAppend(&options, ",allow_other");
  if (place.read_only) absl::StrAppend(&options, ",ro");
  std::string program = "hexad-mount";
  std::string flag = "-o";
  std::array<char*, 3> words = {program.data(), flag.data(), options.data()};
  fuse_args arguments = FUSE_ARGS_INIT(static_cast<int>(words.size()), words.data());
  fuse_session* session = fuse_session_new(&arguments, handlers.operations,
                                           sizeof(fuse_lowlevel_ops), handlers.context);
  if (handlers.session != nullptr) *handlers.session = session;
  fuse_opt_free_args(&arguments);
  if (session == nullptr) {
    return absl::InternalError(absl::StrCat("libfuse: ", LastFuseMessage()));
  }
  errno = 0;
  if (fuse_session_mount(session, place.folder.c_str()) != 0) {
    absl::Status why = CannotMount(place.folder);
    fuse_session_destroy(session);
    return why;
  }
  const auto entry = process::MountTable::Of().At(place.folder);
  if (!entry.has_value() || !entry->is_hexad()) {
    return absl::FailedPreconditionError(
        absl::StrCat("/proc/self/mountinfo does not list the new mount at ", place.folder));
  }
  RaiseReadAhead(entry->device);
  auto mounted = std::unique_ptr<FuseMount>(new FuseMount(place, *entry, session));
  mounted->loop_ = std::thread([session, handlers, ended = std::move(ended)] {
    fuse_loop_config* config = fuse_loop_cfg_create();
    fuse_loop_cfg_set_clone_fd(config, 1);
    fuse_loop_cfg_set_max_threads(config, handlers.max_threads);
    fuse_loop_cfg_set_idle_threads(config, handlers.idle_threads);
    fuse_session_loop_mt(session, config);
    fuse_loop_cfg_destroy(config);
    ended();
  });
  return mounted;
}

void FuseMount::Detach() {
  if (!IsConnected(fuse_session_fd(session_))) return;
  const absl::Status detached = process::DetachMount(entry_.id, entry_.device);
  if (!detached.ok()) spdlog::warn("{}", std::string(detached.message()));
}

// Names need no invalidation: each step of a path checks its directory's attributes. An error means
// that the kernel has already forgotten the file.
void FuseMount::DropCaches(const std::vector<Ino>& cached) {
  if (!IsConnected(fuse_session_fd(session_))) return;
  fuse_lowlevel_notify_inval_inode(session_, kRoot.value(), 0, 0);
  for (const Ino ino : cached) fuse_lowlevel_notify_inval_inode(session_, ino.value(), 0, 0);
}

void FuseMount::Fail(const std::vector<Ino>& cached, const absl::Status& why) {
  if (place_.is_private) return;
  DropCaches(cached);
  const int connection = fuse_session_fd(session_);
  const auto entry = process::MountTable::Of().Find(entry_.id, entry_.device);
  if (!entry.has_value() || !IsConnected(connection)) return;
  const absl::Status started = StartPlaceholder(connection, place_, *entry, why);
  if (!started.ok()) spdlog::warn("{}", std::string(started.message()));
  spdlog::warn("{} returns errors until it is unmounted or mounted again", entry->path);
}

// The last thing that a process does: threads of libfuse may still wait for the kernel.
FuseMount::~FuseMount() { loop_.detach(); }

}  // namespace hexad::compute::files
