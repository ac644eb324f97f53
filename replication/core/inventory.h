// All that a listing of a series and its indexes reveal, and what a running backup must do about it.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "quorum/base/instant.h"
#include "replication/core/catalog.h"
#include "replication/core/expiry.h"

namespace hexad::backup {

struct Inventory {
  Catalog listed;
  ChunkUsers chunks;  // of all images of `listed`
  // Those whose index cannot be read, or lists a chunk that is missing, with the reason.
  std::map<ImageName, std::string> broken;

  // What can really be restored.
  Catalog Intact() const;
  // A listing may be out of date, and a lost chunk may come back. So an object expires only if it is
  // needed neither with the broken images nor without them.
  Expired FindExpired(Duration keep) const;
};

struct Diagnosis {
  enum class Remedy : uint8_t {
    kNone,
    kStoreLog,    // the archiver must continue from the series' real end
    kStoreImage,  // likewise, and with an image
  };
  Remedy remedy = Remedy::kNone;
  std::string defect = {};          // empty if the newest state and all snapshots can be restored
  CommitTime restorable_from = {};  // 0: nothing can be restored
  uint64_t gaps = 0;
};

// REQUIRES: before the listing began, the store had acknowledged the log up to `stored_to`, and an
// image from which it can be restored.
Diagnosis Diagnose(const Inventory& inventory, const Expired& expired, Lsn stored_to);

// Says which log is missing, if `info` was stored after more log than is listed; otherwise empty.
// REQUIRES: `info` was read before the listing.
std::string FindLostTail(const Catalog& catalog, const std::optional<SeriesInfo>& info);

}  // namespace hexad::backup
