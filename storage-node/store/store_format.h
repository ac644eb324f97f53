// How the segment store lays out its keys and values. Keys are big-endian, so that byte order is
// LSN order; values that the store checks itself start with a checksum of what they are and where
// they belong.
//
//   log     key   pg:8 timeline:8 first_lsn:8      value  the boxcar as it came (checksum inside)
//   pages   key   pg:8 timeline:8 page:4 ~lsn:8    value  checksum:8 kind:1 bytes
//   meta    key   as its owner chose it            value  checksum:8 bytes
//
// A value that storage-node/values keeps in a file is replaced by `checksum:8 kind:1 pointer`, in the
// log too, with kPointerBit set in the kind.
//
// What one timeline of a segment holds is one range of keys in each family, so that a clone's own
// part can be measured, and dropped, without looking at what it shares.
//
// The LSN of a page's version is inverted: the newest comes first, which is the end that reads
// start from, and a forward scan is the cheap one in RocksDB.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

inline constexpr size_t kLogPrefixBytes = 16;  // pg, timeline
inline constexpr size_t kLogKeyBytes = 24;
inline constexpr size_t kVersionPrefixBytes = 20;  // pg, timeline, page
inline constexpr size_t kVersionKeyBytes = 28;

std::string LogKey(PgId pg, TimelineId timeline, Lsn first_lsn);
// REQUIRES: a key of kLogKeyBytes.
Lsn LsnOfLogKey(std::string_view key);

std::string VersionKey(PgId pg, PageNo page, TimelineId timeline, Lsn lsn);
// REQUIRES: a key of kVersionKeyBytes.
Lsn LsnOfVersionKey(std::string_view key);
PageNo PageOfVersionKey(std::string_view key);

// Every log and every version key of a PG starts with this.
std::string PgPrefix(PgId pg);

// The same of one timeline of it.
std::string TimelinePrefix(PgId pg, TimelineId timeline);

// The first key after all keys that start with `prefix`; empty if there is none (all bytes 0xff).
std::string PrefixEnd(std::string_view prefix);

// What comes before a version's bytes in its value: checksum and kind.
std::string VersionHead(std::string_view key, VersionKind kind, std::string_view bytes);
std::string SealVersion(std::string_view key, VersionKind kind, std::string_view bytes);
std::string SealMeta(std::string_view key, std::string_view bytes);

// What a sealed value holds; a view into it. Nothing if it was not sealed under this key, or is
// damaged.
struct OpenedVersion {
  VersionKind kind = VersionKind::kImage;
  std::string_view bytes;
};
std::optional<OpenedVersion> OpenVersion(std::string_view key, std::string_view value);
std::optional<std::string_view> OpenMeta(std::string_view key, std::string_view value);

// No boxcar has this bit in its ninth byte, where a sealed value has its kind.
inline constexpr uint8_t kPointerBit = 0x80;
constexpr bool IsPointer(VersionKind kind) {
  return (static_cast<uint8_t>(kind) & kPointerBit) != 0;
}
constexpr VersionKind PointerKind(VersionKind kind) {
  return static_cast<VersionKind>(static_cast<uint8_t>(kind) | kPointerBit);
}
constexpr VersionKind ValueKind(VersionKind kind) {
  return static_cast<VersionKind>(static_cast<uint8_t>(kind) & (kPointerBit - 1));
}

std::string SealLogPointer(std::string_view key, std::string_view pointer);
// Nothing for a boxcar, and for a damaged pointer, which then fails as a boxcar.
std::optional<std::string_view> OpenLogPointer(std::string_view key, std::string_view value);

// REQUIRES: a log key or a version key.
std::pair<PgId, TimelineId> TimelineOfKey(std::string_view key);

}  // namespace hexad::storage_node
