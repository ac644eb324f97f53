#include "files/mount/fuse_bytes.h"

#include <fcntl.h>
#include <linux/falloc.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "files/mount/caller_threads.h"
#include "files/mount/postgres_files.h"

namespace hexad::compute::files {
namespace {

// Only whole pages are read directly, and the kernel's read-ahead may start or end inside one.
// A reader that reads once is left alone: its next read needs the rest of that page.
FileSystem::ReadRequest ToWholePages(FileSystem::ReadRequest read, uint32_t page_size) {
  if (read.how == FileSystem::Reading::kOnce || read.size <= page_size) return read;
  const uint64_t lead = read.offset % page_size;
  read.offset -= lead;
  read.size = (lead + read.size + page_size - 1) / page_size * page_size;
  return read;
}

// Of a thread that is in the midst of a write(), what it writes may be read from here.
void ServeRead(fuse_req_t request, FileSystem::ReadRequest what, ReadPath path) {
  what.path = path;
  const FileSystem::ReadRequest wide = ToWholePages(what, FilesOf(request).page_size());
  const auto reply = [request, what, lead = what.offset - wide.offset](Answer<StartedRead> read) {
    if (!read.ok()) return (void)fuse_reply_err(request, read.error);
    if (!read.value.Finish(std::bind_front(ServeRead, request, what))) return;
    const std::span<char> rest = read.value.bytes().subspan(std::min(lead, read.value.size));
    fuse_reply_buf(request, rest.data(), std::min(rest.size(), what.size));
  };
  FilesOf(request).Read([wide](MountState& state) { return state.files.StartRead(wide); }, reply,
                        fuse_req_ctx(request)->pid);
}

void ReadBytes(fuse_req_t request, fuse_ino_t file, size_t size, off_t offset,
               fuse_file_info* info) {
  // The kernel caches these bytes, and no write through this descriptor needs them for its difference.
  // Kept here, a log's replay or a backup would push out the pages that are written next.
  const bool is_once = (info->flags & (O_ACCMODE | O_DIRECT)) == O_RDONLY;
  const auto how = is_once ? FileSystem::Reading::kOnce : FileSystem::Reading::kAndKeep;
  ServeRead(request, {Ino(file), static_cast<uint64_t>(offset), size, how},
            ReadPath::kDirectOrFetch);
}

// The bytes lie in the request's buffer, which is used again once the handler has returned.
struct WriteAttempt {
  WritePart part;
  std::string_view bytes;
  FileTime now;
  const FuseContext* context;
  std::shared_ptr<const std::string> kept = nullptr;

  void Keep() {
    if (kept != nullptr) return;
    kept = std::make_shared<const std::string>(bytes);
    bytes = *kept;
  }
  // The value says whether the reply must wait until the write is durable.
  Answer<bool> operator()(MountState& state) const {
    const std::string_view name = state.lookups.NameOf(part.file);
    const auto how = context->serves_postgres ? PostgresWriting(name, part) : Writing::kInOrder;
    const int error = state.files.Write(part.file, part.offset, bytes, now, how).error;
    if (error == 0) DiscardFinishedWal(state.files, name, part);
    return {error, context->write_through.CoversWrite(name, part)};
  }
};

void ApplyWrite(fuse_req_t request, const WriteAttempt& attempt) {
  FuseContext& context = ContextOf(request);
  const auto reply = [request, &context, part = attempt.part](const Answer<bool>& written) {
    if (written.ok()) {
      fuse_reply_write(request, part.size);
    } else {
      fuse_reply_err(request, written.error);
    }
    context.write_order.Answered(part);
  };
  context.files.Change(
      attempt,
      [&files = context.files, part = attempt.part, reply](const Answer<bool>& written) {
        if (!written.ok() || !written.value) return reply(written);
        files.Heard(part.caller());  // or the sync would wait for this write() to return
        ReplyWhenDurable(files, part.thread, written, reply);
      },
      attempt.part.thread);
}

void WriteBytes(fuse_req_t request, fuse_ino_t file, const char* bytes, size_t size, off_t offset,
                fuse_file_info* info) {
  WritePart part{.file = Ino(file), .offset = static_cast<uint64_t>(offset), .size = size};
  if (info->writepage != 0) {
    part.kind = WritePart::Kind::kMapped;
  } else {
    part.thread = fuse_req_ctx(request)->pid;
    if ((info->flags & O_DIRECT) != 0) part.kind = WritePart::Kind::kDirect;
  }
  // Before the answer: until then the thread cannot leave its call.
  if (part.MayHaveRest()) part.calls = WriteCallsOf(part.thread);
  WriteAttempt attempt{part, {bytes, size}, Now(), &ContextOf(request)};
  const auto defer = [&]() -> WriteOrder::Resume {
    attempt.Keep();
    return [request, attempt] { ApplyWrite(request, attempt); };
  };
  if (ContextOf(request).write_order.Admit(part, defer)) ApplyWrite(request, attempt);
}

void Sync(fuse_req_t request, fuse_ino_t file, int data_only, fuse_file_info*) {
  MountedFiles& files = FilesOf(request);
  const pid_t thread = fuse_req_ctx(request)->pid;
  files.Heard(CallerOf(thread, Ino(file)));
  const auto prepare = [file = Ino(file), data_only,
                        serves_postgres = ContextOf(request).serves_postgres](MountState& state) {
    const int error = data_only != 0 ? 0 : state.files.KeepTime(file).error;
    const std::string_view name = state.lookups.NameOf(file);
    return Answer<std::optional<Scope>>{
        error, serves_postgres ? StartPostgresSync(state.files, name) : Scope::kAll};
  };
  const auto sync = [request, &files, thread](const Answer<std::optional<Scope>>& scope) {
    if (!scope.ok() || !scope.value.has_value()) return (void)fuse_reply_err(request, scope.error);
    files.Sync([request](int error) { fuse_reply_err(request, error); }, thread, *scope.value);
  };
  // As a read, which neither waits for room nor is refused during an unmount.
  files.Read(prepare, sync, thread);
}

// Each close(), that of a process which ends as well: its write() calls have returned.
void Close(fuse_req_t request, fuse_ino_t file, fuse_file_info* info) {
  Asked(request);
  if (ContextOf(request).syncs_on_close) return Sync(request, file, /*data_only=*/1, info);
  fuse_reply_err(request, 0);
}

void Allocate(fuse_req_t request, fuse_ino_t file, int mode, off_t offset, off_t length,
              fuse_file_info*) {
  const bool keeps_size = (mode & FALLOC_FL_KEEP_SIZE) != 0;
  const int rest = mode & ~FALLOC_FL_KEEP_SIZE;
  const bool clears = rest == FALLOC_FL_PUNCH_HOLE || rest == FALLOC_FL_ZERO_RANGE;
  if (rest != 0 && !clears) return (void)fuse_reply_err(request, EOPNOTSUPP);
  const auto from = static_cast<uint64_t>(offset);
  const auto size = static_cast<uint64_t>(length);
  // Never written through: InnoDB punches a hole after each write of a compressed page.
  const FuseCaller caller = Asked(request);
  caller.files.Change(
      [=, file = Ino(file), now = Now()](MountState& state) {
        Answer<Done> answer;
        if (!keeps_size) answer = state.files.Reserve(file, from + size, now);
        if (answer.ok() && clears) answer = state.files.Punch(file, from, size, now);
        return answer;
      },
      ReplyDone(request), caller.thread);
}

void Seek(fuse_req_t request, fuse_ino_t file, off_t offset, int whence, fuse_file_info*) {
  if (whence != SEEK_DATA && whence != SEEK_HOLE) return (void)fuse_reply_err(request, EINVAL);
  Asked(request).Read(
      [file = Ino(file), from = static_cast<uint64_t>(offset), whence](MountState& state) {
        return whence == SEEK_DATA ? state.files.NextData(file, from)
                                   : state.files.NextHole(file, from);
      },
      [request](const Answer<uint64_t>& found) {
        if (!found.ok()) return (void)fuse_reply_err(request, found.error);
        fuse_reply_lseek(request, static_cast<off_t>(found.value));
      });
}

}  // namespace

void AddByteOperations(fuse_lowlevel_ops& ops) {
  ops.read = ReadBytes;
  ops.write = WriteBytes;
  ops.flush = Close;
  ops.fsync = Sync;
  ops.fsyncdir = Sync;
  ops.fallocate = Allocate;
  ops.lseek = Seek;
}

}  // namespace hexad::compute::files
