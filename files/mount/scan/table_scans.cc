#include "files/mount/scan/table_scans.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "files/mount/scan/ioctls.h"
#include "quorum/base/check.h"
#include "quorum/scan/format.h"

namespace hexad::compute::files {
namespace {

constexpr size_t kMaxScanWindow = 32;  // keeps six nodes busy while one run is late
constexpr PageNo kNotOnNodes{0};

// `result` has a verdict for each block that is on the nodes, unless `node` is kScanNoNode.
std::string FrameOf(const std::vector<PageNo>& blocks, std::string_view result, uint16_t node) {
  std::string verdicts(blocks.size(), kScanReadHere);
  for (size_t i = 0; i < blocks.size() && node != kScanNoNode; ++i) {
    if (blocks[i] == kNotOnNodes) continue;
    verdicts[i] = result.front();
    result.remove_prefix(1);
  }
  const ScanFrame header{static_cast<uint32_t>(verdicts.size() + result.size()),
                         static_cast<uint16_t>(blocks.size()), node};
  std::string frame(reinterpret_cast<const char*>(&header), sizeof header);
  frame.append(verdicts).append(result);
  return frame;
}

// Cuts `blocks` off before the first page of another PG, and returns the pages to scan.
std::vector<PageNo> CutToOnePg(std::vector<PageNo>& blocks, uint32_t pages_per_pg) {
  std::vector<PageNo> pages;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (blocks[i] == kNotOnNodes) continue;
    if (!pages.empty() && blocks[i].value() / pages_per_pg != pages[0].value() / pages_per_pg) {
      blocks.resize(i);
      break;
    }
    pages.push_back(blocks[i]);
  }
  return pages;
}

}  // namespace

TableScans::TableScans(Locate locate, PageScans& nodes, std::function<Instant()> clock)
    : locate_(std::move(locate)), nodes_(nodes), clock_(std::move(clock)) {}

Answer<int32_t> TableScans::Start(BlockRange range, std::string program) {
  const absl::MutexLock lock(&mutex_);
  const Instant now = clock_();
  ForgetIdleScans(now);
  if (scans_.size() >= kMaxScans) return {EBUSY};
  do {
    last_id_ = last_id_ % INT32_MAX + 1;
  } while (scans_.contains(last_id_));
  scans_.emplace(last_id_,
                 Scan{range, std::make_shared<const std::string>(std::move(program)), now});
  return {0, last_id_};
}

void TableScans::Read(Ino file, int32_t id, Reply reply) {
  absl::ReleasableMutexLock lock(&mutex_);
  ForgetIdleScans(clock_());
  const auto scan = scans_.find(id);
  const bool is_known = scan != scans_.end() && scan->second.rest.file == file;
  if (!is_known || scan->second.reader != nullptr) {
    lock.Release();
    return reply({is_known ? EALREADY : ESTALE});
  }
  scan->second.reader = std::move(reply);
  lock.Release();
  Advance(id);
}

void TableScans::End(Ino file, int32_t id) {
  absl::ReleasableMutexLock lock(&mutex_);
  const auto scan = scans_.find(id);
  if (scan == scans_.end() || scan->second.rest.file != file) return;
  const Reply reader = std::move(scan->second.reader);
  scans_.erase(scan);
  lock.Release();
  if (reader != nullptr) reader({ESTALE});
}

void TableScans::ForgetIdleScans(Instant now) {
  std::erase_if(scans_, [now](const auto& entry) {
    return entry.second.reader == nullptr && entry.second.used_at + kForgetAfter <= now;
  });
}

void TableScans::Advance(int32_t id) {
  absl::ReleasableMutexLock lock(&mutex_);
  const auto found = scans_.find(id);
  if (found == scans_.end()) return;
  Scan& scan = found->second;
  Reply reader;
  std::string bytes;
  const bool has_answer =
      scan.frames.empty() ? scan.rest.count == 0 : !scan.frames.front()->empty();
  if (scan.reader != nullptr && has_answer) {
    reader = std::exchange(scan.reader, nullptr);
    bytes = TakeBytes(scan);
    scan.used_at = clock_();
  }
  std::shared_ptr<Frame> frame;
  BlockRange next = scan.rest;
  next.count = std::min<uint32_t>(next.count, kScanMaxRunPages);
  if (MayAddFrame(scan)) {
    scan.is_locating = true;
    frame = scan.frames.emplace_back(std::make_shared<Frame>());
  }
  lock.Release();
  if (reader != nullptr) reader({0, std::move(bytes)});
  if (frame != nullptr) locate_(next, std::bind_front(&TableScans::StartRun, this, id, frame));
}

std::string TableScans::TakeBytes(Scan& scan) {
  std::string bytes;
  while (!scan.frames.empty() && !scan.frames.front()->empty()) {
    Frame& frame = *scan.frames.front();
    const size_t room = sizeof(ScanReadRequest) - bytes.size();
    bytes.append(frame, 0, room);
    if (!frame.erase(0, room).empty()) break;
    scan.frames.pop_front();
    scan.window = std::min(scan.window + 1, kMaxScanWindow);
  }
  return bytes;
}

bool TableScans::MayAddFrame(const Scan& scan) const {
  if (scan.is_locating || scan.rest.count == 0) return false;
  if (scan.frames.empty()) return true;
  size_t all = 0;
  for (const auto& [id, other] : scans_) all += other.frames.size();
  return all < kMaxFrames && scan.frames.size() < std::min(scan.window, kMaxFrames / scans_.size());
}

void TableScans::StartRun(int32_t id, const std::shared_ptr<Frame>& frame,
                          Answer<LocatedBlocks> located) {
  // The server reads a block that cannot be located, and so gets the error.
  std::vector<PageNo> blocks =
      located.ok() ? std::move(located.value.pages) : std::vector{kNotOnNodes};
  PageScan run{CutToOnePg(blocks, nodes_.pages_per_pg()), located.value.read_point, nullptr};
  {
    const absl::MutexLock lock(&mutex_);
    const auto found = scans_.find(id);
    if (found == scans_.end()) return;
    Scan& scan = found->second;
    INVARIANT(scan.is_locating && !blocks.empty() && blocks.size() <= scan.rest.count);
    scan.is_locating = false;
    scan.rest.first += blocks.size();
    scan.rest.count -= blocks.size();
    run.program = scan.program;
    if (run.pages.empty()) *frame = FrameOf(blocks, {}, kScanNoNode);
  }
  if (!run.pages.empty()) {
    nodes_.Scan(std::move(run), [this, id, frame, blocks](absl::StatusOr<ScannedPages> scanned) {
      EndRun(id, *frame, blocks, std::move(scanned));
    });
  }
  Advance(id);
}

void TableScans::EndRun(int32_t id, Frame& frame, const std::vector<PageNo>& blocks,
                        absl::StatusOr<ScannedPages> scanned) {
  const size_t pages = blocks.size() - std::ranges::count(blocks, kNotOnNodes);
  if (scanned.ok() && scanned->result.size() < pages) {
    scanned = absl::InternalError("a node's result lacks verdicts");
  }
  Frame made = scanned.ok() ? FrameOf(blocks, scanned->result, scanned->node)
                            : FrameOf(blocks, {}, kScanNoNode);
  {
    const absl::MutexLock lock(&mutex_);
    const auto scan = scans_.find(id);
    if (scan == scans_.end()) return;
    frame = std::move(made);
    if (!scanned.ok() && !std::exchange(scan->second.has_failed_run, true)) {
      spdlog::warn("the server reads pages that no node could scan: {}",
                   std::string(scanned.status().message()));
    }
  }
  Advance(id);
}

}  // namespace hexad::compute::files
