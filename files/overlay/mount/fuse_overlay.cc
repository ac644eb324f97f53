#include "files/overlay/mount/fuse_overlay.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <cstdio>
#include <memory>
#include <utility>
#include <vector>

#include "files/mount/fuse_request.h"

namespace hexad::compute::overlay {
namespace {

// A backend has one read in progress, so slow reads cannot take every thread.
constexpr unsigned kMaxRequestThreads = 4096;
constexpr unsigned kIdleRequestThreads = 16;

using Listing = std::vector<files::Entry>;

OverlayContext& OverlayOf(fuse_req_t request) {
  return *static_cast<OverlayContext*>(fuse_req_userdata(request));
}

OverlayTree& TreeOf(fuse_req_t request) { return OverlayOf(request).tree; }

Listing* ListingOf(const fuse_file_info* info) {
  return reinterpret_cast<Listing*>(info->fh);  // NOLINT(performance-no-int-to-ptr)
}

void ReplyEntry(fuse_req_t request, const Answer<Attributes>& answer) {
  if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
  OverlayTree& tree = TreeOf(request);  // the reply frees the request
  const fuse_entry_param entry = files::EntryOf(answer.value, kBlockBytes);
  if (fuse_reply_entry(request, &entry) != 0) tree.Forget(answer.value.ino, 1);
}

void ReplyAttributes(fuse_req_t request, const Answer<Attributes>& answer) {
  if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
  const struct stat stat = files::StatOf(answer.value, kBlockBytes);
  fuse_reply_attr(request, &stat, files::AttributeTimeout(answer.value));
}

void MakeNode(fuse_req_t request, fuse_ino_t directory, const char* name, files::NewFile file) {
  file.uid = fuse_req_ctx(request)->uid;
  file.gid = fuse_req_ctx(request)->gid;
  ReplyEntry(request, TreeOf(request).Make(Ino(directory), name, file));
}

void RemoveEntry(fuse_req_t request, fuse_ino_t directory, const char* name) {
  fuse_reply_err(request, TreeOf(request).Remove(Ino(directory), name));
}

void RenameEntry(fuse_req_t request, fuse_ino_t from, const char* name, fuse_ino_t to,
                 const char* as, unsigned flags) {
  if (flags != 0 && flags != RENAME_NOREPLACE) return (void)fuse_reply_err(request, EINVAL);
  const files::Renaming how = flags == 0 ? files::Renaming::kReplace : files::Renaming::kKeep;
  fuse_reply_err(request, TreeOf(request).Rename(Ino(from), name, Ino(to), as, how));
}

void AddNameHandlers(fuse_lowlevel_ops& ops) {
  ops.lookup = [](fuse_req_t request, fuse_ino_t directory, const char* name) {
    ReplyEntry(request, TreeOf(request).Find(Ino(directory), name));
  };
  ops.forget = [](fuse_req_t request, fuse_ino_t file, uint64_t lookups) {
    TreeOf(request).Forget(Ino(file), lookups);
    fuse_reply_none(request);
  };
  ops.mknod = [](fuse_req_t request, fuse_ino_t directory, const char* name, mode_t mode,
                 dev_t device) {
    MakeNode(request, directory, name, {mode, 0, 0, static_cast<uint32_t>(device), ""});
  };
  ops.mkdir = [](fuse_req_t request, fuse_ino_t directory, const char* name, mode_t mode) {
    MakeNode(request, directory, name, {S_IFDIR | mode, 0, 0, 0, ""});
  };
  ops.symlink = [](fuse_req_t request, const char* target, fuse_ino_t directory, const char* name) {
    // Replaying CREATE TABLESPACE would otherwise share a directory with the primary.
    if (target[0] == '/') return (void)fuse_reply_err(request, EPERM);
    MakeNode(request, directory, name, {S_IFLNK | ACCESSPERMS, 0, 0, 0, target});
  };
  ops.readlink = [](fuse_req_t request, fuse_ino_t link) {
    const Answer<std::string> target = TreeOf(request).Target(Ino(link));
    if (!target.ok()) return (void)fuse_reply_err(request, target.error);
    fuse_reply_readlink(request, target.value.c_str());
  };
  ops.link = [](fuse_req_t request, fuse_ino_t file, fuse_ino_t directory, const char* name) {
    ReplyEntry(request, TreeOf(request).Link(Ino(file), Ino(directory), name));
  };
  ops.unlink = RemoveEntry;
  ops.rmdir = RemoveEntry;
  ops.rename = RenameEntry;
}

// Reading from the start takes a copy, so that offsets stay valid while entries are removed.
void ReadDirectory(fuse_req_t request, fuse_ino_t directory, size_t size, off_t offset,
                   fuse_file_info* info) {
  Listing& listing = *ListingOf(info);
  if (offset == 0 || listing.empty()) {
    Answer<Listing> listed = TreeOf(request).List(Ino(directory));
    if (!listed.ok()) return (void)fuse_reply_err(request, listed.error);
    listing = std::move(listed.value);
  }
  std::string bytes(size, '\0');
  size_t used = 0;
  for (auto at = static_cast<size_t>(offset); at < listing.size(); ++at) {
    struct stat stat{};
    stat.st_ino = listing[at].ino.value();
    stat.st_mode = listing[at].type;
    const size_t needed =
        fuse_add_direntry(request, bytes.data() + used, size - used, listing[at].name.c_str(),
                          &stat, static_cast<off_t>(at + 1));
    if (needed > size - used) break;
    used += needed;
  }
  fuse_reply_buf(request, bytes.data(), used);
}

void AddListingHandlers(fuse_lowlevel_ops& ops) {
  ops.opendir = [](fuse_req_t request, fuse_ino_t, fuse_file_info* info) {
    info->fh = reinterpret_cast<uint64_t>(new Listing);
    if (fuse_reply_open(request, info) != 0) delete ListingOf(info);
  };
  ops.readdir = ReadDirectory;
  ops.releasedir = [](fuse_req_t request, fuse_ino_t, fuse_file_info* info) {
    delete ListingOf(info);
    fuse_reply_err(request, 0);
  };
}

void SetAttributes(fuse_req_t request, fuse_ino_t file, struct stat* stat, int which,
                   fuse_file_info*) {
  const auto has = [which](int bit) { return (which & bit) != 0; };
  files::Alteration alteration;
  if (has(FUSE_SET_ATTR_MODE)) alteration.permissions = stat->st_mode;
  if (has(FUSE_SET_ATTR_UID)) alteration.uid = stat->st_uid;
  if (has(FUSE_SET_ATTR_GID)) alteration.gid = stat->st_gid;
  if (has(FUSE_SET_ATTR_SIZE)) alteration.size = static_cast<uint64_t>(stat->st_size);
  if (has(FUSE_SET_ATTR_MTIME)) alteration.modified = files::TimeOf(stat->st_mtim);
  if (has(FUSE_SET_ATTR_MTIME_NOW)) alteration.modified = files::Now();
  ReplyAttributes(request, TreeOf(request).Alter(Ino(file), alteration));
}

// Reserves no disk space. The kernel locks the file, so its size cannot change meanwhile.
void Allocate(fuse_req_t request, fuse_ino_t file, int mode, off_t offset, off_t length,
              fuse_file_info*) {
  if (mode != 0) return (void)fuse_reply_err(request, EOPNOTSUPP);
  OverlayTree& tree = TreeOf(request);
  files::Alteration growth;
  growth.size = static_cast<uint64_t>(offset) + static_cast<uint64_t>(length);
  Answer<Attributes> answer = tree.Describe(Ino(file));
  if (answer.ok() && answer.value.size < *growth.size) answer = tree.Alter(Ino(file), growth);
  fuse_reply_err(request, answer.error);
}

// There is no fsync handler: the kernel then reports success, and an overlay is never reused.
void AddFileHandlers(fuse_lowlevel_ops& ops) {
  ops.getattr = [](fuse_req_t request, fuse_ino_t file, fuse_file_info*) {
    ReplyAttributes(request, TreeOf(request).Describe(Ino(file)));
  };
  ops.setattr = SetAttributes;
  ops.open = [](fuse_req_t request, fuse_ino_t, fuse_file_info* info) {
    info->direct_io = 1;  // the page cache could join the halves of a block from two bases
    fuse_reply_open(request, info);
  };
  ops.read = [](fuse_req_t request, fuse_ino_t file, size_t size, off_t offset, fuse_file_info*) {
    const auto bytes = TreeOf(request).Read(Ino(file), static_cast<uint64_t>(offset), size);
    if (!bytes.ok()) return (void)fuse_reply_err(request, bytes.error);
    fuse_reply_buf(request, bytes.value.data(), bytes.value.size());
  };
  ops.write = [](fuse_req_t request, fuse_ino_t file, const char* bytes, size_t size, off_t offset,
                 fuse_file_info*) {
    const int error =
        TreeOf(request).Write(Ino(file), static_cast<uint64_t>(offset), {bytes, size});
    if (error != 0) return (void)fuse_reply_err(request, error);
    fuse_reply_write(request, size);
  };
  ops.fallocate = Allocate;
  ops.statfs = [](fuse_req_t request, fuse_ino_t) {
    struct statvfs space{};
    if (statvfs(OverlayOf(request).directory.c_str(), &space) != 0) {
      return (void)fuse_reply_err(request, EIO);
    }
    fuse_reply_statfs(request, &space);
  };
}

}  // namespace

files::FuseHandlers OverlayHandlers(OverlayContext& context) {
  static const fuse_lowlevel_ops operations = [] {
    fuse_lowlevel_ops ops{};
    ops.init = [](void*, fuse_conn_info* connection) {
      // The kernel then truncates and clears setuid bits by separate requests.
      connection->want &=
          ~unsigned{FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_HANDLE_KILLPRIV | FUSE_CAP_AUTO_INVAL_DATA};
    };
    AddNameHandlers(ops);
    AddListingHandlers(ops);
    AddFileHandlers(ops);
    return ops;
  }();
  return {&operations, &context, kMaxRequestThreads, kIdleRequestThreads};
}

}  // namespace hexad::compute::overlay
