// What all handlers of the kernel's requests share: the files that a request is for, attributes in
// the kernel's form, the count of lookups, and the common replies.
#pragma once

#define FUSE_USE_VERSION 312
#include <fuse3/fuse_lowlevel.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <memory>
#include <utility>

#include "files/mount/mounted_files.h"
#include "files/mount/write_order.h"
#include "files/mount/write_through.h"

namespace hexad::compute::files {

class TableScans;

// How long the kernel may keep a name or attributes.
inline constexpr double kForEver = 1e9;  // seconds
// A killed mount cannot invalidate the kernel's caches. Directories expire, so that paths stop working.
inline double AttributeTimeout(const Attributes& file) { return S_ISDIR(file.mode) ? 1 : kForEver; }

// The user data of a session.
struct FuseContext {
  explicit FuseContext(MountedFiles& mounted) : files(mounted) {}

  MountedFiles& files;
  fuse_session* session = nullptr;
  WriteOrder write_order;
  bool syncs_on_close = false;
  bool serves_postgres = false;
  WriteThrough write_through;
  std::shared_ptr<TableScans> scans;  // may be null
};

// Replies once the change that `answer` reports is durable. A killed thread gets the answer early:
// the change is applied, and the kernel's caches must match.
template <class T, class Reply>
void ReplyWhenDurable(MountedFiles& files, pid_t thread, const Answer<T>& answer, Reply reply) {
  files.Sync([answer, reply = std::move(reply)](
                 int error) { reply(error == 0 || error == EINTR ? answer : Answer<T>{error}); },
             thread);
}

// Runs operations on behalf of a request's thread.
struct FuseCaller {
  MountedFiles& files;
  pid_t thread;
  const WriteThrough& write_through;

  template <class Attempt, class Reply>
  void Read(Attempt attempt, Reply reply) const {
    files.Read(std::move(attempt), std::move(reply), thread);
  }
  // Of metadata.
  template <class Attempt, class Reply>
  void Change(Attempt attempt, Reply reply) const {
    auto finish = [caller = *this, reply = std::move(reply)](const auto& answer) {
      if (!answer.ok() || !caller.write_through.CoversMetadata(caller.thread)) return reply(answer);
      ReplyWhenDurable(caller.files, caller.thread, answer, reply);
    };
    files.Change(std::move(attempt), std::move(finish), thread);
  }
};

FuseContext& ContextOf(fuse_req_t request);
MountedFiles& FilesOf(fuse_req_t request);
// For any request but a write: it shows that the thread's last write() has returned.
FuseCaller Asked(fuse_req_t request);

FileTime Now();
FileTime TimeOf(const timespec& time);
struct stat StatOf(const Attributes& file, uint32_t page_size);
fuse_entry_param EntryOf(const Attributes& file, uint32_t page_size);

// Takes back `times` lookups of the file. After the last one, a file without a name is freed.
void ForgetLookups(MountedFiles& files, Ino ino, uint64_t times);

// Returns a callback that replies with an answer's error code alone.
inline auto ReplyDone(fuse_req_t request) {
  return [request](const auto& answer) { fuse_reply_err(request, answer.error); };
}

}  // namespace hexad::compute::files
