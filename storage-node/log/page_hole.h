// A hole is a version that stands in for contents that the page store does not have. It is an image
// of one byte, so it hides older versions, and a read that depends on it fails instead of returning
// them or zeros.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "quorum/messages.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// The values are stored.
enum class Hole : uint8_t {
  kFreed = 'F',  // no clone reads this page of a dropped timeline
  kLost = 'L',   // it was unreadable on the disk that a recovery copied
};

inline std::string Encode(Hole hole) { return {static_cast<char>(hole)}; }

inline std::optional<Hole> HoleIn(VersionKind kind, std::string_view bytes) {
  if (kind != VersionKind::kImage || bytes.size() != 1) return std::nullopt;
  const auto hole = static_cast<Hole>(bytes.front());
  return hole == Hole::kFreed || hole == Hole::kLost ? std::optional(hole) : std::nullopt;
}

inline std::optional<Hole> HoleIn(const PageVersion& version) {
  return HoleIn(version.kind, version.bytes.view());
}

// Of a page that depends on the hole. The checksum tells its kind.
inline quorum::PageDigest DigestOf(Hole hole) {
  return {quorum::PageDigest::State::kHole, Lsn(), static_cast<uint64_t>(hole)};
}

}  // namespace hexad::storage_node
