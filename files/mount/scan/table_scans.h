// The mount's part of parallel query: turns a range of a file into runs of the volume's pages, has the
// nodes scan them, and hands out their frames (quorum/scan/format.h) in the order of the blocks.
//
// A scan works only a bounded distance ahead of its reader, so it stops when the reader does. The mount
// does not learn when a reader exits. It forgets an idle scan, whose reader can start another.
//
// Each run has a read point of its own. That is enough: while PostgreSQL holds a snapshot, every later
// version of a page has the rows that the snapshot sees. One read point for the whole scan would let an
// open cursor hold back garbage collection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/core/reads/page_scans.h"
#include "files/core/types.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

struct BlockRange {
  Ino file;
  uint64_t first = 0;
  uint32_t count = 0;
};

// The volume's page for each block, as FileSystem::LocateDurable finds it.
struct LocatedBlocks {
  std::vector<PageNo> pages;
  Lsn read_point;  // at which they have the blocks' newest bytes
};

// Thread-safe. It must outlive the callbacks that it hands out.
class TableScans {
 public:
  using Locate = std::function<void(BlockRange, std::function<void(Answer<LocatedBlocks>)>)>;
  using Reply = std::function<void(const Answer<std::string>&)>;

  static constexpr size_t kMaxScans = 64;
  static constexpr size_t kMaxFrames = 96;  // of all scans, beyond the first of each
  static constexpr Duration kForgetAfter = Duration::Seconds(5);

  TableScans(Locate locate, PageScans& nodes, std::function<Instant()> clock);

  // These three are the ioctls of ioctls.h.
  Answer<int32_t> Start(BlockRange range, std::string program);
  // `reply` is called once, with no lock held.
  void Read(Ino file, int32_t id, Reply reply);
  void End(Ino file, int32_t id);

 private:
  using Frame = std::string;  // empty until its run has ended

  struct Scan {
    BlockRange rest;  // that has no frames yet
    std::shared_ptr<const std::string> program;
    Instant used_at;
    size_t window = 6;  // of frames. It grows as they are read, so that a LIMIT costs little
    std::deque<std::shared_ptr<Frame>> frames = {};
    bool is_locating = false;  // the blocks of the last frame
    bool has_failed_run = false;
    Reply reader = nullptr;  // waits for the first frame
  };

  // Serves the reader and starts the next run, as far as either is possible.
  void Advance(int32_t id) ABSL_LOCKS_EXCLUDED(mutex_);
  static std::string TakeBytes(Scan& scan);
  bool MayAddFrame(const Scan& scan) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartRun(int32_t id, const std::shared_ptr<Frame>& frame, Answer<LocatedBlocks> located);
  void EndRun(int32_t id, Frame& frame, const std::vector<PageNo>& blocks,
              absl::StatusOr<ScannedPages> scanned);
  void ForgetIdleScans(Instant now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Locate locate_;
  PageScans& nodes_;
  const std::function<Instant()> clock_;
  absl::Mutex mutex_;  // also guards the frames' bytes
  std::map<int32_t, Scan> scans_ ABSL_GUARDED_BY(mutex_);
  int32_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::compute::files
