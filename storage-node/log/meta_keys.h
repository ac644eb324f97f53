// The keys of a node's small state. Each has one owner, so that no write undoes another. The values
// are in segment_state.h.
//
//   pg/<pg>/config                  SegmentConfig    when the segment is created, and with each membership
//   pg/<pg>/fill                    FillRecord       from the first membership that lists a joining disk
//                                                    until it is whole
//   pg/<pg>/t/<timeline>/promise    EpochId          before Promised and Begun are answered
//   pg/<pg>/t/<timeline>/path       PgPath           before Begun is answered
//   pg/<pg>/t/<timeline>/manifest   Manifest         with the path, at a timeline's first PG
//   pg/<pg>/t/<timeline>/coalesced  CoalescedMark    last write of each coalescing
//   pg/<pg>/t/<timeline>/dropped    nothing          it was dropped, and clones continue it
//   pg/<pg>/t/<timeline>/partial    PartialCopy      instead of those five, until a missing copy is rebuilt
//   n/identity                     NodeIdentity     when the node joins its cluster, and with each healing
//   n/scrub                        a page           every five minutes during a scrub round
//   r/<key>                        RegisterState    before a register's answer
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"

namespace hexad::storage_node {

std::string ConfigKey(PgId pg);
std::string FillKey(PgId pg);
std::string PromiseKey(PgId pg, TimelineId timeline);
std::string PathKey(PgId pg, TimelineId timeline);
std::string ManifestKey(PgId pg, TimelineId timeline);
std::string CoalescedKey(PgId pg, TimelineId timeline);
std::string DroppedKey(PgId pg, TimelineId timeline);
std::string PartialKey(PgId pg, TimelineId timeline);
inline constexpr std::string_view kIdentityKey = "n/identity";
inline constexpr std::string_view kScrubCursorKey = "n/scrub";
std::string RegisterKey(std::string_view key);

// What a key names. INVALID_ARGUMENT for a key that this version does not know.
enum class MetaKind : uint8_t {
  kConfig,
  kPromise,
  kPath,
  kManifest,
  kCoalesced,
  kDropped,
  kIdentity,
  kScrubCursor,
  kRegister,
  kFill,
  kPartial
};
struct MetaName {
  MetaKind kind = MetaKind::kConfig;
  PgId pg;
  TimelineId timeline;
  std::string register_key;
};
absl::StatusOr<MetaName> ParseMetaKey(std::string_view key);

}  // namespace hexad::storage_node
