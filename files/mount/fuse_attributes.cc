#include "files/mount/fuse_attributes.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>

namespace hexad::compute::files {
namespace {

constexpr uint64_t kLongestName = 255;

auto ReplyAttributes(fuse_req_t request) {
  return [request](const Answer<Attributes>& answer) {
    if (!answer.ok()) return (void)fuse_reply_err(request, answer.error);
    const struct stat stat = StatOf(answer.value, FilesOf(request).page_size());
    fuse_reply_attr(request, &stat, AttributeTimeout(answer.value));
  };
}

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

void DescribeSpace(fuse_req_t request, fuse_ino_t) {
  Asked(request).Read(
      [page_size = FilesOf(request).page_size()](MountState& state) {
        Space space = state.files.space();
        const uint64_t used = space.pages - space.free_pages;
        space.free_pages =
            std::min({space.free_pages,
                      state.budget.Reported(space.preallocated_bytes).until_low / page_size,
                      state.budget.WithinLimit(space, page_size).until_low / page_size});
        space.pages = used + space.free_pages;
        return Answer<Space>{0, space};
      },
      [request](const Answer<Space>& space) {
        if (!space.ok()) return (void)fuse_reply_err(request, space.error);
        struct statvfs stat{};
        stat.f_bsize = stat.f_frsize = FilesOf(request).page_size();
        stat.f_blocks = space.value.pages;
        stat.f_bfree = stat.f_bavail = space.value.free_pages;
        stat.f_files = space.value.files + space.value.free_pages;
        stat.f_ffree = stat.f_favail = space.value.free_pages;
        stat.f_namemax = kLongestName;
        fuse_reply_statfs(request, &stat);
      });
}

}  // namespace

void AddAttributeOperations(fuse_lowlevel_ops& ops) {
  ops.getattr = GetAttributes;
  ops.setattr = SetAttributes;
  ops.statfs = DescribeSpace;
}

}  // namespace hexad::compute::files
