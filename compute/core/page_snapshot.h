// A page as somebody reads it.
#pragma once

#include <cstdint>
#include <string>

#include "quorum/base/types.h"

namespace hexad::compute {

struct PageSnapshot {
  std::string page;
  Lsn page_lsn;             // of the last record that changed it; None(): there is none
  uint64_t pages_seen = 0;  // only with a digest: see PageDigest
};

// What a page is, without its bytes.
struct PageDigest {
  uint64_t checksum = 0;  // quorum::PageChecksum
  Lsn page_lsn;
  uint64_t pages_seen = 0;  // the pages of its PG from this number on are zeros
};

}  // namespace hexad::compute
