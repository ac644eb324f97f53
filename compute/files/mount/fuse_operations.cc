#include "compute/files/mount/fuse_operations.h"

#include <fcntl.h>
#include <linux/falloc.h>
#include <linux/fs.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cerrno>
#include <ctime>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "compute/files/mount/write_calls.h"

namespace hexad::compute::files {
namespace {

constexpr unsigned kLargestRequest = 1 << 20;
constexpr double kForEver = 1e9;  // seconds
constexpr uint64_t kLongestName = 255;
// In a folder's listing, before the places of its entries.
constexpr off_t kBehindDot = 1;
constexpr off_t kBehindDotDot = 2;
// The shortest record of an entry, which limits how many fit.
constexpr size_t kLeastEntry = 32;
constexpr size_t kLeastEntryPlus = 152;

MountedFiles& FilesOf(fuse_req_t request) {
  return *static_cast<MountedFiles*>(fuse_req_userdata(request));
}

// For whatever is no write: the one before it has returned to who asks now.
MountedFiles& Asked(fuse_req_t request) {
  MountedFiles& files = FilesOf(request);
  files.Heard(fuse_req_ctx(request)->pid);
  return files;
}

FileTime Now() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return FileTime(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

FileTime TimeOf(const timespec& time) {
  return FileTime(time.tv_sec * 1'000'000'000 + time.tv_nsec);
}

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

struct stat StatOf(const Attributes& file, uint32_t page_size) {
  struct stat stat {};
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
  entry.attr_timeout = kForEver;
  entry.entry_timeout = kForEver;
  return entry;
}

// Its pages are given back if it has no name, a part at each call.
void ForgetFile(MountedFiles& files, Ino ino) {
  files.Change(
      [ino](MountState& state) -> Answer<bool> {
        if (state.lookups.Has(ino)) return {};  // it was looked up again
        if (const auto kept = state.files.KeepTime(ino); kept.error == kWantsPages) {
          return {kWantsPages};
        }
        return state.files.Forget(ino);
      },
      [&files, ino](const Answer<bool>& has_more) {
        if (has_more.ok() && has_more.value) ForgetFile(files, ino);
      });
}

void ForgetLookups(MountedFiles& files, Ino ino, uint64_t times) {
  if (ino == kRoot) return;
  // Never waits, and adds nothing.
  files.Read(
      [ino, times](MountState& state) {
        return Answer<bool>{0, state.lookups.Forget(ino, times)};
      },
      [&files, ino](const Answer<bool>& is_last) {
        if (is_last.value) ForgetFile(files, ino);
      });
}

// For whatever answers with a file's name: the kernel knows the file from then on.
template <class Operation>
auto Counted(Operation operation) {
  return [operation = std::move(operation)](MountState& state) {
    auto answer = operation(state.files);
    if (answer.ok()) state.lookups.Add(answer.value.ino);
    return answer;
  };
}

auto ReplyEntry(fuse_req_t request) {
  return [request, &files = FilesOf(request)](const Answer<Attributes>& answer) {
    if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
    const fuse_entry_param entry = EntryOf(answer.value, files.page_size());
    // Who asked was interrupted: the kernel will not forget what it never heard of.
    if (fuse_reply_entry(request, &entry) != 0) ForgetLookups(files, answer.value.ino, 1);
  };
}

auto ReplyAttributes(fuse_req_t request) {
  return [request](const Answer<Attributes>& answer) {
    if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
    const struct stat stat = StatOf(answer.value, FilesOf(request).page_size());
    fuse_reply_attr(request, &stat, kForEver);
  };
}

auto ReplyDone(fuse_req_t request) {
  return [request](const auto& answer) { fuse_reply_err(request, answer.error); };
}

// ---- names --------------------------------------------------------------------------------------

void LookUp(fuse_req_t request, fuse_ino_t folder, const char* name) {
  Asked(request).Read(Counted([folder = Ino(folder), name = std::string(name)](FileSystem& files) {
                        return files.Find(folder, name);
                      }),
                      [request, reply = ReplyEntry(request)](const Answer<Attributes>& answer) {
                        if (answer.error != ENOENT) return reply(answer);
                        fuse_entry_param nobody{};  // the kernel remembers that as well
                        nobody.entry_timeout = kForEver;
                        fuse_reply_entry(request, &nobody);
                      });
}

void Forget(fuse_req_t request, fuse_ino_t ino, uint64_t times) {
  ForgetLookups(FilesOf(request), Ino(ino), times);
  fuse_reply_none(request);
}

void ForgetMany(fuse_req_t request, size_t count, fuse_forget_data* forgotten) {
  for (size_t i = 0; i < count; ++i) {
    ForgetLookups(FilesOf(request), Ino(forgotten[i].ino), forgotten[i].nlookup);
  }
  fuse_reply_none(request);
}

void Make(fuse_req_t request, fuse_ino_t folder, const char* name, NewFile file) {
  const fuse_ctx* who = fuse_req_ctx(request);
  file.uid = who->uid;
  file.gid = who->gid;
  Asked(request).Change(
      Counted([folder = Ino(folder), name = std::string(name), file = std::move(file),
               now = Now()](FileSystem& files) { return files.Make(folder, name, file, now); }),
      ReplyEntry(request));
}

void MakeNode(fuse_req_t request, fuse_ino_t folder, const char* name, mode_t mode, dev_t device) {
  NewFile file;
  file.mode = mode;
  file.device = static_cast<uint32_t>(device);
  Make(request, folder, name, std::move(file));
}

void MakeFolder(fuse_req_t request, fuse_ino_t folder, const char* name, mode_t mode) {
  NewFile file;
  file.mode = S_IFDIR | (mode & ~S_IFMT);
  Make(request, folder, name, std::move(file));
}

void MakeSymbolicLink(fuse_req_t request, const char* target, fuse_ino_t folder, const char* name) {
  NewFile file;
  file.mode = S_IFLNK | 0777;
  file.target = target;
  Make(request, folder, name, std::move(file));
}

void LinkName(fuse_req_t request, fuse_ino_t file, fuse_ino_t folder, const char* name) {
  Asked(request).Change(
      Counted([file = Ino(file), folder = Ino(folder), name = std::string(name),
               now = Now()](FileSystem& files) { return files.Link(file, folder, name, now); }),
      ReplyEntry(request));
}

void Remove(fuse_req_t request, fuse_ino_t folder, const char* name, bool is_folder) {
  Asked(request).Change(
      [folder = Ino(folder), name = std::string(name), is_folder, now = Now()](MountState& state) {
        return state.files.Remove(folder, name, is_folder, now);
      },
      ReplyDone(request));
}

void RemoveFile(fuse_req_t request, fuse_ino_t folder, const char* name) {
  Remove(request, folder, name, false);
}

void RemoveFolder(fuse_req_t request, fuse_ino_t folder, const char* name) {
  Remove(request, folder, name, true);
}

void Rename(fuse_req_t request, fuse_ino_t from, const char* name, fuse_ino_t to, const char* as,
            unsigned flags) {
  if ((flags & ~(RENAME_NOREPLACE | RENAME_EXCHANGE)) != 0) {
    return (void)fuse_reply_err(request, EINVAL);
  }
  const Renaming how = (flags & RENAME_EXCHANGE) != 0    ? Renaming::kExchange
                       : (flags & RENAME_NOREPLACE) != 0 ? Renaming::kKeep
                                                         : Renaming::kReplace;
  Asked(request).Change(
      [from = Ino(from), name = std::string(name), to = Ino(to), as = std::string(as), how,
       now = Now()](MountState& state) { return state.files.Rename(from, name, to, as, how, now); },
      ReplyDone(request));
}

void ReadLink(fuse_req_t request, fuse_ino_t link) {
  Asked(request).Read([link = Ino(link)](MountState& state) { return state.files.Target(link); },
                      [request](const Answer<std::string>& target) {
                        if (!target.ok()) return (void)fuse_reply_err(request, target.error);
                        fuse_reply_readlink(request, target.value.c_str());
                      });
}

// ---- folders ------------------------------------------------------------------------------------

struct Listed {
  std::vector<Entry> entries;
  std::vector<Attributes> attributes;  // of each, if they were asked for
};

// Fills one answer with as many entries as have room in it.
class Listing {
 public:
  Listing(fuse_req_t request, size_t size, bool plus)
      : request_(request), plus_(plus), bytes_(size, '\0') {}

  bool Add(const std::string& name, const fuse_entry_param& entry, off_t behind) {
    char* const at = bytes_.data() + used_;
    const size_t left = bytes_.size() - used_;
    const size_t needed =
        plus_ ? fuse_add_direntry_plus(request_, at, left, name.c_str(), &entry, behind)
              : fuse_add_direntry(request_, at, left, name.c_str(), &entry.attr, behind);
    if (needed > left) return false;
    used_ += needed;
    return true;
  }
  int Reply() const { return fuse_reply_buf(request_, bytes_.data(), used_); }

 private:
  fuse_req_t request_;
  bool plus_;
  std::string bytes_;
  size_t used_ = 0;
};

Answer<Listed> List(MountState& state, Ino folder, uint64_t after, size_t most, bool plus) {
  Answer<Listed> answer;
  Answer<std::vector<Entry>> entries = state.files.List(folder, after, most);
  answer.error = entries.error;
  answer.value.entries = std::move(entries.value);
  if (!answer.ok() || !plus) return answer;
  for (const Entry& entry : answer.value.entries) {
    const Answer<Attributes> file = state.files.Describe(entry.ino);
    // All that is missing is asked for at once.
    if (!file.ok() && answer.error != kWantsPages) answer.error = file.error;
    answer.value.attributes.push_back(file.value);
  }
  // How many fit is known before they are told: the kernel forgets each that it was told of.
  if (answer.ok()) {
    for (const Entry& entry : answer.value.entries) state.lookups.Add(entry.ino);
  }
  return answer;
}

void ReplyListed(fuse_req_t request, Ino folder, size_t size, off_t offset, bool plus,
                 const Answer<Listed>& listed) {
  if (!listed.ok()) return (void)fuse_reply_err(request, listed.error);
  MountedFiles& files = FilesOf(request);
  Listing listing(request, size, plus);
  fuse_entry_param self{};  // without a number that the kernel would count
  self.attr.st_ino = folder.value();
  self.attr.st_mode = S_IFDIR;
  bool has_room = true;
  if (offset < kBehindDot) has_room = listing.Add(".", self, kBehindDot);
  if (has_room && offset < kBehindDotDot) has_room = listing.Add("..", self, kBehindDotDot);
  const std::vector<Entry>& entries = listed.value.entries;
  size_t told = 0;
  for (; has_room && told < entries.size(); ++told) {
    const Entry& entry = entries[told];
    fuse_entry_param param{};
    if (plus) param = EntryOf(listed.value.attributes[told], files.page_size());
    param.attr.st_ino = entry.ino.value();
    param.attr.st_mode = entry.type;
    if (plus) param.attr.st_mode = listed.value.attributes[told].mode;
    if (!listing.Add(entry.name, param, static_cast<off_t>(entry.place))) break;
  }
  if (listing.Reply() != 0) told = 0;
  if (!plus) return;
  for (size_t i = told; i < entries.size(); ++i) ForgetLookups(files, entries[i].ino, 1);
}

void ReadFolder(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset, bool plus) {
  const uint64_t after = offset <= kBehindDotDot ? 0 : static_cast<uint64_t>(offset);
  const size_t most = size / (plus ? kLeastEntryPlus : kLeastEntry) + 1;
  Asked(request).Read(
      [folder = Ino(folder), after, most, plus](MountState& state) {
        return List(state, folder, after, most, plus);
      },
      [request, folder = Ino(folder), size, offset, plus](const Answer<Listed>& listed) {
        ReplyListed(request, folder, size, offset, plus, listed);
      });
}

void ReadNames(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset, fuse_file_info*) {
  ReadFolder(request, folder, size, offset, false);
}

void ReadNamesPlus(fuse_req_t request, fuse_ino_t folder, size_t size, off_t offset,
                   fuse_file_info*) {
  ReadFolder(request, folder, size, offset, true);
}

// ---- files --------------------------------------------------------------------------------------

// The kernel asks once, and never again for any file or folder: there is nothing to open.
void Open(fuse_req_t request, fuse_ino_t, fuse_file_info*) { fuse_reply_err(request, ENOSYS); }

void GetAttributes(fuse_req_t request, fuse_ino_t file, fuse_file_info*) {
  Asked(request).Read([file = Ino(file)](MountState& state) { return state.files.Describe(file); },
                      ReplyAttributes(request));
}

void SetAttributes(fuse_req_t request, fuse_ino_t file, struct stat* stat, int which,
                   fuse_file_info*) {
  const FileTime now = Now();
  const auto has = [which](int bit) { return (which & bit) != 0; };
  Alteration alteration;
  if (has(FUSE_SET_ATTR_MODE)) alteration.permissions = stat->st_mode & kPermissionBits;
  if (has(FUSE_SET_ATTR_UID)) alteration.uid = stat->st_uid;
  if (has(FUSE_SET_ATTR_GID)) alteration.gid = stat->st_gid;
  if (has(FUSE_SET_ATTR_SIZE)) alteration.size = static_cast<uint64_t>(stat->st_size);
  if (has(FUSE_SET_ATTR_MTIME)) alteration.modified = TimeOf(stat->st_mtim);
  if (has(FUSE_SET_ATTR_MTIME_NOW)) alteration.modified = now;
  Asked(request).Change([file = Ino(file), alteration, now](
                            MountState& state) { return state.files.Alter(file, alteration, now); },
                        ReplyAttributes(request));
}

void ReadBytes(fuse_req_t request, fuse_ino_t file, size_t size, off_t offset, fuse_file_info*) {
  // Of a thread that is in the midst of a write(), what it writes may be read from here.
  FilesOf(request).Read([file = Ino(file), offset = static_cast<uint64_t>(offset),
                         size](MountState& state) { return state.files.Read(file, offset, size); },
                        [request](const Answer<std::string>& bytes) {
                          if (!bytes.ok()) return (void)fuse_reply_err(request, bytes.error);
                          fuse_reply_buf(request, bytes.value.data(), bytes.value.size());
                        });
}

// The bytes lie in the request's buffer, which is used again once the handler has returned.
struct WriteAttempt {
  WritePart part;
  std::string_view bytes;
  FileTime now;
  std::shared_ptr<const std::string> kept = nullptr;

  void Keep() {
    if (kept != nullptr) return;
    kept = std::make_shared<const std::string>(bytes);
    bytes = *kept;
  }
  Answer<Done> operator()(MountState& state) const {
    return state.files.Write(part.file, part.offset, bytes, now);
  }
};

void WriteBytes(fuse_req_t request, fuse_ino_t file, const char* bytes, size_t size, off_t offset,
                fuse_file_info* info) {
  WritePart part{.thread = fuse_req_ctx(request)->pid,
                 .file = Ino(file),
                 .offset = static_cast<uint64_t>(offset),
                 .size = size,
                 .is_whole = info->writepage != 0 || (info->flags & O_DIRECT) != 0};
  // Before the answer: until then the thread cannot leave its call.
  if (part.MayHaveRest()) part.calls = WriteCallsOf(part.thread);
  FilesOf(request).Change(WriteAttempt{part, {bytes, size}, Now()},
                          [request, size](const Answer<Done>& written) {
                            if (!written.ok()) return (void)fuse_reply_err(request, written.error);
                            fuse_reply_write(request, size);
                          });
}

void Sync(fuse_req_t request, fuse_ino_t, int, fuse_file_info*) {
  Asked(request).Sync([request](int error) { fuse_reply_err(request, error); });
}

// Each close(), that of a process which ends as well: its write() calls have returned.
void Close(fuse_req_t request, fuse_ino_t, fuse_file_info*) {
  Asked(request);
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
  Asked(request).Change(
      [=, file = Ino(file), now = Now()](MountState& state) {
        Answer<Done> answer;
        if (!keeps_size) answer = state.files.Reserve(file, from + size, now);
        if (answer.ok() && clears) answer = state.files.Punch(file, from, size, now);
        return answer;
      },
      ReplyDone(request));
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

void DescribeSpace(fuse_req_t request, fuse_ino_t) {
  Asked(request).Read(
      [](MountState& state) {
        return Answer<Space>{0, state.files.space()};
      },
      [request](const Answer<Space>& space) {
        if (!space.ok()) return (void)fuse_reply_err(request, space.error);
        struct statvfs stat {};
        stat.f_bsize = stat.f_frsize = FilesOf(request).page_size();
        stat.f_blocks = space.value.pages;
        stat.f_bfree = stat.f_bavail = space.value.free_pages;
        stat.f_files = space.value.files + space.value.free_pages;
        stat.f_ffree = stat.f_favail = space.value.free_pages;
        stat.f_namemax = kLongestName;
        fuse_reply_statfs(request, &stat);
      });
}

// ---- the connection -----------------------------------------------------------------------------

void Begin(void*, fuse_conn_info* connection) {
  connection->max_write = kLargestRequest;
  connection->max_readahead = kLargestRequest;
  connection->max_background = 64;
  const unsigned wanted = FUSE_CAP_ASYNC_READ | FUSE_CAP_ASYNC_DIO | FUSE_CAP_PARALLEL_DIROPS |
                          FUSE_CAP_READDIRPLUS | FUSE_CAP_READDIRPLUS_AUTO |
                          FUSE_CAP_CACHE_SYMLINKS | FUSE_CAP_EXPLICIT_INVAL_DATA;
  // What the kernel would do for files that others change: it throws a file's pages away whenever
  // its time of change is a new one. The writeback cache would send 4 KiB pages in an order of its
  // own. Opening with O_TRUNC is a change of size before it, and who may no longer be setuid is
  // found out by the kernel.
  const unsigned unwanted = FUSE_CAP_AUTO_INVAL_DATA | FUSE_CAP_WRITEBACK_CACHE |
                            FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_HANDLE_KILLPRIV;
  connection->want = (connection->want | (wanted & connection->capable)) & ~unwanted;
}

}  // namespace

const fuse_lowlevel_ops& FuseOperations() {
  static const fuse_lowlevel_ops operations = [] {
    fuse_lowlevel_ops ops{};
    ops.init = Begin;
    ops.lookup = LookUp;
    ops.forget = Forget;
    ops.forget_multi = ForgetMany;
    ops.getattr = GetAttributes;
    ops.setattr = SetAttributes;
    ops.readlink = ReadLink;
    ops.mknod = MakeNode;
    ops.mkdir = MakeFolder;
    ops.unlink = RemoveFile;
    ops.rmdir = RemoveFolder;
    ops.symlink = MakeSymbolicLink;
    ops.rename = Rename;
    ops.link = LinkName;
    ops.open = Open;
    ops.opendir = Open;
    ops.readdir = ReadNames;
    ops.readdirplus = ReadNamesPlus;
    ops.read = ReadBytes;
    ops.write = WriteBytes;
    ops.flush = Close;
    ops.fsync = Sync;
    ops.fsyncdir = Sync;
    ops.fallocate = Allocate;
    ops.lseek = Seek;
    ops.statfs = DescribeSpace;
    return ops;
  }();
  return operations;
}

}  // namespace hexad::compute::files
