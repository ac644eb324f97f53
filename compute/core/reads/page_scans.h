// Lets the storage nodes run a program over pages, instead of sending them (quorum/scan/format.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"

namespace hexad::compute {

struct PageScan {
  std::vector<PageNo> pages;  // of one PG; from 1 to kScanMaxRunPages
  Lsn read_point;
  std::shared_ptr<const std::string> program;
};

struct ScannedPages {
  std::string result;
  uint16_t node = 0;  // a small number, which no other node has in this process
};

class PageScans {
 public:
  using Done = std::function<void(absl::StatusOr<ScannedPages>)>;

  virtual ~PageScans() = default;
  virtual uint32_t pages_per_pg() const = 0;
  // `done` is called once, on some thread that must not be blocked, perhaps this one. It gets an error
  // if no member could scan the pages just now. They can then be read, which waits and retries.
  virtual void Scan(PageScan scan, Done done) = 0;
};

}  // namespace hexad::compute
