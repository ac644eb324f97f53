#include "storage-node/log/meta_keys.h"

#include "absl/strings/numbers.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {
namespace {

std::string TimelineKey(PgId pg, TimelineId timeline, const char* leaf) {
  return TimelineMetaPrefix(pg, timeline) + leaf;
}

}  // namespace

std::string ConfigKey(PgId pg) { return SegmentMetaPrefix(pg) + "config"; }
std::string FillKey(PgId pg) { return SegmentMetaPrefix(pg) + "fill"; }
std::string PromiseKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "promise"); }
std::string PathKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "path"); }
std::string ManifestKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "manifest"); }
std::string CoalescedKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "coalesced"); }
std::string DroppedKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "dropped"); }
std::string PartialKey(PgId pg, TimelineId t) { return TimelineKey(pg, t, "partial"); }
std::string RegisterKey(std::string_view key) { return "r/" + std::string(key); }

absl::StatusOr<MetaName> ParseMetaKey(std::string_view key) {
  MetaName name;
  auto unknown = absl::InvalidArgumentError("unknown meta key '" + std::string(key) + "'");
  const auto hex = [&](size_t at, uint64_t& value) {
    return key.size() >= at + 16 && absl::SimpleHexAtoi(std::string(key.substr(at, 16)), &value);
  };
  if (key == kIdentityKey) {
    name.kind = MetaKind::kIdentity;
    return name;
  }
  if (key == kScrubCursorKey) {
    name.kind = MetaKind::kScrubCursor;
    return name;
  }
  if (key.substr(0, 2) == "r/") {
    name.kind = MetaKind::kRegister;
    name.register_key = std::string(key.substr(2));
    return name;
  }
  uint64_t pg = 0;
  if (key.substr(0, 3) != "pg/" || !hex(3, pg)) return unknown;
  name.pg = PgId(pg);
  if (key == ConfigKey(name.pg)) return name;
  if (key == FillKey(name.pg)) {
    name.kind = MetaKind::kFill;
    return name;
  }
  uint64_t timeline = 0;
  if (!hex(SegmentMetaPrefix(name.pg).size() + 2, timeline)) return unknown;
  name.timeline = TimelineId(timeline);
  if (key == PromiseKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kPromise;
  } else if (key == PathKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kPath;
  } else if (key == ManifestKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kManifest;
  } else if (key == CoalescedKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kCoalesced;
  } else if (key == DroppedKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kDropped;
  } else if (key == PartialKey(name.pg, name.timeline)) {
    name.kind = MetaKind::kPartial;
  } else {
    return unknown;
  }
  return name;
}

}  // namespace hexad::storage_node
