// hexad-faults-preload.so: stands between a process of a test cluster and libc (process_faults.h).
//
// Only the calls that a disk's promise or a message depends on are wrapped. A wrapper allocates
// nothing and takes no lock: it runs inside RocksDB's and gRPC's most delicate moments.
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "launcher/faults/process_faults.h"

namespace {

using hexad::faults::kProcessFaultsMagic;
using hexad::faults::kProcessFaultsVariable;
using hexad::faults::ProcessFaultsBlock;

ProcessFaultsBlock* MapBlock() {
  const char* file = std::getenv(kProcessFaultsVariable);
  if (file == nullptr) return nullptr;
  // Not through open() below, which asks for the block.
  const int fd = static_cast<int>(syscall(SYS_openat, AT_FDCWD, file, O_RDWR | O_CLOEXEC));
  if (fd < 0) return nullptr;
  struct stat info{};
  void* memory = MAP_FAILED;
  if (fstat(fd, &info) == 0 && info.st_size == sizeof(ProcessFaultsBlock)) {
    memory = mmap(nullptr, sizeof(ProcessFaultsBlock), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  }
  close(fd);
  if (memory == MAP_FAILED) return nullptr;
  auto* block = static_cast<ProcessFaultsBlock*>(memory);
  if (block->magic != kProcessFaultsMagic) return nullptr;
  block->syncs = 0;
  block->sends = 0;
  return block;
}

ProcessFaultsBlock* Block() {
  static ProcessFaultsBlock* const block = MapBlock();
  return block;
}

template <typename Function>
Function Real(const char* name) {
  return reinterpret_cast<Function>(dlsym(RTLD_NEXT, name));
}

void DieIf(uint64_t now, uint64_t at) {
  if (at != 0 && now >= at) kill(getpid(), SIGKILL);
}

void Delay(uint64_t us) {
  if (us == 0) return;
  timespec pause{static_cast<time_t>(us / 1'000'000), static_cast<long>(us % 1'000'000) * 1'000};
  nanosleep(&pause, nullptr);
}

using Sync = int (*)(int);

int FaultySync(Sync real, int fd) {
  ProcessFaultsBlock* block = Block();
  if (block == nullptr) return real(fd);
  const uint64_t now = ++block->syncs;
  DieIf(now, block->die_at_sync);
  Delay(block->sync_delay_us);
  if (const uint64_t error = block->sync_error; error != 0) {
    errno = static_cast<int>(error);
    return -1;
  }
  const int result = real(fd);
  DieIf(now, block->die_after_sync);
  return result;
}

// What the process says must still be readable: its output is no part of its disk.
bool NoSpace(int fd) {
  ProcessFaultsBlock* block = Block();
  if (block == nullptr || block->disk_full == 0 || fd <= STDERR_FILENO) return false;
  struct stat info{};
  return fstat(fd, &info) == 0 && S_ISREG(info.st_mode);
}

int Full() {
  errno = ENOSPC;
  return -1;
}

using hexad::faults::FileOperation;

// The launcher keeps a node's data in the folder data/NODE; a store may name its files by an open
// folder instead. Programs and libraries, which the loader opens, are neither.
bool IsData(const char* path) {
  return std::strstr(path, "/data/") != nullptr || std::strncmp(path, "/proc/self/fd/", 14) == 0;
}

bool IsData(int fd) {
  char link[32];
  char path[PATH_MAX + 1];
  std::snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const ssize_t length = readlink(link, path, PATH_MAX);
  if (length <= 0) return false;
  path[length] = 0;
  return std::strstr(path, "/data/") != nullptr;
}

// True, with errno set, if such an operation on this file is to fail now.
template <typename File>
bool Fails(FileOperation operation, File file) {
  ProcessFaultsBlock* block = Block();
  if (block == nullptr || (block->file_operations & operation) == 0 || !IsData(file)) return false;
  ++block->file_failures;
  errno = static_cast<int>(block->file_error.load());
  return true;
}

FileOperation Opening(int flags) {
  return (flags & O_ACCMODE) == O_RDONLY ? hexad::faults::kOpenToRead : hexad::faults::kOpenToWrite;
}

// The third argument of open, which is there only if a file may be made.
#define MODE_OF(flags, mode)                    \
  mode_t mode = 0;                              \
  if (((flags) & (O_CREAT | O_TMPFILE)) != 0) { \
    va_list arguments;                          \
    va_start(arguments, flags);                 \
    mode = va_arg(arguments, mode_t);           \
    va_end(arguments);                          \
  }

}  // namespace

extern "C" {

int fsync(int fd) {
  static const auto real = Real<Sync>("fsync");
  return FaultySync(real, fd);
}

int fdatasync(int fd) {
  static const auto real = Real<Sync>("fdatasync");
  return FaultySync(real, fd);
}

int open(const char* path, int flags, ...) {
  static const auto real = Real<int (*)(const char*, int, mode_t)>("open");
  MODE_OF(flags, mode)
  return Fails(Opening(flags), path) ? -1 : real(path, flags, mode);
}

int open64(const char* path, int flags, ...) {
  static const auto real = Real<int (*)(const char*, int, mode_t)>("open64");
  MODE_OF(flags, mode)
  return Fails(Opening(flags), path) ? -1 : real(path, flags, mode);
}

int rename(const char* from, const char* to) {
  static const auto real = Real<int (*)(const char*, const char*)>("rename");
  return Fails(hexad::faults::kRename, from) ? -1 : real(from, to);
}

int unlink(const char* path) {
  static const auto real = Real<int (*)(const char*)>("unlink");
  return Fails(hexad::faults::kDelete, path) ? -1 : real(path);
}

ssize_t pread(int fd, void* bytes, size_t size, off_t at) {
  static const auto real = Real<ssize_t (*)(int, void*, size_t, off_t)>("pread");
  return Fails(hexad::faults::kRead, fd) ? -1 : real(fd, bytes, size, at);
}

ssize_t pread64(int fd, void* bytes, size_t size, off64_t at) {
  static const auto real = Real<ssize_t (*)(int, void*, size_t, off64_t)>("pread64");
  return Fails(hexad::faults::kRead, fd) ? -1 : real(fd, bytes, size, at);
}

int ftruncate(int fd, off_t size) {
  static const auto real = Real<int (*)(int, off_t)>("ftruncate");
  return Fails(hexad::faults::kResize, fd) ? -1 : real(fd, size);
}

int ftruncate64(int fd, off64_t size) {
  static const auto real = Real<int (*)(int, off64_t)>("ftruncate64");
  return Fails(hexad::faults::kResize, fd) ? -1 : real(fd, size);
}

ssize_t write(int fd, const void* bytes, size_t size) {
  static const auto real = Real<ssize_t (*)(int, const void*, size_t)>("write");
  if (Fails(hexad::faults::kWrite, fd)) return -1;
  return NoSpace(fd) ? Full() : real(fd, bytes, size);
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t at) {
  static const auto real = Real<ssize_t (*)(int, const void*, size_t, off_t)>("pwrite");
  if (Fails(hexad::faults::kWrite, fd)) return -1;
  return NoSpace(fd) ? Full() : real(fd, bytes, size, at);
}

ssize_t pwrite64(int fd, const void* bytes, size_t size, off64_t at) {
  static const auto real = Real<ssize_t (*)(int, const void*, size_t, off64_t)>("pwrite64");
  if (Fails(hexad::faults::kWrite, fd)) return -1;
  return NoSpace(fd) ? Full() : real(fd, bytes, size, at);
}

int fallocate(int fd, int mode, off_t at, off_t size) {
  static const auto real = Real<int (*)(int, int, off_t, off_t)>("fallocate");
  if (Fails(hexad::faults::kResize, fd)) return -1;
  return NoSpace(fd) ? Full() : real(fd, mode, at, size);
}

int fallocate64(int fd, int mode, off64_t at, off64_t size) {
  static const auto real = Real<int (*)(int, int, off64_t, off64_t)>("fallocate64");
  if (Fails(hexad::faults::kResize, fd)) return -1;
  return NoSpace(fd) ? Full() : real(fd, mode, at, size);
}

int statvfs(const char* path, struct statvfs* space) {
  static const auto real = Real<int (*)(const char*, struct statvfs*)>("statvfs");
  const int result = real(path, space);
  const ProcessFaultsBlock* block = Block();
  if (result == 0 && block != nullptr && block->disk_full != 0) {
    space->f_bfree = 0;
    space->f_bavail = 0;
  }
  return result;
}

int statvfs64(const char* path, struct statvfs64* space) {
  static const auto real = Real<int (*)(const char*, struct statvfs64*)>("statvfs64");
  const int result = real(path, space);
  const ProcessFaultsBlock* block = Block();
  if (result == 0 && block != nullptr && block->disk_full != 0) {
    space->f_bfree = 0;
    space->f_bavail = 0;
  }
  return result;
}

ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  static const auto real = Real<ssize_t (*)(int, const msghdr*, int)>("sendmsg");
  if (ProcessFaultsBlock* block = Block(); block != nullptr) {
    DieIf(++block->sends, block->die_at_send);
  }
  return real(fd, message, flags);
}

}  // extern "C"
