// What all handlers of the kernel's requests share: the files that a request is for, attributes in
// the kernel's form, the count of lookups, and the common replies.
#pragma once

#define FUSE_USE_VERSION 312
#include <fuse3/fuse_lowlevel.h>
#include <sys/stat.h>

#include <cstdint>
#include <ctime>

#include "compute/files/mount/mounted_files.h"

namespace hexad::compute::files {

// How long the kernel may keep a name or attributes.
inline constexpr double kForEver = 1e9;  // seconds

MountedFiles& FilesOf(fuse_req_t request);
// As FilesOf, for any request but a write: it shows that the thread's last write() has returned.
MountedFiles& Asked(fuse_req_t request);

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
