// `hexad bench read`: sequential and random page reads, with cold and with warm caches.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/session.h"
#include "process/cache_settings.h"

namespace hexad::cli {

struct ReadBenchOptions {
  uint32_t pages = 131'072;
  double seconds = 5;
  uint32_t clients = 16;
  uint32_t write_percent = 0;
  process::CacheSettings cache;
  std::string html;  // a file; empty: none
  bool force = false;
};

absl::Status RunReadBench(const Session& session, const ReadBenchOptions& options);

}  // namespace hexad::cli
