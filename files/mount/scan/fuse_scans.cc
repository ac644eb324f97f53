#include "files/mount/scan/fuse_scans.h"

#include <cerrno>
#include <cstring>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "files/mount/scan/ioctls.h"
#include "files/mount/scan/table_scans.h"
#include "quorum/base/bytes.h"

namespace hexad::compute::files {
namespace {

// The VDL is read under the same lock as the extents, so no page changes its file in between.
void LocateBlocks(MountedFiles& files, BlockRange range,
                  std::function<void(Answer<LocatedBlocks>)> done) {
  files.Read(
      [range, &volume = files.volume()](MountState& state) {
        auto pages = state.files.LocateDurable(range.file, range.first, range.count);
        return Answer<LocatedBlocks>{pages.error, {std::move(pages.value), volume.vdl()}};
      },
      std::move(done));
}

void StartScan(fuse_req_t request, Ino file, const void* argument) {
  ScanStartRequest start;
  std::memcpy(&start, argument, sizeof start);
  if (start.program_bytes > sizeof start.program) return (void)fuse_reply_err(request, EINVAL);
  const Answer<int32_t> scan = ContextOf(request).scans->Start(
      {file, start.first_block, start.blocks}, std::string(start.program, start.program_bytes));
  if (!scan.ok()) return (void)fuse_reply_err(request, scan.error);
  fuse_reply_ioctl(request, scan.value, nullptr, 0);
}

void ReplyFrames(fuse_req_t request, const Answer<std::string>& bytes) {
  if (!bytes.ok()) return (void)fuse_reply_err(request, bytes.error);
  fuse_reply_ioctl(request, static_cast<int>(bytes.value.size()), bytes.value.data(),
                   bytes.value.size());
}

// The kernel copies as many bytes as the command's number says.
void ServeIoctl(fuse_req_t request, fuse_ino_t file, unsigned command, void*, fuse_file_info*,
                unsigned, const void* argument, size_t size, size_t) {
  Asked(request);
  const bool is_scan =
      command == HEXAD_SCAN_START || command == HEXAD_SCAN_READ || command == HEXAD_SCAN_END;
  if (!is_scan || size != _IOC_SIZE(command)) return (void)fuse_reply_err(request, ENOTTY);
  TableScans* const scans = ContextOf(request).scans.get();
  if (scans == nullptr) return (void)fuse_reply_err(request, EOPNOTSUPP);
  if (command == HEXAD_SCAN_START) return StartScan(request, Ino(file), argument);
  const auto id = LoadLe<int32_t>(static_cast<const char*>(argument));
  if (command == HEXAD_SCAN_READ)
    return scans->Read(Ino(file), id, std::bind_front(ReplyFrames, request));
  scans->End(Ino(file), id);
  fuse_reply_ioctl(request, 0, nullptr, 0);
}

}  // namespace

void EnableScans(FuseContext& context, fuse_lowlevel_ops& ops) {
  ops.ioctl = ServeIoctl;
  auto* const nodes = dynamic_cast<PageScans*>(&context.files.volume());
  if (nodes == nullptr || context.files.page_size() != kScanPageBytes) return;
  context.scans = std::make_shared<TableScans>(
      std::bind_front(LocateBlocks, std::ref(context.files)), *nodes, SteadyNow);
}

}  // namespace hexad::compute::files
