#include "bench/floor/floor_file.h"

#define FUSE_USE_VERSION 312
#include <fcntl.h>
#include <fuse3/fuse_lowlevel.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <deque>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "bench/floor/floor_streams.h"
#include "files/mount/sync_pause.h"

namespace hexad::floor {
namespace {

using compute::files::SyncPause;

constexpr double kAttributesHold = 1e9;  // seconds

// Syncs that wait for their boxcars. Thread-safe.
class WaitingSyncs {
 public:
  void Add(SyncPause::Synced sync) {
    const absl::MutexLock lock(&mutex_);
    waiting_.push_back(std::move(sync));
  }

  // Returns how many syncs there have been.
  uint64_t Answer(const FloorProgress& progress) {
    const absl::MutexLock lock(&mutex_);
    for (; !waiting_.empty(); waiting_.pop_front(), ++answered_) {
      const bool is_durable = answered_ < progress.durable;
      if (!is_durable && progress.has_quorum) break;
      if (!is_durable) std::fputs("floor: a sync fails: fewer than four nodes are left\n", stderr);
      waiting_.front()(is_durable ? 0 : EIO);
    }
    return answered_ + waiting_.size();
  }

 private:
  absl::Mutex mutex_;
  std::deque<SyncPause::Synced> waiting_ ABSL_GUARDED_BY(mutex_);
  uint64_t answered_ ABSL_GUARDED_BY(mutex_) = 0;
};

struct CoveredFile {
  struct stat attributes{};
  std::span<char> bytes;  // a private mapping
  size_t changed = 0;     // bytes, since the last sync
  WaitingSyncs syncs;
  FloorStreams* streams = nullptr;
  SyncPause* pause = nullptr;

  static CoveredFile& Of(fuse_req_t request) {
    return *static_cast<CoveredFile*>(fuse_req_userdata(request));
  }
  // Shorter than `size` at the file's end.
  std::span<char> At(off_t offset, size_t size) const {
    const size_t from = std::min(static_cast<size_t>(offset), bytes.size());
    return bytes.subspan(from, std::min(size, bytes.size() - from));
  }
};

absl::Status MapFile(const std::string& path, CoveredFile& file) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  const absl::Cleanup closed = [fd] { close(fd); };
  if (fstat(fd, &file.attributes) != 0) return absl::ErrnoToStatus(errno, path);
  if (!S_ISREG(file.attributes.st_mode) || file.attributes.st_size == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is no file with bytes in it; name a server's log, at its full size"));
  }
  const auto size = static_cast<size_t>(file.attributes.st_size);
  void* bytes = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, fd, 0);
  if (bytes == MAP_FAILED) return absl::ErrnoToStatus(errno, absl::StrCat("cannot map ", path));
  file.bytes = {static_cast<char*>(bytes), size};
  return absl::OkStatus();
}

// From the first byte that differs to the last: what a log has grown by, if its last page is written again.
size_t ChangedSpan(std::span<const char> before, std::span<const char> after) {
  const auto first = std::ranges::mismatch(after, before).in1;
  const auto end = std::mismatch(after.rbegin(), std::reverse_iterator(first), before.rbegin());
  return static_cast<size_t>(end.first.base() - first);
}

fuse_lowlevel_ops FileOperations() {
  fuse_lowlevel_ops ops{};
  // As a volume's mount: the kernel trusts what it has cached, and asks once about opening.
  ops.init = [](void*, fuse_conn_info* connection) {
    connection->want &= ~unsigned{FUSE_CAP_AUTO_INVAL_DATA};
  };
  ops.open = [](fuse_req_t request, fuse_ino_t, fuse_file_info*) {
    fuse_reply_err(request, ENOSYS);
  };
  ops.getattr = [](fuse_req_t request, fuse_ino_t, fuse_file_info*) {
    fuse_reply_attr(request, &CoveredFile::Of(request).attributes, kAttributesHold);
  };
  ops.read = [](fuse_req_t request, fuse_ino_t, size_t size, off_t offset, fuse_file_info*) {
    const std::span<char> bytes = CoveredFile::Of(request).At(offset, size);
    fuse_reply_buf(request, bytes.data(), bytes.size());
  };
  ops.write = [](fuse_req_t request, fuse_ino_t, const char* bytes, size_t size, off_t offset,
                 fuse_file_info*) {
    CoveredFile& file = CoveredFile::Of(request);
    const std::span<char> place = file.At(offset, size);
    if (place.size() < size) return (void)fuse_reply_err(request, ENOSPC);
    file.changed += ChangedSpan(place, {bytes, size});
    std::memcpy(place.data(), bytes, size);
    fuse_reply_write(request, size);
  };
  ops.fsync = [](fuse_req_t request, fuse_ino_t, int, fuse_file_info*) {
    CoveredFile& file = CoveredFile::Of(request);
    file.streams->SetBoxcarBytes(std::min(std::exchange(file.changed, 0), kFullFrameBytes));
    const auto answer = [request](int error) { fuse_reply_err(request, error); };
    const auto sync = [&file](SyncPause::Synced synced) {
      file.syncs.Add(std::move(synced));
      file.streams->Send();
    };
    if (file.pause == nullptr) return sync(answer);
    file.pause->Run(fuse_req_ctx(request)->pid, sync, answer);
  };
  return ops;
}

// libfuse's loop ends only if a signal interrupts its own thread. gRPC's threads inherit this mask.
void MaskStopSignals(int how) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGHUP, SIGINT, SIGTERM}) sigaddset(&signals, signal);
  pthread_sigmask(how, &signals, nullptr);
}

using Session = std::unique_ptr<fuse_session, void (*)(fuse_session*)>;

Session NewSession(CoveredFile& file) {
  std::string program = "hexad-bench-floor";
  std::string options =
      geteuid() == 0 ? "-odefault_permissions,allow_other" : "-odefault_permissions";
  std::array<char*, 2> words = {program.data(), options.data()};
  fuse_args arguments = FUSE_ARGS_INIT(static_cast<int>(words.size()), words.data());
  const fuse_lowlevel_ops ops = FileOperations();
  Session session(fuse_session_new(&arguments, &ops, sizeof ops, &file), fuse_session_destroy);
  fuse_opt_free_args(&arguments);
  return session;
}

}  // namespace

absl::Status ServeFloorFile(const std::vector<std::string>& addresses, const std::string& file,
                            bool pauses_syncs) {
  CoveredFile covered;
  if (absl::Status mapped = MapFile(file, covered); !mapped.ok()) return mapped;
  const absl::Cleanup unmapped = [&covered] { munmap(covered.bytes.data(), covered.bytes.size()); };
  const Session session = NewSession(covered);
  if (session == nullptr || fuse_set_signal_handlers(session.get()) != 0) {
    return absl::InternalError("libfuse does not start; its message is above");
  }
  const absl::Cleanup ended = [&session] {
    fuse_session_unmount(session.get());
    fuse_remove_signal_handlers(session.get());
  };
  MaskStopSignals(SIG_BLOCK);
  std::optional<SyncPause> pause;
  if (pauses_syncs) {
    auto machine = SyncPause::ThisMachine();
    if (!machine.ok()) return machine.status();
    covered.pause = &pause.emplace(*std::move(machine));
  }
  FloorStreams streams(addresses, 0,
                       [&covered](const FloorProgress& now) { return covered.syncs.Answer(now); });
  covered.streams = &streams;
  absl::Status connected = streams.Connect();
  MaskStopSignals(SIG_UNBLOCK);
  if (!connected.ok()) return connected;
  if (fuse_session_mount(session.get(), file.c_str()) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot mount on ", file, ": it needs /dev/fuse, and root or fusermount3"));
  }
  const int error = -fuse_session_loop(session.get());
  return error > 0 ? absl::ErrnoToStatus(error, "FUSE") : absl::OkStatus();
}

}  // namespace hexad::floor
