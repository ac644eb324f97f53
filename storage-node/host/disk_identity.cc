#include "storage-node/host/disk_identity.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/peer_version.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "spdlog/spdlog.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

// format:1, [level:4], incarnation:8, length:1 node, length:1 az
//
// The format is that of the whole folder. Format 2 may hold compressed payloads and short boxcars, which
// a program of format 1 would take for damage. Format 3 adds value files, record images, and GC floors
// above forks, and is level 1. Format 4 stands for all later levels and names one, so that any release
// can say what it does not speak.
constexpr uint8_t kFirstFormat = 1;
constexpr uint8_t kFormat = 4;
constexpr char kDiskKey[] = "h/disk";

std::string Encode(const DiskIdentity& identity) {
  std::string bytes;
  AppendLe(bytes, kFormat);
  AppendLe(bytes, identity.level);
  AppendLe(bytes, identity.incarnation.value());
  for (const std::string& name : {identity.node.value(), identity.az.value()}) {
    AppendLe(bytes, static_cast<uint8_t>(name.size()));
    bytes += name;
  }
  return bytes;
}

absl::StatusOr<DiskIdentity> Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  const auto format = reader.Int<uint8_t>();
  if (reader.ok() && (format < kFirstFormat || format > kFormat)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the data folder has format ", format, ", this program knows ", kFormat));
  }
  DiskIdentity identity;
  identity.level = format == kFormat ? reader.Int<uint32_t>() : 1;
  // A later level may lay out the rest differently.
  if (reader.ok() && identity.level > proto::ThisRelease().max_level) {
    return CheckDiskLevel(identity.level, proto::ThisRelease());
  }
  identity.incarnation = Incarnation(reader.Int<uint64_t>());
  identity.node = NodeId(std::string(reader.Bytes(reader.Int<uint8_t>())));
  identity.az = AzId(std::string(reader.Bytes(reader.Int<uint8_t>())));
  if (!reader.AtEnd() || identity.incarnation == Incarnation()) {
    return absl::DataLossError("the data folder's identity is damaged");
  }
  return identity;
}

}  // namespace

absl::Status CheckDiskLevel(uint32_t level, const proto::Release& release) {
  if (release.Speaks(level)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the data directory is at level ", level, ", and Hexad ", release.version, " speaks ",
      proto::LevelsText(release.min_level, release.max_level),
      level > release.max_level
          ? "; an upgrade was finished and cannot be rolled back: install the newer release again"
          : "; install the release before this one, and run hexad upgrade --finish with it first"));
}

absl::Status WriteIdentity(SegmentStore& store, const DiskIdentity& identity) {
  StoreBatch batch;
  batch.ops.push_back(PutMeta{kDiskKey, Encode(identity)});
  return store.Write({&batch}, Durability::kSynced);
}

absl::StatusOr<DiskIdentity> ClaimDisk(SegmentStore& store, const NodeId& node, const AzId& az,
                                       Incarnation fresh_incarnation, EarlierLevel earlier) {
  INVARIANT(fresh_incarnation != Incarnation());
  std::optional<std::string> found;
  bool anything = false;
  bool has_joined = false;
  const auto status = store.ScanMeta("", [&](std::string_view key, std::string_view value) {
    anything = true;
    has_joined = has_joined || !key.starts_with(kHostMetaPrefix);
    if (key == kDiskKey) found = std::string(value);
  });
  if (!status.ok()) return status;
  if (!found.has_value()) {
    if (anything) return absl::DataLossError("the data folder has lost its identity");
    DiskIdentity fresh{node, az, fresh_incarnation};
    if (auto written = WriteIdentity(store, fresh); !written.ok()) return written;
    return fresh;
  }
  auto identity = Decode(*found);
  if (!identity.ok()) return identity.status();
  if (identity->node != node || identity->az != az) {
    return absl::FailedPreconditionError(
        absl::StrCat("foreign data folder: it belongs to node ", identity->node.value(), " of AZ ",
                     identity->az.value(), ", not to ", node.value(), " of AZ ", az.value(),
                     "; move it back to ", identity->node.value(),
                     " and run hexad up, or name another --data folder"));
  }
  const proto::Release own = proto::ThisRelease();
  if (own.Speaks(identity->level)) return identity;
  if (has_joined && earlier == EarlierLevel::kRefuse) return CheckDiskLevel(identity->level, own);
  if (has_joined) {
    spdlog::warn(
        "{}: raising the data directory from level {} to {}; earlier releases refuse it then",
        node.value(), identity->level, own.min_level);
  }
  // Each level reads what the earlier ones stored, so only this number changes.
  identity->level = own.min_level;
  if (auto noted = WriteIdentity(store, *identity); !noted.ok()) return noted;
  return identity;
}

absl::Status ResetDisk(SegmentStore& store, const DiskIdentity& identity) {
  StoreBatch batch;
  std::set<PgId> pgs;
  absl::Status scanned = store.ScanMeta("", [&](std::string_view key, std::string_view /*value*/) {
    batch.ops.emplace_back(DropMeta{std::string(key)});
    const auto name = ParseMetaKey(key);
    if (name.ok() && name->pg != PgId()) pgs.insert(name->pg);
  });
  if (!scanned.ok()) return scanned;
  for (const PgId pg : pgs) batch.ops.emplace_back(DropSegment{pg});
  batch.ops.emplace_back(PutMeta{kDiskKey, Encode(identity)});
  return store.Write({&batch}, Durability::kSynced);
}

}  // namespace hexad::storage_node
