// What the file system does with files' bytes.
#include <cerrno>
#include <utility>

#include "files/core/file_bytes.h"
#include "files/core/file_system.h"

namespace hexad::compute::files {
namespace {

constexpr int64_t kTimeIsStoredAfter = 1'000'000'000;  // nanoseconds
constexpr size_t kMostTimes = 65536;                   // that are only kept in memory
// Smaller files may grow while disk space is low: a database needs them to commit and to start.
constexpr uint64_t kLargeFileBytes = 1 << 20;

Inode LoadFile(Operation& operation, Ino file) {
  const Inode inode = operation.inodes.Load(file);
  if (inode.IsFolder()) operation.transaction.Fail(EISDIR);
  if (!inode.IsFile()) operation.transaction.Fail(EINVAL);
  return inode;
}

// No offset in a file is higher.
bool IsTooLarge(uint64_t offset, uint64_t size) {
  return offset > INT64_MAX || size > INT64_MAX - offset;
}

// REQUIRES: not empty. One memcmp is much faster than a loop over the bytes.
bool IsAllZeros(std::string_view bytes) {
  return bytes.front() == 0 && bytes.starts_with(bytes.substr(1));
}

}  // namespace

Answer<Attributes> FileSystem::Alter(Ino file, const Alteration& alteration, FileTime now) {
  const bool resizes = alteration.size.has_value();
  Operation operation = Begin(resizes ? Purpose::kFree : Purpose::kWrite);
  Inode inode = resizes ? LoadFile(operation, file) : operation.inodes.Load(file);
  const uint64_t old_size = inode.size;
  bool has_more = false;
  if (resizes) {
    if (IsTooLarge(*alteration.size, 0)) operation.transaction.Fail(EFBIG);
    FileBytes body(operation.tree, allocator_, file, inode);
    uint64_t size = *alteration.size;
    // Emptying a file moves no extents.
    if (size > 0) size = body.LastStep(size, inode.size, options_.max_extents_per_step);
    has_more = size != *alteration.size;
    body.Resize(size);
    inode.modified = now;
  }
  if (alteration.permissions.has_value()) {
    inode.mode = (inode.mode & ~kPermissionBits) | (*alteration.permissions & kPermissionBits);
  }
  inode.uid = alteration.uid.value_or(inode.uid);
  inode.gid = alteration.gid.value_or(inode.gid);
  inode.modified = alteration.modified.value_or(inode.modified);
  inode.changed = now;
  operation.inodes.Store(file, inode);
  const int error = End(operation);
  if (error == 0 && inode.last_body > 0) has_given_up_ = true;
  if (error == 0) preallocations_.Release(file, inode.size, old_size);
  return {error == 0 && has_more ? kHasMoreSteps : error, AttributesOf(file, inode)};
}

Answer<std::string> FileSystem::Read(Ino file, uint64_t offset, size_t size, Reading how) {
  const Answer<StartedRead> read = StartRead({file, offset, size, how, ReadPath::kReadPages});
  return {read.error, std::string(read.value.buffer.get(), read.value.size)};
}

// The kernel's read-ahead starts small again whenever a worker of a parallel scan moves on. So a large
// read that reaches the end of a chunk also fetches a later chunk. That needs no state, works for any
// order of the workers, and on average fetches no more bytes than were read.
std::vector<PageNo> FileSystem::PagesAhead(const ReadRequest& request) {
  constexpr uint64_t kChunksAhead = 3;
  const uint64_t chunk_bytes = options_.read_ahead_bytes;
  const bool is_large = request.size >= chunk_bytes / 64;
  if (!is_large || IsTooLarge(request.offset, request.size)) return {};
  const uint64_t next_chunk = (request.offset + request.size) / chunk_bytes;
  if (next_chunk == request.offset / chunk_bytes) return {};
  Operation lookup = Begin(Purpose::kRead);  // its own, so that its failure does not fail the read
  lookup.transaction.FetchNothing();
  Inode inode = LoadFile(lookup, request.file);
  return FileBytes(lookup.tree, allocator_, request.file, inode)
      .Locate((next_chunk + kChunksAhead) * chunk_bytes, chunk_bytes);
}

Answer<StartedRead> FileSystem::StartRead(const ReadRequest& request) {
  Operation operation = Begin(Purpose::kRead);
  Inode inode = LoadFile(operation, request.file);
  FileBytes body(operation.tree, allocator_, request.file, inode);
  StartedRead read = body.Read(request.offset, request.size);
  if (!body.gaps().empty()) {
    const bool is_direct = request.path != ReadPath::kReadPages && options_.start_direct_read;
    if (is_direct && operation.transaction.ok()) {
      read.finish = options_.start_direct_read(
          {body.gaps(), read.bytes(), request.path, PagesAhead(request)});
    }
    if (read.finish == nullptr) body.WantGaps();
  }
  if (const int error = End(operation); error != 0) return {error};
  for (const PageNo page : body.read_whole()) {
    if (request.how == Reading::kOnce) {
      store_.Spend(page);
    } else {
      store_.Keep(page);
    }
  }
  return {0, std::move(read)};
}

Answer<Done> FileSystem::Write(Ino file, uint64_t offset, std::string_view bytes, FileTime now,
                               Writing how) {
  if (bytes.empty()) return {};
  Operation operation = Begin(Purpose::kWrite);
  const Inode before = LoadFile(operation, file);
  if (IsTooLarge(offset, bytes.size())) operation.transaction.Fail(EFBIG);
  const bool grows = before.size > kLargeFileBytes && offset + bytes.size() > before.size;
  if (grows && disk_state_ != quorum::SpaceState::kOk) operation.transaction.Fail(ENOSPC);
  Inode inode = before;
  FileBytes body(operation.tree, allocator_, file, inode);
  // The lookup waits while a commit is ordered, and a bulk load only replaces zeros. This assumes
  // that the unwritten bytes are at the file's end. If they are not, whole pages are logged.
  const bool may_have_data = offset + preallocations_.bytes(file) < before.size;
  if (operation.transaction.ok() && may_have_data)
    body.WantCached(offset, bytes.size(), options_.is_cached);
  if (operation.transaction.ok()) body.Write(offset, bytes, options_.was_blank);
  inode.modified = inode.changed = now;
  const bool is_recent =
      inode.stored <= now && inode.stored.value() > now.value() - kTimeIsStoredAfter;
  const bool is_in_place = inode.size == before.size && inode.pages == before.pages;
  if (how == Writing::kDeferrable && is_in_place) operation.transaction.DeferFilePages();
  const bool stays_here = is_in_place && is_recent && times_.size() < kMostTimes;
  if (!stays_here) operation.inodes.Store(file, inode);
  if (const int error = End(operation); error != 0) return {error};
  if (stays_here) times_[file] = now;
  if (offset < before.size) {
    preallocations_.Release(file, offset, offset + bytes.size());
  } else if (IsAllZeros(bytes)) {
    preallocations_.Add(file, offset, bytes.size());
  }
  return {};
}

void FileSystem::Discard(Ino file, uint64_t offset, size_t size) {
  Operation lookup = Begin(Purpose::kRead);
  lookup.transaction.FetchNothing();
  Inode inode = LoadFile(lookup, file);
  const uint64_t end = (offset + size) / options_.page_size * options_.page_size;
  if (end <= offset) return;
  FileBytes body(lookup.tree, allocator_, file, inode);
  for (const PageNo page : body.Locate(offset, end - offset)) store_.Discard(page);
}

Answer<std::vector<PageNo>> FileSystem::LocateDurable(Ino file, uint64_t first, uint32_t count) {
  Operation operation = Begin(Purpose::kRead);
  Inode inode = LoadFile(operation, file);
  std::vector<PageNo> pages =
      FileBytes(operation.tree, allocator_, file, inode).PagesOf(first, count);
  for (PageNo& page : pages) {
    if (!store_.IsAsInVolume(page)) page = PageNo(0);
  }
  return {End(operation), std::move(pages)};
}

Answer<Done> FileSystem::Reserve(Ino file, uint64_t size, FileTime now) {
  Operation operation = Begin(Purpose::kWrite);
  Inode inode = LoadFile(operation, file);
  if (IsTooLarge(size, 0)) operation.transaction.Fail(EFBIG);
  const uint64_t old_size = inode.size;
  if (size > old_size) {
    if (disk_state_ != quorum::SpaceState::kOk) operation.transaction.Fail(ENOSPC);
    inode.size = size;
    inode.modified = inode.changed = now;
    operation.inodes.Store(file, inode);
  }
  const int error = End(operation);
  if (error == 0) preallocations_.Add(file, old_size, inode.size - old_size);
  return {error};
}

Answer<Done> FileSystem::Punch(Ino file, uint64_t offset, uint64_t size, FileTime now) {
  Operation operation = Begin(Purpose::kFree);
  Inode inode = LoadFile(operation, file);
  if (IsTooLarge(offset, size)) operation.transaction.Fail(EFBIG);
  FileBytes body(operation.tree, allocator_, file, inode);
  const uint64_t start = body.LastStep(offset, offset + size, options_.max_extents_per_step);
  body.Zero(start, offset + size);
  const bool has_more = start != offset && start < inode.size;
  inode.modified = inode.changed = now;
  operation.inodes.Store(file, inode);
  const int error = End(operation);
  if (error == 0 && inode.last_body > 0) has_given_up_ = true;
  if (error == 0 && !has_more) preallocations_.Release(file, offset, offset + size);
  return {error == 0 && has_more ? kHasMoreSteps : error};
}

Answer<uint64_t> FileSystem::NextData(Ino file, uint64_t offset) {
  Operation operation = Begin(Purpose::kRead);
  Inode inode = LoadFile(operation, file);
  const uint64_t data = FileBytes(operation.tree, allocator_, file, inode).NextData(offset);
  return {End(operation), data};
}

Answer<uint64_t> FileSystem::NextHole(Ino file, uint64_t offset) {
  Operation operation = Begin(Purpose::kRead);
  Inode inode = LoadFile(operation, file);
  const uint64_t hole = FileBytes(operation.tree, allocator_, file, inode).NextHole(offset);
  return {End(operation), hole};
}

}  // namespace hexad::compute::files
