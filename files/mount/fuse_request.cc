#include "files/mount/fuse_request.h"

#include <algorithm>

namespace hexad::compute::files {
namespace {

timespec TimeSpec(FileTime time) {
  constexpr int64_t kSecond = 1'000'000'000;
  int64_t seconds = time.value() / kSecond;
  int64_t nanos = time.value() % kSecond;
  if (nanos < 0) {
    nanos += kSecond;
    --seconds;
  }
  return {seconds, nanos};
}

// Gives back a part of the pages of a file that has no name. It is its own attempt and reply.
struct ForgetStep {
  MountedFiles& files;
  Ino ino;

  Answer<bool> operator()(MountState& state) const {
    if (state.lookups.Has(ino)) return {};  // it was looked up again
    if (state.files.KeepTime(ino).error == kWantsPages) return {kWantsPages};
    return state.files.Forget(ino);
  }
  void operator()(const Answer<bool>& has_more) const {
    if (has_more.ok() && has_more.value) files.ChangeLater(*this, *this);
  }
};

}  // namespace

FuseContext& ContextOf(fuse_req_t request) {
  return *static_cast<FuseContext*>(fuse_req_userdata(request));
}

MountedFiles& FilesOf(fuse_req_t request) { return ContextOf(request).files; }

FuseCaller Asked(fuse_req_t request) {
  const FuseCaller caller{FilesOf(request), fuse_req_ctx(request)->pid,
                          ContextOf(request).write_through};
  caller.files.Heard(caller.thread);
  return caller;
}

FileTime Now() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return FileTime(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

FileTime TimeOf(const timespec& time) {
  constexpr int64_t kSecond = 1'000'000'000;
  constexpr int64_t kLimit = (INT64_MAX / kSecond) - 1;  // the years 1677 to 2262
  return FileTime((std::clamp<int64_t>(time.tv_sec, -kLimit, kLimit) * kSecond) + time.tv_nsec);
}

struct stat StatOf(const Attributes& file, uint32_t page_size) {
  struct stat stat{};
  stat.st_ino = file.ino.value();
  stat.st_mode = file.mode;
  stat.st_nlink = file.links;
  stat.st_uid = file.uid;
  stat.st_gid = file.gid;
  stat.st_rdev = file.device;
  stat.st_size = static_cast<off_t>(file.size);
  stat.st_blksize = page_size;
  stat.st_blocks = static_cast<blkcnt_t>(file.pages * (page_size / 512));
  stat.st_mtim = TimeSpec(file.modified);
  stat.st_ctim = TimeSpec(file.changed);
  stat.st_atim = stat.st_mtim;  // nobody keeps the time of the last read
  return stat;
}

fuse_entry_param EntryOf(const Attributes& file, uint32_t page_size) {
  fuse_entry_param entry{};
  entry.ino = file.ino.value();
  entry.attr = StatOf(file, page_size);
  entry.attr_timeout = AttributeTimeout(file);
  entry.entry_timeout = kForEver;
  return entry;
}

void ForgetLookups(MountedFiles& files, Ino ino, uint64_t times) {
  if (ino == kRoot) return;
  // Never waits, and adds nothing.
  files.Read(
      [ino, times](MountState& state) { return Answer<bool>{0, state.lookups.Forget(ino, times)}; },
      [&files, ino](const Answer<bool>& is_last) {
        const ForgetStep step{files, ino};
        if (is_last.value) files.Change(step, step);
      });
}

}  // namespace hexad::compute::files
