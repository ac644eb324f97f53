#include "files/mount/fuse_operations.h"

#include <cerrno>

#include "files/mount/fuse_attributes.h"
#include "files/mount/fuse_bytes.h"
#include "files/mount/fuse_listings.h"
#include "files/mount/fuse_names.h"

namespace hexad::compute::files {
namespace {

// The kernel asks once, and never again for any file or folder: there is nothing to open.
void Open(fuse_req_t request, fuse_ino_t, fuse_file_info*) { fuse_reply_err(request, ENOSYS); }

void Begin(void*, fuse_conn_info* connection) {
  connection->max_write = kMaxRequestBytes;
  connection->max_readahead = kMaxRequestBytes;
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
    ops.open = Open;
    ops.opendir = Open;
    AddNameOperations(ops);
    AddListingOperations(ops);
    AddAttributeOperations(ops);
    AddByteOperations(ops);
    return ops;
  }();
  return operations;
}

}  // namespace hexad::compute::files
