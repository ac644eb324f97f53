// The time to which several volumes, each with its own series, are restored together.
#pragma once

#include <optional>
#include <span>

#include "quorum/base/instant.h"
#include "replication/core/catalog.h"

namespace hexad::backup {

// A backup hears of a commit up to so long after it was acknowledged: twice the pause between its
// requests to a PG.
inline constexpr Duration kCommitNewsDelay = Duration::Millis(200);

// The newest time at which each series has, and can restore, all that its volume had committed.
// Nothing if there is none.
std::optional<CommitTime> NewestCommonTime(std::span<const Catalog> series);

}  // namespace hexad::backup
