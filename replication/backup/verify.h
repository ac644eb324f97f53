// Checks that a series restores (docs/guides/backup.md). It needs no cluster.
//
// The strongest check replays the log from one image, and compares the result with the next image,
// which the storage nodes built independently.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/backup/series_reader.h"

namespace hexad::backup {

// Room for one state of the volume: a temporary file, or the simulator's memory.
class ScratchPages {
 public:
  virtual ~ScratchPages() = default;
  // RESOURCE_EXHAUSTED unless it has room for so many bytes.
  virtual absl::Status CheckRoom(uint64_t /*bytes*/) const { return absl::OkStatus(); }
  // All pages have `page_size` bytes, and those from `first` on become zeros.
  virtual absl::Status Truncate(uint32_t page_size, PageNo first) = 0;
  virtual absl::Status Write(PageNo page, std::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> Read(PageNo page) = 0;
};

enum class VerifyDepth : uint8_t {
  kListing,  // reads only the indexes, and looks for their chunks
  kNewest,   // also reads the two newest images, and the log from the older one on
  kAll,      // also reads every object, and compares each image with the one before it
};

struct Verified {
  std::vector<std::string> problems;  // at most kMaxProblems; each names its object
  uint64_t images = 0;
  uint64_t compared_images = 0;
  uint64_t chunks = 0;       // that were read
  uint64_t log_objects = 0;  // likewise

  static constexpr size_t kMaxProblems = 100;
};

// An error means that it could not check: the store or `scratch` has failed. Gaps are no problem, but
// log that is missing between two objects is. Objects that have expired, or do so meanwhile, are left
// out.
absl::StatusOr<Verified> Verify(const SeriesReader& series, VerifyDepth depth,
                                ScratchPages& scratch,
                                const std::function<void(const Verified&)>& report);

// Reads one in a hundred of the newest image's chunks and of the log objects after it, but at least
// 16 of each. `random` chooses them.
absl::StatusOr<Verified> VerifySample(const SeriesReader& series, uint64_t random);

}  // namespace hexad::backup
