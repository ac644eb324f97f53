// The names of a value file: on disk, and in the meta entry that records its synced length.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "quorum/base/types.h"

namespace hexad::storage_node {

using ValueOwner = std::pair<PgId, TimelineId>;

struct ValueFileId {
  ValueOwner owner;
  uint64_t number = 0;
  friend auto operator<=>(const ValueFileId&, const ValueFileId&) = default;
};

// "PG-TIMELINE-NUMBER.val", in hex.
std::string ValueFileName(const ValueFileId& file);
std::optional<ValueFileId> ParseValueFileName(std::string_view name);

// Starts with TimelineMetaPrefix, so the entry is dropped with its timeline.
std::string ValueFileKey(const ValueFileId& file);
std::optional<ValueFileId> ParseValueFileKey(std::string_view key);

}  // namespace hexad::storage_node
